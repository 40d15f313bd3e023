// api/registry/view.hpp: reads the registry in one copy of the store.
// Cost:    logarithmic in the size of the store, plus the items that a function returns or visits.
// Threads: any, as for the store, which must outlive the view and the texts that it returns.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "api/registry/records.hpp"
#include "base/cost.hpp"
#include "state/store.hpp"

namespace bellwether::registry {

class View {
 public:
  // A visit ends when its callback returns false.
  using OnSubject = std::function<bool(std::string_view subject, std::span<const Version> versions)>;
  using OnUse = std::function<bool(std::string_view subject, const Version& version)>;
  using OnId = std::function<bool(SchemaId id)>;

  explicit View(const state::Store& store) : store_(store) {}

  // Returns the revision of the registry's last change, or 0 if it has had none.
  Revision guard() const;

  // Versions are in ascending order, and include the soft-deleted ones.
  std::vector<Version> versions(std::string_view subject) const;
  std::optional<Version> version(std::string_view subject, VersionNumber at) const;
  void visit_subjects(std::string_view prefix, const OnSubject& visit) const;

  // Returns nullopt unless a version has the id.
  std::optional<SchemaText> schema(SchemaId id) const;
  // Returns an empty text if the id is free.
  std::string_view fingerprint(SchemaId id) const;
  std::vector<SchemaId> ids_with(const Fingerprint& wanted) const;
  void visit_ids_from(SchemaId first, const OnId& visit) const;
  void visit_uses(SchemaId id, const OnUse& visit) const;
  // Visits the ids whose schemas refer to the version.
  void visit_referrers(std::string_view subject, VersionNumber at, const OnId& visit) const;

  // These two return what is set for exactly this subject, or for `global_scope`.
  std::optional<Config> own_config(std::string_view subject) const;
  std::optional<Mode> own_mode(std::string_view subject) const;
  // These two return what applies to the subject. The config always has a level.
  Config config(std::string_view subject) const;
  Mode mode(std::string_view subject) const;

  // Returns the number and the counted bytes of the keys with this prefix.
  Cost size_of(std::string_view prefix) const;
  std::uint64_t text_bytes(SchemaId id) const;
  // Returns the revision that stored the id's text, or 0 if it has none.
  Revision text_revision(SchemaId id) const;
  std::uint64_t store_bytes() const { return store_.bytes(); }

 private:
  const state::Store& store_;
};

// Returns the last version that is not soft-deleted, or null.
const Version* latest_live(std::span<const Version> versions);

}  // namespace bellwether::registry
