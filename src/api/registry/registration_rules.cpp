#include "api/registry/registration_rules.hpp"

#include <algorithm>
#include <span>
#include <string>

#include "api/registry/comparer.hpp"
#include "api/registry/fingerprint.hpp"
#include "api/registry/keys.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/setting_rules.hpp"
#include "api/registry/version_finder.hpp"

namespace bellwether::registry {
namespace {

Checked<void> check_import(const View& view, std::string_view subject, const SchemaRequest& request,
                           const Candidate& candidate) {
  if (!request.id) {
    return reject(Code::refused_by_mode, "the subject " + in_quotes(subject) +
                                             " is in the mode IMPORT, where a new version needs an id");
  }
  const std::string_view owner = view.fingerprint(*request.id);
  if (!owner.empty() && !std::ranges::contains(candidate.fingerprints, owner))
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
  if (request.id) {
    return reject(Code::refused_by_mode, "a request can choose its id only while the subject " +
                                             in_quotes(subject) + " is in the mode IMPORT");
  }
  return check_valid(candidate);
}

// A new version follows the soft-deleted ones, too.
Checked<VersionNumber> choose_number(const View& view, std::string_view subject,
                                     std::span<const Version> versions, const SchemaRequest& request) {
  const VersionNumber next = versions.empty() ? 1 : versions.back().number + 1;
  const VersionNumber chosen = request.version.value_or(next);
  if (chosen != next && view.mode(subject) != Mode::importing) {
    return reject(Code::invalid_schema, "the request names version " + std::to_string(chosen) +
                                            ", and the next version of the subject " + in_quotes(subject) +
                                            " is " + std::to_string(next));
  }
  if (versions.size() < subject_versions_max && chosen <= number_max) return chosen;
  return reject(Code::invalid_version, "the subject " + in_quotes(subject) + " can have " +
                                           std::to_string(subject_versions_max) +
                                           " versions with numbers up to " + std::to_string(number_max) +
                                           "; delete some permanently");
}

Checked<SchemaId> choose_id(const View& view, std::span<const Version> versions, const SchemaRequest& request,
                            const Candidate& candidate) {
  if (request.id) {
    if (!view.fingerprint(*request.id).empty()) return *request.id;
  } else {
    if (const auto own = exact_versions(view, versions, candidate); !own.empty()) return own.back().id;
    if (const auto known = view.ids_with(candidate.fingerprint); !known.empty()) return known.front();
  }
  if (view.size_of(keys::ids()).records >= ids_max) {
    return reject(Code::full,
                  "the registry has " + std::to_string(ids_max) +
                      " ids; delete versions permanently, and then call DELETE /schemas?unused=true",
                  ErrorCode::store_full);
  }
  return request.id ? *request.id : derive_id(view, candidate.fingerprint);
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

std::vector<Version> versions_meant_by(const SchemaRequest& request, std::vector<Version> versions) {
  std::erase_if(versions, [&request](const Version& version) {
    const bool counts = !version.is_deleted || (request.version && request.id);
    return !counts || version.number != request.version.value_or(version.number) ||
           version.id != request.id.value_or(version.id);
  });
  return versions;
}

Checked<Registration> decide_registration(const View& view, std::string_view subject,
                                          const SchemaRequest& request, const Candidate& candidate,
                                          std::uint64_t store_bytes_max) {
  const std::vector<Version> versions = view.versions(subject);
  if (auto allowed = check_mode_and_schema(view, subject, request, candidate); !allowed)
    return std::unexpected(allowed.error());
  const auto chosen = choose_number(view, subject, versions, request);
  if (!chosen) return std::unexpected(chosen.error());
  const auto id = choose_id(view, versions, request, candidate);
  if (!id) return std::unexpected(id.error());

  Registration registration{.version = {.number = *chosen, .id = *id}, .edit = Edit(view)};
  registration.edit.add_version(view, subject, registration.version, candidate.fingerprint, candidate.schema);
  if (auto fits = check_store_size(view, registration.edit, store_bytes_max); !fits)
    return std::unexpected(fits.error());
  if (view.mode(subject) != Mode::importing)
    registration.must_fit = versions_to_compare(versions, *view.config(subject).level);
  return registration;
}

}  // namespace bellwether::registry
