#include "login/strict_json.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "access/secret.hpp"
#include "base/json_bounds.hpp"

namespace bellwether::login {
namespace {

constexpr JsonBounds login_json_bounds{.depth_max = 16, .values_max = 16'384};
constexpr std::size_t shown_bytes_max = 120;

std::unexpected<Error> bad_json(std::string why) {
  return failure(std::errc::invalid_argument, std::move(why));
}

// This pass builds no values. The library's parser with a callback would take quadratic time for a list of objects.
class FieldCheck final : public Json::json_sax_t {
 public:
  explicit FieldCheck(std::string_view text) : text_(text) {}
  const std::string& problem() const { return problem_; }

  bool start_object(std::size_t) override {
    open_objects_.emplace_back();
    return true;
  }
  bool end_object() override {
    open_objects_.pop_back();
    return true;
  }
  bool key(std::string& name) override {
    if (open_objects_.back().insert(name).second) return true;
    const Json repeated = name;
    problem_ = "repeats the field " + shown(&repeated);
    return false;
  }
  bool parse_error(std::size_t bytes_read, const std::string&, const Json::exception&) override {
    const auto line = 1 + std::ranges::count(text_.substr(0, std::max<std::size_t>(bytes_read, 1) - 1), '\n');
    problem_ = "is not valid JSON (line " + std::to_string(line) + ")";
    return false;
  }

  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(Json::number_integer_t) override { return true; }
  bool number_unsigned(Json::number_unsigned_t) override { return true; }
  bool number_float(Json::number_float_t, const std::string&) override { return true; }
  bool string(std::string&) override { return true; }
  bool binary(Json::binary_t&) override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }

 private:
  std::string_view text_;
  std::vector<std::set<std::string>> open_objects_;
  std::string problem_;
};

}  // namespace

Result<Json> parse_object(std::string_view text) {
  if (excess_of(text, login_json_bounds) != JsonExcess::none)
    return bad_json("is nested too deeply, or has too many values");
  // The parser would take a zero byte for the end of the text.
  if (text.find('\0') != std::string_view::npos) return bad_json("is not JSON in UTF-8");
  if (FieldCheck check(text); !Json::sax_parse(text, &check)) return bad_json(check.problem());
  Json value = Json::parse(text, nullptr, false);
  if (!value.is_object()) return bad_json("is not a JSON object");
  return value;
}

const Json* field_of(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

std::string text_of(const Json& object, const std::string& name) {
  const Json* value = field_of(object, name);
  return value != nullptr && value->is_string() ? value->get<std::string>() : std::string();
}

std::string shown(const Json* value) {
  if (value == nullptr) return "missing";
  std::string text = access::without_secrets(value->dump(-1, ' ', true, Json::error_handler_t::replace));
  return text.size() <= shown_bytes_max ? text : text.substr(0, shown_bytes_max) + "...";
}

}  // namespace bellwether::login
