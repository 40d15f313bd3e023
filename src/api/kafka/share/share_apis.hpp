// api/kafka/share/share_apis.hpp: adds the handlers of share groups to the API table.
// Threads: the I/O thread.
#pragma once

#include "api/kafka/groups/group_apis.hpp"

namespace bellwether::kafka {

void add_share_heartbeat(ApiTable& apis, const RuntimePtr& runtime);
// Adds ShareFetch and ShareAcknowledge.
void add_share_fetch(ApiTable& apis, const RuntimePtr& runtime, const asio::any_io_executor& executor);
// Adds ShareGroupDescribe and DescribeShareGroupOffsets.
void add_share_describe(ApiTable& apis, const RuntimePtr& runtime);
// Adds AlterShareGroupOffsets and DeleteShareGroupOffsets.
void add_share_resets(ApiTable& apis, const RuntimePtr& runtime);

}  // namespace bellwether::kafka
