// api/registry/decode_task.hpp: POST /v1/decode, which turns serialized values into JSON (SR16).
#pragma once

#include "api/registry/call.hpp"
#include "api/registry/task.hpp"

namespace bellwether::registry {

// The task begins with a stale view, and needs the latest only if that lacks an id (SR5), unless the call has local=true.
Task decode_task(Call call);

}  // namespace bellwether::registry
