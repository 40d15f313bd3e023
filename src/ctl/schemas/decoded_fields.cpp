#include "ctl/schemas/decoded_fields.hpp"

#include <cstddef>

#include "base/json_bounds.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::string_view decoded_key_name = "\"key_decoded\"";
constexpr std::string_view decoded_value_name = "\"decoded\"";

// Returns the position of the comma or the bracket that ends the object's field at `begin`, or npos.
std::size_t end_of_field(std::string_view line, std::size_t begin) {
  std::size_t depth = 0;
  for (std::size_t at = begin; at < line.size(); ++at) {
    const char byte = line[at];
    if (byte == '"') {
      at = end_of_json_string(line, at);
      if (at == line.npos) break;
    } else if (byte == '{' || byte == '[') {
      ++depth;
    } else if (byte == '}' || byte == ']') {
      if (depth-- == 0) return at;
    } else if (byte == ',' && depth == 0) {
      return at;
    }
  }
  return line.npos;
}

bool is_decoded_field(std::string_view field) {
  const std::size_t name = field.find_first_not_of(" \t");
  return name != field.npos && (field.substr(name).starts_with(decoded_key_name) ||
                                field.substr(name).starts_with(decoded_value_name));
}

}  // namespace

void add_decoded_fields(std::string& text, std::string_view key_json, std::string_view value_json) {
  constexpr std::string_view end_of_line = "}\n";
  text.resize(text.size() - end_of_line.size());
  if (!key_json.empty()) text.append(",").append(decoded_key_name).append(":").append(key_json);
  if (!value_json.empty()) text.append(",").append(decoded_value_name).append(":").append(value_json);
  text += end_of_line;
}

void remove_decoded_fields(std::string& line) {
  std::size_t at = line.find('{');
  if (at == line.npos || line.find("decoded\"") == line.npos) return;
  std::string kept = line.substr(0, at + 1);
  const char* separator = "";
  do {
    const std::size_t begin = at + 1;
    at = end_of_field(line, begin);
    if (at == line.npos) return;
    const std::string_view field = std::string_view(line).substr(begin, at - begin);
    if (is_decoded_field(field)) continue;
    kept.append(separator).append(field);
    separator = ",";
  } while (line[at] == ',');
  kept.append(line, at);
  line.swap(kept);
}

}  // namespace bellwether::ctl
