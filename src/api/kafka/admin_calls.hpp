// api/kafka/admin_calls.hpp: the calls of Kafka's administration clients. Every member answers them, and passes changes on to the leader.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>

#include "api/kafka/calls.hpp"

namespace bellwether::kafka {

// Adds CreateTopics, DeleteTopics, CreatePartitions and DeleteRecords.
void add_topic_calls(Calls& calls, const asio::any_io_executor& executor);
// Adds DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.
void add_config_calls(Calls& calls, const asio::any_io_executor& executor);
// Adds DescribeCluster and DescribeLogDirs.
void add_cluster_calls(Calls& calls, const asio::any_io_executor& executor);

}  // namespace bellwether::kafka
