// api/registry/handlers.hpp: connects the calls for deletions, configs and modes to their rules.
#pragma once

#include <string>

#include "api/registry/call.hpp"
#include "api/registry/queries.hpp"
#include "api/registry/task.hpp"

namespace bellwether::registry {

Task version_deletion_task(Call call);
Task subject_deletion_task(Call call);
Task unused_ids_task(Call call);

Checked<std::string> query_config(const Query& query);
Task config_change_task(Call call);
Task config_deletion_task(Call call);

Checked<std::string> query_mode(const Query& query);
Task mode_change_task(Call call);
Task mode_deletion_task(Call call);

}  // namespace bellwether::registry
