// Handles AlterPartitionReassignments and ListPartitionReassignments. Every node stores every partition, so a reassignment
// moves nothing and is complete at once. It only sets the topic's replication factor (KA19).
#include <algorithm>

#include "api/kafka/admin/admin_runner.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"

namespace bellwether::kafka {
namespace {

struct ReassignablePartition {
  std::int32_t partition_index = 0;
  // Null cancels a reassignment.
  std::optional<std::vector<std::int32_t>> replicas;
  Code error_code = Code::none;

  void fields(Wire& io) {
    io.field(partition_index);
    io.field(replicas);
    if (replicas) std::ranges::sort(*replicas);
  }

  // Both lists are sorted, and `known` has no duplicates.
  Code check(const state::Topic& topic, const std::vector<std::int32_t>& known) const {
    if (!find_partition(&topic, partition_index)) return Code::unknown_topic_or_partition;
    if (!replicas) return Code::no_reassignment_in_progress;
    const bool is_valid = !replicas->empty() && replicas->size() <= bellwether::limits::members_max &&
                          std::ranges::includes(known, *replicas);
    return is_valid ? Code::none : Code::invalid_replica_assignment;
  }
};

struct ReassignablePartitionResponse {
  std::int32_t partition_index = 0;
  ApiError error;
  void fields(Wire& io) {
    io.field(partition_index);
    io.field(error.error_code);
    io.field(error.error_message);
  }
};
using ReassignableTopicResponse = TopicPartitions<ReassignablePartitionResponse>;

// Returns the nodes that Metadata names for the topic, and the other voters.
std::vector<std::int32_t> assignable_nodes(const ClusterView& view, const state::Topic& topic) {
  const std::size_t count = std::max(topic.policy.replication_factor, view.replicas.replica_nodes.size());
  std::vector<std::int32_t> nodes = view.replicas.with_factor(count).replica_nodes;
  for (const Broker& broker : view.brokers) nodes.push_back(broker.node_id);
  std::ranges::sort(nodes);
  nodes.erase(std::ranges::unique(nodes).begin(), nodes.end());
  return nodes;
}

struct ReassignableTopic : TopicPartitions<ReassignablePartition> {
  Plan plan(const RequestContext& context) {
    const auto found = topic_to_change(context, name);
    if (!found) return found.error();
    const state::Topic& topic = **found;
    if (partitions.size() > bellwether::limits::log_parts_max) return ApiError{Code::invalid_request};
    const std::vector<std::int32_t> known = assignable_nodes(view_of(context), topic);
    std::size_t factor = 0;
    for (ReassignablePartition& partition : partitions) {
      partition.error_code = partition.check(topic, known);
      if (partition.error_code != Code::none || !partition.replicas) continue;
      if (factor != 0 && factor != partition.replicas->size())
        return ApiError{Code::invalid_replica_assignment,
                        "all partitions of a topic need the same number of replicas"};
      factor = partition.replicas->size();
    }
    if (factor == 0 || factor == topic.policy.replication_factor) return ApiError();
    return ChangeTopicRequest{.action = ChangeTopicRequest::Action::set,
                              .log = topic.name,
                              .id = topic.id,
                              .config_edits = config_edit(replication_factor_config, std::to_string(factor))};
  }

  ReassignableTopicResponse result(const RequestContext& /*context*/, ApiError error) const {
    // The message is repeated for each partition, so a request with very many would get a huge response.
    if (partitions.size() > bellwether::limits::log_parts_max) error.error_message.reset();
    ReassignableTopicResponse topic{name};
    topic.partitions.reserve(partitions.size());
    for (const ReassignablePartition& partition : partitions)
      topic.partitions.push_back({partition.partition_index, partition.error_code == Code::none
                                                                 ? error
                                                                 : ApiError{partition.error_code}});
    return topic;
  }
};

struct AlterPartitionReassignmentsRequest {
  static constexpr bool validate_only = false;
  std::vector<ReassignableTopic> topics;
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // timeout_ms
    io.field(topics);
    io.limit_topics(topics.size());
  }
};

struct ListPartitionReassignmentsRequest {
  std::vector<TopicPartitions<std::int32_t>> topics;
  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // timeout_ms
    io.field(topics);
  }
};

// ListPartitionReassignments has the same response, always without results.
struct ReassignmentsResponse {
  std::vector<ReassignableTopicResponse> results;
  void fields(Wire& io) {
    io.constant(std::int32_t{0});                    // throttle_time_ms
    io.constant(Code::none);                         // error_code
    io.constant(std::optional<std::string_view>());  // error_message
    io.field(results);
  }
};

}  // namespace

void add_reassignment_apis(ApiTable& apis) {
  add_admin_api<ReassignmentsResponse>(
      apis, &AlterPartitionReassignmentsRequest::topics,
      {.api_key = 45, .name = "AlterPartitionReassignments", .max_version = 0, .flexible_from = 0});
  apis.add<ListPartitionReassignmentsRequest>(
      {.api_key = 46, .name = "ListPartitionReassignments", .max_version = 0, .flexible_from = 0},
      [](const ContextPtr& context, const ListPartitionReassignmentsRequest&) {
        context->respond(ReassignmentsResponse());
      });
}

}  // namespace bellwether::kafka
