#include "base/json_bounds.hpp"

#include <array>

namespace bellwether {

JsonExcess excess_of(std::string_view json, const JsonBounds& bounds) {
  std::size_t depth = 0;
  std::size_t values = 0;
  std::size_t plain_bytes = 0;
  std::array<std::size_t, 17> fields{};
  for (std::size_t at = 0; at < json.size(); ++at) {
    switch (json[at]) {
      case '"':
        at = end_of_json_string(json, at);
        // The parser finds no end either, so it builds nothing more.
        if (at == json.npos) return JsonExcess::none;
        break;
      case '[':
      case '{':
        if (++depth > bounds.depth_max) return JsonExcess::depth;
        if (depth < fields.size()) fields[depth] = 0;
        [[fallthrough]];
      case ',':
      case ':':
        if (++values > bounds.values_max) return JsonExcess::values;
        if (json[at] == ':' && depth < fields.size() && ++fields[depth] > bounds.fields_max)
          return JsonExcess::values;
        break;
      case ']':
      case '}':
        if (depth > 0) --depth;
        break;
      case '\'':
        if (bounds.refuses_single_quotes) return JsonExcess::single_quote;
        break;
      default:
        break;
    }
    if (++plain_bytes > bounds.plain_bytes_max) return JsonExcess::plain_bytes;
  }
  return JsonExcess::none;
}

std::size_t end_of_json_string(std::string_view json, std::size_t begin) {
  for (std::size_t end = json.find('"', begin + 1); end != json.npos; end = json.find('"', end + 1)) {
    const std::size_t escapes = end - 1 - json.find_last_not_of('\\', end - 1);
    if (escapes % 2 == 0) return end;
  }
  return json.npos;
}

}  // namespace bellwether
