// api/registry/edit.hpp: collects the changes of one transaction, and keeps the indexes in step with them (SR2, SR3).
// Threads: a value. Each `view` is the one that the edit was created from.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/view.hpp"
#include "protocol/command.hpp"

namespace bellwether::registry {

class Edit {
 public:
  Edit() = default;
  explicit Edit(const View& view) : guard_(view.guard()) {}

  // Also stores the fingerprint and the text of the version's id, unless the id has them.
  void add_version(const View& view, std::string_view subject, const Version& version,
                   const Fingerprint& fingerprint, const SchemaText& schema);
  void soft_delete(std::string_view subject, Version version);
  // The text of an id, and a subject's config and mode, go with their last version (SR6). So an edit removes
  // only one version.
  void remove_version(const View& view, std::string_view subject, const Version& version);
  // No version may have the id.
  void free_id(const View& view, SchemaId id);
  // These two delete the setting if it is nullopt.
  void set_config(std::string_view subject, const std::optional<Config>& config);
  void set_mode(std::string_view subject, std::optional<Mode> mode);

  bool is_empty() const { return changes_.empty(); }
  // Returns by how much the store grows at most.
  std::uint64_t added_bytes() const;
  // The transaction views this edit. It fails if the registry has changed since the view.
  command::Transaction transaction() const;

 private:
  struct Change {
    std::string key;
    // A deletion has no value.
    std::optional<std::string> value;
  };

  void put(std::string key, std::string value = {});
  void erase(std::string key);

  Revision guard_ = 0;
  std::vector<Change> changes_;
};

// The registry may take a quarter of the store (SR12).
Checked<void> check_registry_size(const View& view, const Edit& edit, std::uint64_t store_bytes_max);

}  // namespace bellwether::registry
