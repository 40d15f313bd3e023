// api/registry/parsed_schemas.hpp: parses schemas, and caches the results. The keys come from the content, so no change
// of the registry can make an entry wrong.
// Bounds:  `parsed_bytes_max` by an estimate, but always the last two entries, which a comparison needs; `outlines_bytes_max`.
// Threads: the worker that runs the registry's one job (SR13). No call keeps a parsed schema beyond its job, so waiting
//          calls hold no uncounted memory, and the I/O thread never frees a large schema.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "api/registry/imports.hpp"
#include "api/registry/recently_used.hpp"
#include "api/registry/records.hpp"
#include "api/registry/view.hpp"
#include "base/result.hpp"
#include "schema/schema.hpp"
#include "schema/shared_imports.hpp"

namespace bellwether::registry {

struct ParsedSchema {
  // Even a lenient parse may fail, because an import takes any text (SR7).
  Result<schema::SchemaPtr> schema;
  // This says why a request's schema cannot be a new version.
  std::optional<std::string> violation = {};
};

class ParsedSchemas {
 public:
  // `as_sent` is the fingerprint of the text itself.
  ParsedSchema of_request(const Fingerprint& as_sent, const SchemaText& schema,
                          const std::vector<StoredImport>& imports, bool normalize);
  // A stored schema is parsed leniently.
  Result<schema::SchemaPtr> of_id(const View& view, SchemaId id);
  bool is_parsed(const View& view, SchemaId id);

  // Returns nullopt if the schema cannot be parsed. An outline is small, so it outlasts the parsed schema.
  std::optional<schema::Outline> outline_of(const View& view, SchemaId id);
  bool knows_outline(const View& view, SchemaId id);

  std::size_t counted_bytes() { return entries_.bytes() + shared_.memory_bytes(); }

 private:
  schema::Source source_of(const SchemaText& schema, const std::vector<StoredImport>& imports);
  ParsedSchema add(std::string key, ParsedSchema parsed);

  schema::SharedImports shared_;
  RecentlyUsed<ParsedSchema> entries_;
  RecentlyUsed<std::optional<schema::Outline>> outlines_;
};

}  // namespace bellwether::registry
