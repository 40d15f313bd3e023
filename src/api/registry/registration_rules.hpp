// api/registry/registration_rules.hpp: decides which version and id a schema gets (SR4, SR6, SR7).
// Threads: no state.
#pragma once

#include <cstdint>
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
  Edit edit = {};
  // The edit may be written only if the schema is compatible with these versions.
  std::vector<Version> must_fit = {};
};

// Returns the versions that may already be what the request asks for. A second import thus leaves a soft deletion alone.
std::vector<Version> versions_meant_by(const SchemaRequest& request, std::vector<Version> versions);

// The subject does not have the schema yet.
Checked<Registration> decide_registration(const View& view, std::string_view subject,
                                          const SchemaRequest& request, const Candidate& candidate,
                                          std::uint64_t store_bytes_max);

}  // namespace bellwether::registry
