// ctl/schemas/backup_schemas.hpp: finds the schemas that one topic needs in the store of a backup (SR15).
// Bounds:  one copy of each selected text, and a few bytes for each id of the backup.
// Threads: one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/view.hpp"
#include "ctl/schemas/registry_api.hpp"

namespace bellwether::ctl {

struct NeededVersion {
  VersionKey key;
  std::int32_t id = 0;
  bool is_deleted = false;
  // The topic needs only the id of a version in another topic's subject.
  bool is_of_topic = false;
};

struct TopicSchemas {
  // Each version follows those that it references.
  std::vector<NeededVersion> versions;
  // Many versions can share one long text.
  std::map<std::int32_t, RegisteredSchema> schemas;
  // These are the ids of all versions of those subjects, also of the versions that the topic does not need.
  std::map<std::string, std::map<std::int32_t, std::int32_t>> ids_by_number;
  // These are the own configs of the topic's subjects.
  std::map<std::string, RegistryConfig> configs;
  // The keys and values name these ids.
  std::set<std::int32_t> named_ids;
  // The topic is restored under another name, so the original and its subjects may be in use.
  bool is_for_copy = false;
};

class BackupSchemas {
 public:
  // The store must outlive this object.
  explicit BackupSchemas(const state::Store& store) : view_(store) {}

  // If this function returns true, no message needs to be read.
  bool is_empty() const;
  void note_message(std::optional<std::string_view> key, std::optional<std::string_view> value);
  // Returns the versions of the topic's subjects, one version for each other id that the messages name, and all that
  // these reference.
  TopicSchemas needed_by(std::string_view topic) const;

 private:
  // A plain 64-bit integer can look like an id and three bytes. So fields of eight bytes count only as long as all of
  // them name a schema of the backup.
  struct EightByteFields {
    std::set<registry::SchemaId> ids;
    bool are_plain = false;
  };

  void note_field(std::string_view field, EightByteFields& eight_byte_fields);

  registry::View view_;
  std::set<registry::SchemaId> named_ids_;
  EightByteFields eight_byte_keys_;
  EightByteFields eight_byte_values_;
};

}  // namespace bellwether::ctl
