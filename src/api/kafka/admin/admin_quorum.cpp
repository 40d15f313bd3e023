// Handles DescribeQuorum. The replicated log stands for Kafka's metadata log, and its indexes for offsets.
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/handlers.hpp"
#include "api/kafka/shared_messages.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::string_view metadata_topic = "__cluster_metadata";

struct DescribeQuorumRequest {
  struct Partition {
    std::int32_t partition_index = 0;
    void fields(Wire& io) { io.field(partition_index); }
  };
  std::vector<TopicPartitions<Partition>> topics;

  void fields(Wire& io) { io.field(topics); }
  bool names_the_quorum() const {
    return topics.size() == 1 && topics[0].name == metadata_topic && topics[0].partitions.size() == 1 &&
           topics[0].partitions[0].partition_index == 0;
  }
};

struct QuorumReplica {
  std::int32_t replica_id = no_broker;
  std::int64_t log_end_offset = -1;
  std::int64_t last_fetch_timestamp = -1;
  std::int64_t last_caught_up_timestamp = -1;

  void fields(Wire& io) {
    io.field(replica_id);
    io.field(log_end_offset);
    if (io.from(1)) io.field(last_fetch_timestamp);
    if (io.from(1)) io.field(last_caught_up_timestamp);
  }
};

struct QuorumPartition {
  std::int32_t leader_id = no_broker;
  std::int32_t leader_epoch = -1;
  std::int64_t high_watermark = -1;
  std::vector<QuorumReplica> current_voters = {};
  std::vector<QuorumReplica> observers = {};

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // partition_index
    io.constant(Code::none);       // error_code
    io.field(leader_id);
    io.field(leader_epoch);
    io.field(high_watermark);
    io.field(current_voters);
    io.field(observers);
  }
};

struct DescribeQuorumResponse {
  Code error_code = Code::none;
  std::vector<TopicPartitions<QuorumPartition>> topics = {};

  void fields(Wire& io) {
    io.field(error_code);
    io.field(topics);
  }
};

// Only the leader knows each member's lag. A follower knows who is in sync, and shows those members without lag.
QuorumPartition quorum_of(service::Service& service) {
  const service::TopicService& topics = *service.logs();
  const StatusAnswer status = std::get<StatusAnswer>(service.status());
  QuorumPartition quorum{static_cast<std::int32_t>(number(topics.leadership().leader)),
                         topics.leadership().epoch, static_cast<std::int64_t>(status.decided)};
  for (const MemberStatus& member : status.members) {
    const bool is_in_sync = member.leads || (member.reachable && topics.state_of(member.id).is_in_sync);
    QuorumReplica& replica =
        (member.vote || member.leads ? quorum.current_voters : quorum.observers).emplace_back();
    replica.replica_id = static_cast<std::int32_t>(number(member.id));
    if (is_in_sync || member.lag)
      replica.log_end_offset =
          static_cast<std::int64_t>(status.decided - std::min(status.decided, member.lag.value_or(0)));
    replica.last_fetch_timestamp = static_cast<std::int64_t>(topics.now_ms() - member.unreachable_ms);
    if (is_in_sync) replica.last_caught_up_timestamp = replica.last_fetch_timestamp;
  }
  return quorum;
}

void describe_quorum(const ContextPtr& context, const DescribeQuorumRequest& request) {
  if (!request.names_the_quorum())
    return context->respond(DescribeQuorumResponse{Code::unknown_topic_or_partition});
  with_leader(context, [context](bool is_confirmed) {
    if (!is_confirmed || context->is_gone()) return context->disconnect();
    context->respond(DescribeQuorumResponse{.topics = {{metadata_topic, {quorum_of(context->service())}}}});
  });
}

}  // namespace

// Version 2 adds only directories and listeners of controllers, which do not exist here.
void add_describe_quorum(ApiTable& apis) {
  apis.add<DescribeQuorumRequest>(
      {.api_key = 55, .name = "DescribeQuorum", .max_version = 1, .flexible_from = 0}, describe_quorum);
}

}  // namespace bellwether::kafka
