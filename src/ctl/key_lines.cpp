#include "ctl/key_lines.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/base64.hpp"
#include "base/printable.hpp"
#include "protocol/text_lines.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

constexpr std::size_t key_bytes_max = 8 * 1024;
constexpr std::size_t value_bytes_max = 512 * 1024;
constexpr std::string_view blanks = " \t";

tl::unexpected<Error> wrong(std::string what) {
  return failure(std::errc::invalid_argument, std::move(what));
}

// Returns the bytes that stand as text under one name or as base64 under the other one.
Result<std::string> bytes_in(const Json& object, const std::string& name, const std::string& name_of_base64) {
  const auto text = object.find(name);
  const auto encoded = object.find(name_of_base64);
  const bool has_text = text != object.end();
  if (has_text == (encoded != object.end())) {
    return wrong(has_text ? "it has both \"" + name + "\" and \"" + name_of_base64 + "\""
                          : "it lacks \"" + name + "\"");
  }
  const Json& field = has_text ? *text : *encoded;
  const std::string& name_of_field = has_text ? name : name_of_base64;
  if (!field.is_string()) return wrong("\"" + name_of_field + "\" has to be a text in quotes");
  if (has_text) return field.get<std::string>();
  auto bytes = from_base64(field.get_ref<const std::string&>());
  if (!bytes) return wrong("\"" + name_of_field + "\" is no base64");
  return *std::move(bytes);
}

std::string why_no_key(const std::string& key) {
  if (key.empty()) return "the key is empty";
  if (key.front() == '\0') return "the key begins with a zero byte, as only the cluster's own keys do";
  return key.size() > key_bytes_max ? "the key has more than 8 KiB" : "";
}

Result<KeyLine> read_key_line(std::string_view line) {
  const Json object = Json::parse(line, nullptr, false);
  if (!object.is_object()) return wrong(R"(it is no JSON like {"key":"app/limit","value":"5"})");
  for (const auto& [name, field] : object.items()) {
    constexpr std::string_view known[] = {"key", "key_base64", "value", "base64", "flags"};
    if (std::ranges::find(known, name) == std::end(known))
      return wrong("it has the unknown field \"" + printable(name) + "\"");
  }
  auto key = bytes_in(object, "key", "key_base64");
  if (!key) return tl::unexpected(std::move(key.error()));
  if (std::string why = why_no_key(*key); !why.empty()) return wrong(std::move(why));
  auto value = bytes_in(object, "value", "base64");
  if (!value) return tl::unexpected(std::move(value.error()));
  if (value->size() > value_bytes_max) return wrong("the value has more than 512 KiB");
  const Json flags = object.value("flags", Json(0U));
  if (!flags.is_number_unsigned()) return wrong("\"flags\" has to be a whole number from 0 to 2^64-1");
  return KeyLine{.key = *std::move(key), .value = *std::move(value), .flags = flags.get<std::uint64_t>()};
}

}  // namespace

Result<std::vector<KeyLine>> read_key_lines(std::string_view text) {
  if (const auto other = other_encoding_of(text)) return wrong(other->what + "; " + other->hint);
  std::vector<KeyLine> lines;
  std::map<std::string, std::size_t> line_of_key;
  LinePlace place = LinePlace::first;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line =
        message_in_line(text.substr(0, end), std::exchange(place, LinePlace::later));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.find_first_not_of(blanks) == std::string_view::npos) continue;
    auto read = read_key_line(line);
    const std::string where = "line " + std::to_string(number) + ": ";
    if (!read) return wrong(where + read.error().what);
    const auto [first, is_new] = line_of_key.emplace(read->key, number);
    if (!is_new) {
      return wrong(where + "it has the key " + printable(read->key) + " of line " +
                   std::to_string(first->second) + " once more");
    }
    read->line = number;
    lines.push_back(*std::move(read));
  }
  return lines;
}

}  // namespace bellwether::ctl
