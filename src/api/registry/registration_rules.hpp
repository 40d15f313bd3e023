// api/registry/registration_rules.hpp: decides which version and id a schema gets (SR4, SR6, SR7).
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "api/registry/candidate.hpp"
#include "api/registry/edit.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/requests.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

struct Registration {
  Version version = {};
  // The edit is empty if the subject has the version already.
  Edit edit = {};
  // The edit may be written only if the schema is compatible with these versions.
  std::vector<Version> must_fit = {};
};

Checked<Registration> decide_registration(const View& view, std::string_view subject,
                                          const SchemaRequest& request, const Candidate& candidate,
                                          std::uint64_t store_bytes_max);

// Returns the last of the versions that has the fingerprint, and prefers a live one.
std::optional<Version> find_version_with(const View& view, std::span<const Version> versions,
                                         const Fingerprint& fingerprint);

}  // namespace bellwether::registry
