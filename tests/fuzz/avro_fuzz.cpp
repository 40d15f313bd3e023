// The input is an Avro schema, a second schema and a value, separated by line breaks. The second schema may use the first as
// a reference. Returned text must parse to the same canonical form, and a decoded value must be JSON within the limit.
// The lenient parser must agree with the strict one wherever that accepts.
#include <nlohmann/json.hpp>

#include "base/assert.hpp"
#include "input.hpp"
#include "schema/avro/parse.hpp"
#include "schema/limits.hpp"

namespace {

using namespace bellwether;

std::string take_line(std::string& text) {
  std::string line = text.substr(0, text.find('\n'));
  text.erase(0, line.size() + 1);
  return line;
}

// Returns nullptr if even a lenient parse refuses the schema.
schema::SchemaPtr check(schema::Source source, std::string_view payload) {
  const auto strict = schema::avro::parse(source);
  source.is_lenient = true;
  const auto parsed = schema::avro::parse(source);
  BELLWETHER_ASSERT(!strict || (parsed && (*parsed)->canonical_form() == (*strict)->canonical_form()));
  if (!parsed) return nullptr;
  const schema::Digest content = (*parsed)->outline().content;
  source.text = (*parsed)->text();
  const auto again = schema::avro::parse(source);
  BELLWETHER_ASSERT(again && (*again)->canonical_form() == (*parsed)->canonical_form());
  BELLWETHER_ASSERT((*again)->outline().content == content);

  const schema::Decoded decoded = (*parsed)->decode(payload);
  BELLWETHER_ASSERT(decoded.json == (*again)->decode(payload).json);
  BELLWETHER_ASSERT(decoded.json.size() <= schema::limits::output_bytes_max);
  // The library refuses a number beyond the range of a double, which an exact decimal may be.
  const bool may_have_decimals = source.text.find("decimal") != std::string::npos || !source.imports.empty();
  BELLWETHER_ASSERT(decoded.error || may_have_decimals || nlohmann::json::accept(decoded.json));
  return *parsed;
}

void compare(const schema::Schema& reader, const schema::Schema& writer) {
  const auto problems = reader.incompatibilities_with(writer);
  BELLWETHER_ASSERT(!problems || problems->size() <= schema::limits::incompatibilities_max);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string rest = fuzz::Input(data, size).text(size);
  const std::string first_text = take_line(rest);
  const std::string second_text = take_line(rest);
  const schema::SchemaPtr first = check({.text = first_text}, rest);
  schema::SchemaPtr second = check({.text = second_text}, rest);
  if (!second) second = check({.text = second_text, .imports = {{"first", first_text}}}, rest);
  if (first && second) {
    compare(*first, *second);
    compare(*second, *first);
  }
  return 0;
}
