// api/kafka/share/idle_wait.hpp: waits at the leader until a group has no HTTP workers, before it is deleted or restored (QU20).
// Errors:  `id_in_use` if the calls continue or locks remain, and `retry` unless this node leads.
// Threads: the I/O thread.
#pragma once

#include <string>

#include "api/kafka/share/share_call.hpp"
#include "service/reply.hpp"

namespace bellwether::kafka {

// The service must outlive the runtime.
void await_idle_group(const ShareCallShared& shared, service::Service& service, std::string group_id,
                      service::OnReply<JobsAnswer> done);

}  // namespace bellwether::kafka
