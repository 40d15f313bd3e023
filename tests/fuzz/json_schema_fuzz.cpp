// Parses, compares and decodes JSON Schema. The first line of the input is a writer, the second a reader, and
// the third an import named `a.json`. The whole input is also decoded as a message. The lenient parser
// must agree with the strict one wherever that accepts.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.hpp"
#include "base/utf8.hpp"
#include "input.hpp"
#include "schema/json/parse.hpp"
#include "schema/limits.hpp"

namespace {

using namespace bellwether;

std::string take_line(std::string_view& text) {
  const std::string line(text.substr(0, text.find('\n')));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return line;
}

// A message ends up in a JSON response.
void check_utf8(std::string_view text) {
  while (!text.empty()) {
    BELLWETHER_ASSERT(utf8_length(text) > 0);
    text.remove_prefix(utf8_length(text));
  }
}

schema::SchemaPtr parse_and_check(const std::string& text, const std::vector<schema::Import>& imports) {
  const auto strict = schema::json::parse({schema::Format::json, text, imports});
  if (!strict) check_utf8(strict.error().what);
  const auto parsed = schema::json::parse({schema::Format::json, text, imports, false, true});
  BELLWETHER_ASSERT(!strict || (parsed && (*parsed)->canonical_form() == (*strict)->canonical_form()));
  if (!parsed) {
    check_utf8(parsed.error().what);
    return nullptr;
  }
  const schema::Schema& original = **parsed;
  for (const std::string& form : {original.text(), original.canonical_form()}) {
    const auto again = schema::json::parse({schema::Format::json, form, imports, false, !strict});
    BELLWETHER_ASSERT(again && (*again)->canonical_form() == original.canonical_form());
    const auto lines = original.incompatibilities_with(**again);
    BELLWETHER_ASSERT(lines && lines->empty());
  }
  return *parsed;
}

void compare_and_check(const schema::Schema& writer, const schema::Schema& reader) {
  const auto lines = reader.incompatibilities_with(writer);
  if (!lines) return;
  BELLWETHER_ASSERT(lines->size() <= schema::limits::incompatibilities_max);
  for (const std::string& line : *lines) check_utf8(line);
}

void decode_and_check(std::string_view payload) {
  static const schema::SchemaPtr any = schema::json::parse({schema::Format::json, "true"}).value();
  const schema::Decoded decoded = any->decode(payload);
  check_utf8(decoded.json);
  check_utf8(decoded.error.value_or(""));
  if (decoded.error) return;
  const schema::Decoded again = any->decode(decoded.json);
  BELLWETHER_ASSERT(!again.error && again.json == decoded.json);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  // The canonical form of a number may be five times as long as its text, and must fit the limit of a schema
  // too.
  const std::string input = fuzz::Input(data, size).text(schema::limits::text_bytes_max / 8);
  decode_and_check(input);
  std::string_view rest = input;
  const std::string writer_text = take_line(rest);
  const std::string reader_text = take_line(rest);
  std::vector<schema::Import> imports;
  if (!rest.empty()) imports.push_back({"a.json", take_line(rest)});
  const schema::SchemaPtr writer = parse_and_check(writer_text, imports);
  const schema::SchemaPtr reader = parse_and_check(reader_text, imports);
  if (writer && reader) {
    compare_and_check(*writer, *reader);
    compare_and_check(*reader, *writer);
  }
  return 0;
}
