// api/kafka/share/share_apis.hpp: adds the handlers of share groups to the API table.
// Threads: the I/O thread.
#pragma once

#include "api/kafka/groups/group_apis.hpp"
#include "service/job_queues.hpp"

namespace bellwether::kafka {

class ScannedTimes;

void add_share_heartbeat(ApiTable& apis, const RuntimePtr& runtime,
                         const std::shared_ptr<ScannedTimes>& scanned);
// Adds ShareFetch and ShareAcknowledge.
void add_share_fetch(ApiTable& apis, const RuntimePtr& runtime, const asio::any_io_executor& executor);
// Adds ShareGroupDescribe and DescribeShareGroupOffsets.
void add_share_describe(ApiTable& apis, const RuntimePtr& runtime);
// Adds AlterShareGroupOffsets and DeleteShareGroupOffsets.
void add_share_resets(ApiTable& apis, const RuntimePtr& runtime);

// Returns the handler of the calls of HTTP workers.
std::shared_ptr<service::JobQueues> make_job_queues(service::Service& service, const RuntimePtr& runtime,
                                                    const asio::any_io_executor& executor);

}  // namespace bellwether::kafka
