#include "api/registry/decode_task.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/registry/keys.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/responses.hpp"
#include "schema/parse.hpp"

namespace bellwether::registry {
namespace {

// Decodes values in their order until a limit is reached. The cache may not hold all schemas of a call, so the parse of a schema
// is also used for the later values with its id. That work has limits of its own, since it is wasted if the call stops before them.
class ValueList {
 public:
  ValueList(const Job& job, const std::vector<std::string>& values)
      : job_(job), values_(values), results_(values.size()) {}

  std::string decode() {
    std::string response = R"({"results":[)";
    for (std::size_t at = 0; at < values_.size(); ++at) {
      if (results_[at].empty()) decode_from(at);
      response.append(at == 0 ? "" : ",").append(std::exchange(results_[at], {}));
      const auto spent =
          Clock::now() - begun_ - std::min<Clock::duration>(parsing_, parsing_for_values_within) - ahead_;
      if (response.size() >= decoded_bytes_max || spent >= decoding_within) break;
    }
    return std::move(response += "]}");
  }

 private:
  using Clock = std::chrono::steady_clock;

  void decode_from(std::size_t first) {
    const auto id = id_of_value(values_[first]);
    if (!id) {
      results_[first] = R"({"error":"the value does not begin with a zero byte and a schema's id"})";
      return;
    }
    const bool has_parsed = parse_if_needed(*id);
    results_[first] = result_of(*id, values_[first]);
    if (!has_parsed) return;
    const Clock::time_point begun = Clock::now();
    for (std::size_t at = first + 1; at < values_.size() && ahead_bytes_ < decoded_bytes_max; ++at) {
      if (id_of_value(values_[at]) != id || !results_[at].empty()) continue;
      if (ahead_ + (Clock::now() - begun) >= decoding_within) break;
      results_[at] = result_of(*id, values_[at]);
      ahead_bytes_ += results_[at].size();
    }
    ahead_ += Clock::now() - begun;
  }

  // Returns true if the schema was not cached.
  bool parse_if_needed(SchemaId id) {
    if (job_.schemas.is_parsed(job_.view, id) || !needs_schema(id)) return false;
    const Clock::time_point begun = Clock::now();
    (void)job_.schemas.of_id(job_.view, id);
    parsing_ += Clock::now() - begun;
    return true;
  }

  // A value of JSON Schema describes itself.
  bool needs_schema(SchemaId id) const {
    const auto stored = job_.view.schema(id);
    return stored && stored->format != schema::Format::json;
  }

  std::string result_of(SchemaId id, std::string_view value) {
    return R"({"id":)" + std::to_string(id) + fields_of(id, value.substr(value_header_bytes)) + "}";
  }

  // Returns the fields of the result that follow the id.
  std::string fields_of(SchemaId id, std::string_view payload) {
    const auto error = [](const std::string& text) { return R"(,"error":)" + json_of_string(text); };
    const auto fields = [&error](const schema::Decoded& decoded) {
      return R"(,"json":)" + json_of_string(decoded.json) + (decoded.error ? error(*decoded.error) : "");
    };
    if (job_.view.text_bytes(id) == 0)
      return error("no schema has the id " + std::to_string(id) + (job_.is_latest ? "" : " at this member"));
    if (!needs_schema(id)) return fields(schema::decode_json(payload));
    const auto parsed = job_.schemas.of_id(job_.view, id);
    if (!parsed)
      return error("the schema " + std::to_string(id) + " cannot be parsed: " + parsed.error().what);
    return fields((*parsed)->decode(payload));
  }

  const Job& job_;
  const std::vector<std::string>& values_;
  std::vector<std::string> results_;
  const Clock::time_point begun_ = Clock::now();
  Clock::duration parsing_ = {};
  // These two count the work on later values.
  Clock::duration ahead_ = {};
  std::size_t ahead_bytes_ = 0;
};

Checked<Step> decode_values(const Job& job, std::string_view body, bool is_local) {
  const auto values = read_decode_request(body);
  if (!values) return std::unexpected(values.error());
  const auto is_missing = [&job](const std::string& value) {
    const auto id = id_of_value(value);
    return id && job.view.text_bytes(*id) == 0;
  };
  if (!job.is_latest && !is_local && std::ranges::any_of(*values, is_missing))
    return Step{.needs_latest = true};

  return Step{.response = ValueList(job, *values).decode()};
}

}  // namespace

std::optional<SchemaId> id_of_value(std::string_view value) {
  if (value.size() < value_header_bytes || value.front() != '\0') return std::nullopt;
  return keys::last_number(value.substr(0, value_header_bytes));
}

Task decode_task(Call call) {
  return [body = std::move(call.body), is_local = call.parameters.local](const Job& job) {
    return decode_values(job, body.text(), is_local);
  };
}

}  // namespace bellwether::registry
