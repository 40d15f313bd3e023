#include "api/registry/imports.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "schema/limits.hpp"

namespace bellwether::registry {
namespace {

struct ImportSearch {
  const View& view;
  const std::vector<Reference>& direct;
  std::set<std::string> seen = {};
  std::vector<StoredImport> found = {};

  // Each level of the recursion adds a name, so the limit on schemas also bounds the depth.
  Checked<void> add_all(std::vector<Reference> references) {
    std::ranges::sort(references, {}, &Reference::name);
    for (const Reference& reference : references) {
      if (!seen.insert(reference.name).second) continue;
      if (seen.size() >= schema::limits::schemas_max) {
        return reject(Code::invalid_schema, "the schema and its references are more than " +
                                                std::to_string(schema::limits::schemas_max) + " schemas");
      }
      const auto own = std::ranges::find(direct, reference.name, &Reference::name);
      if (auto added = add(own == direct.end() ? reference : *own); !added) return added;
    }
    return {};
  }

  Checked<void> add(const Reference& reference) {
    const auto version = view.version(reference.subject, reference.version);
    auto stored = version ? view.schema(version->id) : std::nullopt;
    if (!stored)
      return reject(Code::invalid_schema, "the reference " + in_quotes(reference.name) + " has no schema");
    if (auto added = add_all(std::move(stored->references)); !added) return added;
    found.push_back({reference.name, stored->text});
    return {};
  }
};

}  // namespace

Checked<std::vector<StoredImport>> imports_of(const View& view, const SchemaText& schema) {
  ImportSearch search{view, schema.references};
  if (auto added = search.add_all(schema.references); !added) return std::unexpected(added.error());
  if (auto fits = check_text_bytes(schema.text.size(), search.found); !fits)
    return std::unexpected(fits.error());
  return std::move(search.found);
}

Checked<void> check_text_bytes(std::size_t bytes, const std::vector<StoredImport>& imports) {
  for (const StoredImport& one : imports) bytes += one.text.size();
  if (bytes <= schema::limits::text_bytes_max) return {};
  return reject(Code::invalid_schema, "the schema and its references have " + std::to_string(bytes) +
                                          " bytes, and the limit is " +
                                          std::to_string(schema::limits::text_bytes_max));
}

}  // namespace bellwether::registry
