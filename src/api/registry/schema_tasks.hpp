// api/registry/schema_tasks.hpp: the calls whose body is a schema.
#pragma once

#include "api/registry/call.hpp"
#include "api/registry/task.hpp"

namespace bellwether::registry {

Task registration_task(Call call);
Task lookup_task(Call call);
// Checks against the versions that a registration would be checked against.
Task subject_check_task(Call call);
// Checks against the call's version.
Task version_check_task(Call call);

}  // namespace bellwether::registry
