#include "schema/json_spelling.hpp"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/json_bounds.hpp"
#include "base/json_surrogates.hpp"

namespace bellwether::schema {

std::string as_standard_json(std::string_view text) {
  std::string json(text);
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at);
    if (rest.starts_with('"')) {
      const std::size_t end = std::min(end_of_json_string(text, at), text.size());
      for_each_lone_surrogate(text.substr(at, end - at), [&](std::size_t offset) {
        json.replace(at + offset, unicode_escape_bytes, "\\uFFFD");
      });
      at = end;
    } else if (rest.starts_with("//") || rest.starts_with("/*")) {
      const std::string_view closer = rest[1] == '/' ? "\n" : "*/";
      const std::size_t found = rest.find(closer, 2);
      // The parser reports a block comment that is never closed.
      if (found == rest.npos && rest[1] == '*') break;
      const std::size_t bytes = found == rest.npos ? rest.size() : found + closer.size();
      // The line breaks stay, so that an error names the right line.
      for (char& byte : std::span(json).subspan(at, bytes)) byte = byte == '\n' ? '\n' : ' ';
      at += bytes - 1;
    }
  }
  return json;
}

Digest digest_of_key_order(std::string_view json, std::span<const std::string_view> ignored) {
  // The objects' digests are added up, because their order follows that of the ignored keys.
  Digest sum = 0;
  std::vector<Digest> open_objects;
  std::string_view last_string;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') {
      const std::size_t end = std::min(end_of_json_string(json, at), json.size());
      last_string = json.substr(at + 1, end - at - 1);
      at = end;
    } else if (json[at] == '{') {
      open_objects.push_back(0);
    } else if (open_objects.empty()) {
      continue;
    } else if (json[at] == '}') {
      sum += open_objects.back();
      open_objects.pop_back();
    } else if (json[at] == ':' && !std::ranges::contains(ignored, last_string)) {
      open_objects.back() = digest_of(last_string, open_objects.back());
    }
  }
  return sum;
}

}  // namespace bellwether::schema
