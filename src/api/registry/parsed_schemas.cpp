#include "api/registry/parsed_schemas.hpp"

#include <utility>

#include "api/registry/limits.hpp"
#include "schema/parse.hpp"

namespace bellwether::registry {
namespace {

// Texts with one fingerprint may differ in their spelling, so the key also has the revision that stored the text.
std::string key_of_id(const View& view, SchemaId id) {
  return std::string(view.fingerprint(id)) + std::to_string(view.text_revision(id));
}

}  // namespace

// The last letter of the key keeps it apart from those of stored schemas.
ParsedSchema ParsedSchemas::of_request(const Fingerprint& as_sent, const SchemaText& schema,
                                       const std::vector<StoredImport>& imports, bool normalize) {
  std::string key = as_sent + (normalize ? 'n' : 'r');
  if (const ParsedSchema* cached = entries_.find(key)) return *cached;
  schema::Source source = source_of(schema, imports);
  source.normalize = normalize;
  ParsedSchema parsed{schema::parse(source)};
  if (!parsed.schema) {
    parsed.violation = parsed.schema.error().what;
    source.is_lenient = true;
    parsed.schema = schema::parse(source);
  }
  return add(std::move(key), std::move(parsed));
}

Result<schema::SchemaPtr> ParsedSchemas::of_id(const View& view, SchemaId id) {
  std::string key = key_of_id(view, id);
  if (const ParsedSchema* cached = entries_.find(key)) return cached->schema;
  const auto stored = view.schema(id);
  if (!stored) return failure(std::errc::invalid_argument, "the id has no text");
  const auto imports = imports_of(view, *stored);
  if (!imports) return failure(std::errc::invalid_argument, imports.error().message);
  schema::Source source = source_of(*stored, *imports);
  source.is_lenient = true;
  return add(std::move(key), {schema::parse(source)}).schema;
}

bool ParsedSchemas::is_parsed(const View& view, SchemaId id) {
  return entries_.find(key_of_id(view, id)) != nullptr;
}

std::optional<schema::Outline> ParsedSchemas::outline_of(const View& view, SchemaId id) {
  std::string key = key_of_id(view, id);
  if (const auto* cached = outlines_.find(key)) return *cached;
  const auto parsed = of_id(view, id);
  const auto outline = parsed ? std::optional((*parsed)->outline()) : std::nullopt;
  outlines_.add(std::move(key), outline);
  outlines_.trim_to(outlines_bytes_max);
  return outline;
}

bool ParsedSchemas::knows_outline(const View& view, SchemaId id) {
  return outlines_.find(key_of_id(view, id)) != nullptr;
}

// The cache makes space before the parse, which needs the most memory. One entry stays, for the comparison with the new one.
schema::Source ParsedSchemas::source_of(const SchemaText& schema, const std::vector<StoredImport>& imports) {
  entries_.trim(1, [this] { return counted_bytes() > parsed_bytes_max; });
  schema::Source source{.format = schema.format, .text = std::string(schema.text), .shared = &shared_};
  for (const StoredImport& one : imports) source.imports.push_back({one.name, std::string(one.text)});
  return source;
}

ParsedSchema ParsedSchemas::add(std::string key, ParsedSchema parsed) {
  const std::size_t bytes =
      (parsed.schema ? (*parsed.schema)->memory_bytes() : parsed.schema.error().what.size()) +
      parsed.violation.value_or("").size();
  entries_.add(std::move(key), parsed, bytes);
  entries_.trim(2, [this] { return counted_bytes() > parsed_bytes_max; });
  return parsed;
}

}  // namespace bellwether::registry
