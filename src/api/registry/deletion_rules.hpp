// api/registry/deletion_rules.hpp: decides the deletion of versions, subjects and unused ids (SR6, SR12).
// Threads: no state.
#pragma once

#include <string>
#include <string_view>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/task.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

Checked<Step> delete_version(const View& view, std::string_view subject, VersionNumber wanted,
                             bool permanent);
Checked<Step> soft_delete_subject(const View& view, std::string_view subject);
// These two tasks write several transactions, so that none is large.
Task subject_removal(std::string subject);
Task removal_of_unused_ids();

bool has_live_version(const View& view, SchemaId id);

}  // namespace bellwether::registry
