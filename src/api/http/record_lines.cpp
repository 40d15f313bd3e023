#include "api/http/record_lines.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <span>
#include <string>
#include <utility>

#include "api/http/message_query.hpp"
#include "base/base64.hpp"
#include "protocol/limits.hpp"
#include "records/builder.hpp"
#include "records/key_hash.hpp"

namespace bellwether::http {
namespace {

// A parsed line takes many times its size if it consists of small values. This bound allows 1,000 headers.
constexpr std::size_t values_in_a_record_max = 3'100;

// Returns an upper bound for the number of values in a JSON text.
std::size_t count_json_values(std::string_view text) {
  std::size_t count = 1;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '\\') ++at;
    if (letter == '"') is_in_string = !is_in_string;
    if (!is_in_string && (letter == ',' || letter == '[' || letter == '{')) ++count;
  }
  return count;
}

// The views of `message` point into this object.
class RecordLine {
 public:
  RecordLine(std::string_view line, std::uint64_t now_ms) {
    static constexpr std::array fields = {"partition",  "offset",  "time",    "own_time", "key",
                                          "key_base64", "headers", "message", "base64"};
    if (count_json_values(line) <= values_in_a_record_max)
      json_ = nlohmann::json::parse(line, nullptr, false);
    if (!check_fields(json_, fields)) return;
    if (!json_.contains("message") && !json_.contains("base64")) problem = R"(has no "message" or "base64")";
    message.key = bytes_in(json_, "key", "key_base64");
    message.value = bytes_in(json_, "message", "base64");
    read_headers();
    read_time(now_ms);
    read_destination();
  }

  records::Message message;
  Destination to;
  // This text is empty if the line is valid.
  std::string problem;

 private:
  bool check_fields(const nlohmann::json& object, std::span<const char* const> known) {
    constexpr std::size_t shown_bytes_max = 64;
    if (!object.is_object()) {
      problem = "is not a JSON object with at most 1,000 headers, which are objects too";
      return false;
    }
    for (const auto& [name, value] : object.get_ref<const nlohmann::json::object_t&>()) {
      if (std::find(known.begin(), known.end(), name) == known.end())
        problem = "has the unknown field \"" + name.substr(0, shown_bytes_max) + '"';
    }
    return problem.empty();
  }

  records::OptionalBytes bytes_in(nlohmann::json& object, const std::string& name,
                                  const std::string& base64_name) {
    const bool is_base64 = object.contains(base64_name);
    if (is_base64 && object.contains(name)) problem = "has both \"" + name + "\" and \"" + base64_name + '"';
    const auto value = object.find(is_base64 ? base64_name : name);
    if (value == object.end() || value->is_null()) return std::nullopt;
    if (auto* text = value->get_ptr<std::string*>()) {
      if (!is_base64) return *text;
      if (auto bytes = from_base64(*text)) return *text = *std::move(bytes);
    }
    problem = "has a \"" + value.key() + "\" that is not " + (is_base64 ? "base64" : "a string");
    return std::nullopt;
  }

  void read_headers() {
    static constexpr std::array fields = {"name", "name_base64", "value", "base64"};
    nlohmann::json& headers = json_["headers"];
    if (!headers.is_null() && !headers.is_array()) problem = R"(has "headers" that are not a list)";
    for (nlohmann::json& header : headers) {
      if (!problem.empty() || !check_fields(header, fields)) return;
      const auto name = bytes_in(header, "name", "name_base64");
      if (!name) problem = "has a header without a name";
      message.headers.push_back({name.value_or(""), bytes_in(header, "value", "base64")});
    }
  }

  void read_time(std::uint64_t now_ms) {
    // An export has null for a message without a timestamp, and a number for one in the far future.
    const bool has_own_time = json_.contains("own_time");
    const nlohmann::json& time = json_[has_own_time ? "own_time" : "time"];
    message.time_ms = has_own_time ? records::no_time : static_cast<std::int64_t>(now_ms);
    if (time.is_null()) return;
    if (time.is_number_unsigned() && time.get<std::uint64_t>() <= INT64_MAX) {
      message.time_ms = time.get<std::int64_t>();
      return;
    }
    const std::string text = time.is_string() ? time.get<std::string>() : "";
    // The parser counts nanoseconds, which overflow in 2262.
    const bool is_date = text.find('-') == 4 && text >= "1970" && text < "2262";
    const auto read = read_since(is_date ? text : "", now_ms);
    if (read) {
      message.time_ms = static_cast<std::int64_t>(read->value);
    } else {
      problem = "has a time that is not like 2026-12-18T10:00:00.000Z, from 1970 to 2261";
    }
  }

  void read_destination() {
    const nlohmann::json& partition = json_["partition"];
    if (partition.is_null()) {
      if (message.key) to.hash = records::hash_of_key(*message.key);
    } else if (partition.is_number_unsigned() &&
               partition.get<std::uint64_t>() < bellwether::limits::log_parts_max) {
      to.part = partition.get<std::uint32_t>();
    } else {
      problem = R"(has a "partition" that is not a number from 0 to 255)";
    }
  }

  nlohmann::json json_;
};

}  // namespace

std::optional<Refusal> read_record_lines(std::string_view body, std::uint64_t now_ms, AppendRequest& append) {
  const bool has_partition = append.to.part.has_value();
  records::BatchBuilder batch;
  for (std::size_t number = 1; !body.empty(); ++number) {
    const std::string_view text = body.substr(0, body.find('\n'));
    body.remove_prefix(std::min(text.size() + 1, body.size()));
    if (text.find_first_not_of(" \r") == std::string_view::npos) continue;
    const RecordLine line(text, now_ms);
    if (!line.problem.empty()) {
      return refuse(400, ErrorCode::bad_packet, "line " + std::to_string(number) + " " + line.problem,
                    R"(send lines such as {"key":"a","headers":[{"name":"b","value":"c"}],"message":"d"})");
    }
    if (!has_partition && batch.count() == 0) append.to = {append.to.log, line.to.part, line.to.hash};
    if (!has_partition && (line.to.part != append.to.part || line.to.hash != append.to.hash)) {
      return refuse(400, ErrorCode::bad_packet,
                    "line " + std::to_string(number) + " has another partition or key than the first one",
                    "a request is stored in one partition: send several requests, or add ?partition=N");
    }
    batch.add(line.message);
  }
  if (batch.count() == 0) return refuse(400, ErrorCode::bad_packet, "there is no line in the body");
  if (batch.bytes() > bellwether::limits::client_body_bytes_max)
    return refuse(413, ErrorCode::too_large, "the messages are over 8 MiB",
                  "split them into several requests");
  append.count = batch.count();
  append.messages = std::move(batch).finish();
  append.is_record_batch = true;
  return std::nullopt;
}

}  // namespace bellwether::http
