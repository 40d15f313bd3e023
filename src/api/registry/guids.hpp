// api/registry/guids.hpp: the GUIDs that serializers can put into a header in the place of an id (SR18). A GUID is the MD5 of a
// stored text and its references, as in Confluent's registry, so messages that were written before an import stay readable.
// Threads: the functions have no state; the index belongs to the registry's job.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/registry/records.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

using Guid = std::array<unsigned char, 16>;

// Returns nullopt where OpenSSL is configured without MD5.
std::optional<Guid> guid_of(const SchemaText& schema);
// Returns the 36 characters of a UUID.
std::string text_of(const Guid& guid);
std::optional<Guid> parse_guid(std::string_view text);

// No key of the store leads from a GUID to its id, so a member hashes the texts itself, and each of them only once.
class GuidIndex {
 public:
  std::optional<SchemaId> find(const View& view, const Guid& guid);

 private:
  struct Entry {
    SchemaId id = 0;
    Revision text_revision = 0;
    std::optional<Guid> guid;
  };

  std::optional<SchemaId> find_known(const View& view, const Guid& guid) const;
  void update(const View& view);

  // The entries are sorted by id, and were current at this revision of the registry.
  std::vector<Entry> entries_;
  Revision revision_ = 0;
};

}  // namespace bellwether::registry
