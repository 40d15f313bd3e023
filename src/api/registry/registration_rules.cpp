#include "api/registry/registration_rules.hpp"

#include <algorithm>
#include <string>

#include "api/registry/comparer.hpp"
#include "api/registry/fingerprint.hpp"
#include "api/registry/keys.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/setting_rules.hpp"

namespace bellwether::registry {
namespace {

// Returns the version that already is what the request asks for. A second import thus leaves a soft deletion alone.
std::optional<Version> find_registered(const View& view, std::span<const Version> versions,
                                       const SchemaRequest& request, const Fingerprint& fingerprint) {
  std::vector<Version> fitting;
  for (const Version& version : versions) {
    const bool is_meant = version.number == request.version.value_or(version.number);
    const bool counts = !version.is_deleted || (request.version && request.id);
    if (is_meant && counts && version.id == request.id.value_or(version.id)) fitting.push_back(version);
  }
  return find_version_with(view, fitting, fingerprint);
}

Checked<void> check_import(const View& view, std::string_view subject, const SchemaRequest& request,
                           const Candidate& candidate) {
  if (!request.id) {
    return reject(Code::refused_by_mode, "the subject " + in_quotes(subject) +
                                             " is in the mode IMPORT, where a new version needs an id");
  }
  const std::string_view owner = view.fingerprint(*request.id);
  if (!owner.empty() && owner != candidate.fingerprint)
    return reject(Code::refused_by_mode,
                  "the id " + std::to_string(*request.id) + " belongs to another schema");
  if (const auto taken = view.version(subject, request.version.value_or(latest_version))) {
    return reject(Code::refused_by_mode, "version " + std::to_string(taken->number) + " of the subject " +
                                             in_quotes(subject) + " exists, with the id " +
                                             std::to_string(taken->id));
  }
  return {};
}

Checked<void> check_mode_and_schema(const View& view, std::string_view subject, const SchemaRequest& request,
                                    const Candidate& candidate) {
  if (auto writable = check_writable(view, subject); !writable) return writable;
  if (view.mode(subject) == Mode::importing) return check_import(view, subject, request, candidate);
  if (request.id || request.version) {
    return reject(Code::refused_by_mode, "a request can choose its id or version only while the subject " +
                                             in_quotes(subject) + " is in the mode IMPORT");
  }
  return check_valid(candidate);
}

// A new version follows the soft-deleted ones, too.
Checked<VersionNumber> choose_number(std::string_view subject, std::span<const Version> versions,
                                     const SchemaRequest& request) {
  const VersionNumber chosen = request.version.value_or(versions.empty() ? 1 : versions.back().number + 1);
  if (versions.size() < subject_versions_max && chosen <= number_max) return chosen;
  return reject(Code::invalid_version, "the subject " + in_quotes(subject) + " can have " +
                                           std::to_string(subject_versions_max) +
                                           " versions with numbers up to " + std::to_string(number_max) +
                                           "; delete some permanently");
}

Checked<SchemaId> choose_id(const View& view, std::span<const Version> versions, const SchemaRequest& request,
                            const Fingerprint& fingerprint) {
  if (request.id) {
    if (!view.fingerprint(*request.id).empty()) return *request.id;
  } else {
    if (const auto own = find_version_with(view, versions, fingerprint)) return own->id;
    if (const auto known = view.ids_with(fingerprint); !known.empty()) return known.front();
  }
  if (view.size_of(keys::ids()).records >= ids_max) {
    return reject(Code::full,
                  "the registry has " + std::to_string(ids_max) +
                      " ids; delete versions permanently, and then call DELETE /schemas?unused=true",
                  ErrorCode::store_full);
  }
  return request.id ? *request.id : derive_id(view, fingerprint);
}

// The last fifth of the store is kept for locks and leases (SR12).
Checked<void> check_store_size(const View& view, const Edit& edit, std::uint64_t store_bytes_max) {
  if (view.store_bytes() + edit.added_bytes() <= filled_store_bytes_max(store_bytes_max))
    return check_registry_size(view, edit, store_bytes_max);
  return reject(Code::full,
                "the key-value store would be more than 80% full; delete keys, or raise --store-bytes",
                ErrorCode::store_full);
}

}  // namespace

std::optional<Version> find_version_with(const View& view, std::span<const Version> versions,
                                         const Fingerprint& fingerprint) {
  const std::vector<SchemaId> ids = view.ids_with(fingerprint);
  std::optional<Version> found;
  for (const Version& version : versions) {
    const bool is_better = !found || found->is_deleted || !version.is_deleted;
    if (is_better && std::ranges::binary_search(ids, version.id)) found = version;
  }
  return found;
}

Checked<Registration> decide_registration(const View& view, std::string_view subject,
                                          const SchemaRequest& request, const Candidate& candidate,
                                          std::uint64_t store_bytes_max) {
  const std::vector<Version> versions = view.versions(subject);
  // This comes before all checks, so that producers keep working in any mode and with an imported text (SR3, SR7).
  if (const auto registered = find_registered(view, versions, request, candidate.fingerprint))
    return Registration{.version = *registered};
  if (auto allowed = check_mode_and_schema(view, subject, request, candidate); !allowed)
    return tl::unexpected(allowed.error());
  const auto chosen = choose_number(subject, versions, request);
  if (!chosen) return tl::unexpected(chosen.error());
  const auto id = choose_id(view, versions, request, candidate.fingerprint);
  if (!id) return tl::unexpected(id.error());

  Registration registration{.version = {.number = *chosen, .id = *id}, .edit = Edit(view)};
  registration.edit.add_version(view, subject, registration.version, candidate.fingerprint, candidate.schema);
  if (auto fits = check_store_size(view, registration.edit, store_bytes_max); !fits)
    return tl::unexpected(fits.error());
  if (view.mode(subject) != Mode::importing)
    registration.must_fit = versions_to_compare(versions, *view.config(subject).level);
  return registration;
}

}  // namespace bellwether::registry
