// api/registry/handlers.hpp: connects the calls for GUIDs, metadata, deletions, configs and modes to their rules.
#pragma once

#include <string>

#include "api/registry/call.hpp"
#include "api/registry/queries.hpp"
#include "api/registry/task.hpp"
#include "service/service.hpp"

namespace bellwether::registry {

Task guid_task(Call call);
std::string describe_cluster(service::Service& service);
std::string describe_release(service::Service& service);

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
