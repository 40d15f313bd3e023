// Handles DescribeCluster, DescribeLogDirs and DescribeAcls.
#include <algorithm>

#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"
#include "api/kafka/shared_messages.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

struct DescribeClusterRequest {
  bool include_cluster_authorized_operations = false;
  void fields(Wire& io) { io.field(include_cluster_authorized_operations); }
};

struct DescribeClusterResponse {
  ClusterView view;
  std::int32_t cluster_authorized_operations = operations::omitted;

  void fields(Wire& io) {
    io.constant(std::int32_t{0});                    // throttle_time_ms
    io.constant(Code::none);                         // error_code
    io.constant(std::optional<std::string_view>());  // error_message
    io.field(view.cluster_id);
    io.field(view.leader.node_id);  // controller_id
    write_brokers(io, view, true);
    io.field(cluster_authorized_operations);
  }
};

// A node without a confirmed leader disconnects instead of responding: its list of brokers may be stale.
void describe_cluster(const ContextPtr& context, DescribeClusterRequest request) {
  with_leader(context, [context, request](bool is_confirmed) {
    if (!is_confirmed || context->is_gone()) return context->disconnect();
    DescribeClusterResponse response{view_of(*context)};
    if (request.include_cluster_authorized_operations)
      response.cluster_authorized_operations = operations::on_cluster(context->grant());
    context->respond(std::move(response));
  });
}

struct DescribeLogDirsRequest {
  using Topic = TopicPartitions<std::int32_t>;  // {topic, partitions}
  // Null requests all partitions of all topics.
  std::optional<std::vector<Topic>> topics;

  void fields(Wire& io) { io.field(topics); }

  // The handler iterates over the existing topics, so duplicates in a request do not add to its cost.
  void prepare(std::int16_t) {
    if (!topics) return;
    std::ranges::stable_sort(*topics, {}, &Topic::name);
    for (Topic& topic : *topics) std::ranges::sort(topic.partitions);
  }
  const Topic* find(std::string_view name) const {
    const auto found = std::ranges::lower_bound(*topics, name, {}, &Topic::name);
    return found != topics->end() && found->name == name ? &*found : nullptr;
  }
};

// A node has one data directory. The real path is hidden, because not every token should see it.
struct DescribeLogDirsResult {
  struct Partition {
    std::int32_t partition_index = 0;
    std::int64_t partition_size = 0;
    void fields(Wire& io) {
      io.field(partition_index);
      io.field(partition_size);
      io.constant(std::int64_t{0});  // offset_lag
      io.constant(false);            // is_future_key
    }
  };
  using Topic = TopicPartitions<Partition, std::string>;
  std::vector<Topic> topics;

  void fields(Wire& io) {
    io.constant(Code::none);                 // error_code
    io.constant(std::string_view("/data"));  // log_dir
    io.field(topics);
    if (io.from(4)) io.constant(std::int64_t{-1});  // total_bytes
    if (io.from(4)) io.constant(std::int64_t{-1});  // usable_bytes
  }
};

struct DescribeLogDirsResponse {
  std::vector<DescribeLogDirsResult> results = std::vector<DescribeLogDirsResult>(1);
  void fields(Wire& io) {
    io.constant(std::int32_t{0});             // throttle_time_ms
    if (io.from(3)) io.constant(Code::none);  // error_code
    io.field(results);
  }
};

// All partitions share the segment files, so a partition's size is an estimate.
void describe_log_dirs(const ContextPtr& context, const DescribeLogDirsRequest& request) {
  const state::Topics& topics = context->service().logs()->logs();
  DescribeLogDirsResponse response;
  Cost cost;
  for (const auto& [name, stored_topic] : topics.all()) {
    const auto* requested = request.topics ? request.find(name) : nullptr;
    if ((request.topics && requested == nullptr) || !service::may_use_log(context->grant(), name)) continue;
    DescribeLogDirsResult::Topic topic{name};
    for (const PartitionId id : stored_topic.partitions) {
      const state::Partition& partition = *topics.find(id);
      const auto partition_index = static_cast<std::int32_t>(partition.number);
      if (requested != nullptr && !std::ranges::binary_search(requested->partitions, partition_index))
        continue;
      if (const auto bounds = context->service().logs()->span(id, service::own_work))
        topic.partitions.push_back(
            {partition_index, static_cast<std::int64_t>(partition.estimate_bytes_from(bounds->first))});
    }
    cost += {.records = topic.partitions.size(), .bytes = name.size()};
    response.results.front().topics.push_back(std::move(topic));
  }
  context->respond(std::move(response), cost);
}

struct DescribeAclsRequest {
  void fields(Wire& io) {
    io.constant(std::int8_t{0});                     // resource_type_filter
    io.constant(std::optional<std::string_view>());  // resource_name_filter
    if (io.from(1)) io.constant(std::int8_t{0});     // pattern_type_filter
    io.constant(std::optional<std::string_view>());  // principal_filter
    io.constant(std::optional<std::string_view>());  // host_filter
    io.constant(std::int8_t{0});                     // operation
    io.constant(std::int8_t{0});                     // permission_type
  }
};

// Kafka without an authorizer gives this error, after which MirrorMaker goes on without access lists.
struct DescribeAclsResponse {
  void fields(Wire& io) {
    io.constant(std::int32_t{0});          // throttle_time_ms
    io.constant(Code::security_disabled);  // error_code
    io.constant(std::string_view("there are no access lists: tokens carry their permissions"));
    io.empty_array();  // resources
  }
};

}  // namespace

void add_cluster_apis(ApiTable& apis) {
  apis.add<DescribeClusterRequest>({.api_key = 60, .name = "DescribeCluster", .flexible_from = 0},
                                   describe_cluster);
  apis.add<DescribeLogDirsRequest>(
      {.api_key = 35, .name = "DescribeLogDirs", .max_version = 4, .flexible_from = 2}, describe_log_dirs);
  apis.add<DescribeAclsRequest>(
      {.api_key = 29, .name = "DescribeAcls", .max_version = 3, .flexible_from = 2},
      [](const ContextPtr& context, DescribeAclsRequest) { context->respond(DescribeAclsResponse()); });
}

}  // namespace bellwether::kafka
