// Parses two Protobuf files, compares them, and decodes a value with the first. Lines of "%%" separate the
// three parts, and the first file may import the second as "other.proto". A file that begins with a line
// feed, the tag of its name, is also tried as a descriptor, so that the fuzzer need not find base64. The
// lenient parser, which also shares imports, must agree with the strict one wherever that accepts.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.hpp"
#include "base/base64.hpp"
#include "input.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/parse.hpp"
#include "schema/shared_imports.hpp"

namespace {

using namespace bellwether;
using namespace bellwether::schema;

std::string take_part(std::string_view& input) {
  constexpr std::string_view separator = "\n%%\n";
  const std::string_view part = input.substr(0, input.find(separator));
  input.remove_prefix(std::min(input.size(), part.size() + separator.size()));
  return std::string(part);
}

// Returns null for a file that even a lenient parse refuses.
SchemaPtr parse_checked(const std::string& text, const std::vector<Import>& imports, bool normalize) {
  Source source{Format::protobuf, text, imports, normalize};
  if (text.starts_with('\n') && !protobuf::parse(source)) source.text = to_base64(text);
  const auto strict = protobuf::parse(source);
  SharedImports shared;
  source.is_lenient = true;
  source.shared = &shared;
  const auto parsed = protobuf::parse(source);
  BELLWETHER_ASSERT(!strict || (parsed && (*parsed)->canonical_form() == (*strict)->canonical_form()));
  if (!parsed) {
    // A check that fails within the library needs one of ours before it. Other errors may quote the input.
    const auto names_library = [](std::string_view words) { return words.find("libprotobuf") != words.npos; };
    BELLWETHER_ASSERT(!names_library(parsed.error().what) || names_library(text) ||
                      std::ranges::any_of(imports, names_library, &Import::text));
    return nullptr;
  }
  const auto reread = protobuf::parse({Format::protobuf, (*parsed)->text(), imports, false, true});
  BELLWETHER_ASSERT(reread && (*reread)->canonical_form() == (*parsed)->canonical_form());
  const auto found = (*reread)->incompatibilities_with(**parsed);
  BELLWETHER_ASSERT(!found || found->empty());
  return *parsed;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string first_text = take_part(input);
  const std::string second_text = take_part(input);
  const SchemaPtr first = parse_checked(first_text, {{"other.proto", second_text}}, size % 2 == 0);
  const SchemaPtr second = parse_checked(second_text, {}, false);
  if (!first) return 0;
  if (second) {
    const auto found = first->incompatibilities_with(*second);
    BELLWETHER_ASSERT(!found || found->size() <= limits::incompatibilities_max);
  }
  const Decoded decoded = first->decode(input);
  BELLWETHER_ASSERT(decoded.json.size() <= limits::output_bytes_max);
  // The JSON library refuses a decimal beyond the range of a double.
  const bool has_decimal = first->canonical_form().find("Decimal") != std::string::npos ||
                           second_text.find("Decimal") != std::string::npos;
  BELLWETHER_ASSERT(decoded.error || has_decimal || nlohmann::json::accept(decoded.json));
  return 0;
}
