// api/registry/parsed_schemas.hpp: parses schemas, and caches the results. The keys come from the content, so no change
// of the registry can make an entry wrong.
// Bounds:  `parsed_bytes_max` by an estimate, but always the last two entries, which a comparison needs.
// Threads: the worker that runs the registry's one job (SR13). No call keeps a parsed schema beyond its job, so waiting
//          calls hold no uncounted memory, and the I/O thread never frees a large schema.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/imports.hpp"
#include "api/registry/records.hpp"
#include "api/registry/view.hpp"
#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::registry {

class ParsedSchemas {
 public:
  ParsedSchemas() = default;
  // The index views the entries, so a copy would be wrong.
  ParsedSchemas(ParsedSchemas&&) = default;

  Result<schema::SchemaPtr> of_request(const View& view, const SchemaText& schema,
                                       const std::vector<StoredImport>& imports, bool normalize);
  // An imported text may be one that cannot be parsed (SR7).
  Result<schema::SchemaPtr> of_id(const View& view, SchemaId id);

  std::size_t counted_bytes() const { return bytes_; }

 private:
  struct Cached {
    std::string key;
    Result<schema::SchemaPtr> parsed;
    std::size_t bytes;
  };

  const Cached* find(std::string_view key);
  const Cached& add(std::string key, const SchemaText& schema, const std::vector<StoredImport>& imports,
                    bool normalize);

  // The most recently used entry is the first.
  std::list<Cached> entries_;
  std::map<std::string_view, std::list<Cached>::iterator> by_key_;
  std::size_t bytes_ = 0;
};

}  // namespace bellwether::registry
