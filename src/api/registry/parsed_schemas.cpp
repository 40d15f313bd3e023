#include "api/registry/parsed_schemas.hpp"

#include <utility>

#include "api/registry/fingerprint.hpp"
#include "api/registry/limits.hpp"
#include "schema/parse.hpp"

namespace bellwether::registry {
namespace {

// The factors are for dense texts, whose parsed forms are the largest. A Protobuf schema also has its own copies
// of the built-in files.
std::size_t estimate_parsed_bytes(const schema::Source& source) {
  const std::size_t bytes_per_byte = source.format == schema::Format::avro ? 48 : 128;
  const std::size_t overhead = std::size_t{source.format == schema::Format::avro ? 8U : 128U} << 10;
  std::size_t bytes = source.text.size();
  for (const schema::Import& one : source.imports) bytes += one.name.size() + one.text.size();
  return overhead + bytes_per_byte * bytes;
}

}  // namespace

// The key hashes the text as it was sent. Its last letter keeps it apart from the fingerprints of stored schemas.
Result<schema::SchemaPtr> ParsedSchemas::of_request(const View& view, const SchemaText& schema,
                                                    const std::vector<StoredImport>& imports,
                                                    bool normalize) {
  std::string key = fingerprint_of(view, schema.format, schema.text, schema.references);
  key += normalize ? 'n' : 'r';
  const Cached* cached = find(key);
  return (cached != nullptr ? *cached : add(std::move(key), schema, imports, normalize)).parsed;
}

Result<schema::SchemaPtr> ParsedSchemas::of_id(const View& view, SchemaId id) {
  std::string key(view.fingerprint(id));
  if (const Cached* cached = find(key)) return cached->parsed;
  const auto stored = view.schema(id);
  if (!stored) return failure(std::errc::invalid_argument, "the id has no text");
  const auto imports = imports_of(view, *stored);
  if (!imports) return failure(std::errc::invalid_argument, imports.error().message);
  return add(std::move(key), *stored, *imports, false).parsed;
}

const ParsedSchemas::Cached* ParsedSchemas::find(std::string_view key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return &entries_.front();
}

const ParsedSchemas::Cached& ParsedSchemas::add(std::string key, const SchemaText& schema,
                                                const std::vector<StoredImport>& imports, bool normalize) {
  schema::Source source{.format = schema.format, .text = std::string(schema.text), .normalize = normalize};
  for (const StoredImport& one : imports) source.imports.push_back({one.name, std::string(one.text)});
  const std::size_t bytes = estimate_parsed_bytes(source);
  for (; entries_.size() > 1 && bytes_ + bytes > parsed_bytes_max; entries_.pop_back()) {
    bytes_ -= entries_.back().bytes;
    by_key_.erase(entries_.back().key);
  }
  entries_.push_front({std::move(key), schema::parse(source), bytes});
  by_key_.emplace(entries_.front().key, entries_.begin());
  bytes_ += bytes;
  return entries_.front();
}

}  // namespace bellwether::registry
