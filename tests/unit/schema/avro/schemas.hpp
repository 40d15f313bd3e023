// Builds Avro schemas and values for tests. Texts use ' for ", so that the tables stay readable.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "schema/avro/parse.hpp"

namespace bellwether::schema::avro::test {

inline std::string with_quotes(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

inline Result<SchemaPtr> try_parse(const std::string& text, const std::vector<std::string>& imports = {}) {
  Source source{.text = with_quotes(text)};
  for (const std::string& import : imports) {
    source.imports.push_back({"import" + std::to_string(source.imports.size()), with_quotes(import)});
  }
  return parse(source);
}

inline SchemaPtr parsed(const std::string& text, const std::vector<std::string>& imports = {}) {
  const auto schema = try_parse(text, imports);
  if (!schema) throw std::runtime_error(schema.error().what + " in " + text.substr(0, 500));
  return *schema;
}

inline std::string refusal_of(const std::string& text, const std::vector<std::string>& imports = {}) {
  const auto schema = try_parse(text, imports);
  return schema ? "accepted" : schema.error().what;
}

inline auto mentions(const std::string& text) { return testing::HasSubstr(with_quotes(text)); }

// `more` begins with a comma.
inline std::string record(const std::string& name, const std::string& fields, const std::string& more = "") {
  return "{'type':'record','name':'" + name + "','fields':[" + fields + "]" + more + "}";
}
inline std::string field(const std::string& name, const std::string& type, const std::string& more = "") {
  return "{'name':'" + name + "','type':" + type + more + "}";
}
inline std::string enumeration(const std::string& name, const std::string& symbols,
                               const std::string& more = "") {
  return "{'type':'enum','name':'" + name + "','symbols':[" + symbols + "]" + more + "}";
}
inline std::string fixed(const std::string& name, int size, const std::string& more = "") {
  return "{'type':'fixed','name':'" + name + "','size':" + std::to_string(size) + more + "}";
}
inline std::string array_of(const std::string& items) { return "{'type':'array','items':" + items + "}"; }
inline std::string map_of(const std::string& values) { return "{'type':'map','values':" + values + "}"; }
inline std::string with_default(const std::string& type, const std::string& value) {
  return record("R", field("f", type, ",'default':" + value));
}

// Joins the items for 0 to count - 1 with commas.
inline std::string list_of(int count, const auto& item) {
  std::string list;
  for (int number = 0; number < count; ++number) list.append(number > 0 ? "," : "").append(item(number));
  return list;
}

inline std::string zigzag(std::int64_t value) {
  std::uint64_t bits = (static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63);
  std::string bytes;
  for (; bits >= 0x80; bits >>= 7) bytes += static_cast<char>(bits | 0x80);
  return bytes + static_cast<char>(bits);
}
inline std::string with_length(const std::string& bytes) {
  return zigzag(static_cast<std::int64_t>(bytes.size())) + bytes;
}

}  // namespace bellwether::schema::avro::test
