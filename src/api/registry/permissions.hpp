// api/registry/permissions.hpp: maps the registry's actions to the permissions for topics (SR14).
// Threads: no state.
#pragma once

#include <string_view>

#include "api/registry/rejection.hpp"
#include "service/rights.hpp"

namespace bellwether::registry {

enum class Action { read, add_version, manage, operate };

// Only `add_version` and `manage` depend on the subject.
Checked<void> check_permission(const service::GrantPtr& grant, Action action, std::string_view subject = {});

// Lists omit the subjects of topics that the client may not use.
bool may_list(const service::GrantPtr& grant, std::string_view subject);

}  // namespace bellwether::registry
