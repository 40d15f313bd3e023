// protocol/topic_ids.hpp: the ids of topics and partitions, which are unique within a cluster and never reused.
#pragma once

#include "protocol/ids.hpp"

namespace bellwether {

using TopicId = LogId;
// This id is internal. Clients know a partition by its topic and its number.
using PartitionId = PartId;

}  // namespace bellwether
