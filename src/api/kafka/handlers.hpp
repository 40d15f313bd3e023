// api/kafka/handlers.hpp: adds the request handlers to the API table. See group_apis.hpp for consumer groups.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <memory>

#include "access/keyring.hpp"
#include "api/kafka/api_table.hpp"

namespace bellwether::kafka {

class AwaitedOffsets;
class ScannedTimes;

// Adds SaslHandshake and SaslAuthenticate. `keyring` is null if the cluster is not secured.
void add_sasl_apis(ApiTable& apis, std::shared_ptr<const access::Keyring> keyring);
void add_metadata(ApiTable& apis);
void add_produce(ApiTable& apis);
void add_fetch(ApiTable& apis, const asio::any_io_executor& executor);
void add_list_offsets(ApiTable& apis, const std::shared_ptr<ScannedTimes>& scanned);
// Adds InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn and EndTxn.
void add_transaction_apis(ApiTable& apis, const std::shared_ptr<AwaitedOffsets>& awaited);

// Every node serves the following admin APIs, and forwards changes to the leader.
// Adds CreateTopics, DeleteTopics, CreatePartitions and DeleteRecords.
void add_topic_apis(ApiTable& apis);
// Adds AlterPartitionReassignments and ListPartitionReassignments.
void add_reassignment_apis(ApiTable& apis);
// Adds DescribeConfigs, AlterConfigs, IncrementalAlterConfigs and ListConfigResources.
void add_config_apis(ApiTable& apis);
// Adds DescribeCluster, DescribeLogDirs and DescribeAcls.
void add_cluster_apis(ApiTable& apis);
void add_describe_quorum(ApiTable& apis);
// Adds DescribeProducers, DescribeTransactions and ListTransactions.
void add_transaction_admin_apis(ApiTable& apis);

}  // namespace bellwether::kafka
