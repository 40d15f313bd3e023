#include "json_input/json_fields.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/base64.hpp"
#include "base/printable.hpp"

namespace bellwether::json_input {

std::unexpected<Error> wrong(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

Result<void> check_fields(const InputJson& object, std::initializer_list<std::string_view> known) {
  constexpr std::size_t shown_bytes_max = 64;
  if (!object.is_object()) return wrong("it is not a JSON object");
  for (auto field = object.begin(); field != object.end(); ++field) {
    if (std::ranges::find(known, field.key()) == known.end())
      return wrong("it has the unknown field \"" + printable(field.key().substr(0, shown_bytes_max)) + "\"");
  }
  return {};
}

Result<std::optional<std::string>> bytes_in(const InputJson& object, const char* name,
                                            const char* base64_name) {
  const auto text = name == nullptr ? object.end() : object.find(name);
  const auto encoded = object.find(base64_name);
  const bool has_text = text != object.end();
  if (has_text && encoded != object.end())
    return wrong("it has both \"" + text.key() + "\" and \"" + base64_name + "\"");
  const auto& field = has_text ? text : encoded;
  if (field == object.end() || field->is_null()) return std::nullopt;
  if (!field->is_string()) return wrong("\"" + field.key() + "\" has to be a string in quotes");
  if (has_text) return field->get<std::string>();
  auto bytes = from_base64(field->get_ref<const std::string&>());
  if (!bytes) return wrong("\"" + field.key() + "\" is not base64");
  return bytes;
}

Result<std::string> required_bytes_in(const InputJson& object, const char* name, const char* base64_name) {
  auto bytes = bytes_in(object, name, base64_name);
  if (!bytes) return std::unexpected(std::move(bytes.error()));
  if (!*bytes) return wrong(std::string("it lacks \"") + (name == nullptr ? base64_name : name) + "\"");
  return **std::move(bytes);
}

}  // namespace bellwether::json_input
