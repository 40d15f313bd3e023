// Handles ConsumerGroupDescribe, which shows groups of the consumer protocol as they are stored.
#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/groups/describe_messages.hpp"
#include "api/kafka/groups/group_apis.hpp"

namespace bellwether::kafka {
namespace {

struct DescribedConsumer {
  MemberRecordPtr member;
  const TopicTable* topics = nullptr;

  void fields(Wire& io) const {
    constexpr std::int8_t consumer_member_type = 1;
    io.constant(member->member_id);
    io.constant(member->instance_id);
    io.constant(member->rack_id.empty() ? std::nullopt : std::optional(member->rack_id));
    io.constant(member->has_left ? ConsumerHeartbeatRequest::static_leave_epoch : member->epoch);
    io.constant(member->client_id);
    io.constant(member->client_host);
    io.constant(*member->names);
    io.constant(member->regex);
    io.constant(DescribedAssignment(topics->by_topic(member->assigned_ids())));
    io.constant(DescribedAssignment(topics->by_topic(member->target)));
    if (io.from(1)) io.constant(consumer_member_type);
  }
};

using DescribedConsumerGroup = DescribedGroup<DescribedConsumer>;

struct GroupDescriber {
  GroupDescribeRequest request;
  // The error applies to all groups.
  Code error = Code::none;
  state::ConsumerGroups group_store;
  TopicTablePtr topics;
  service::GrantPtr grant;
  Version version;
  std::size_t listed_bytes = 0;

  Encoded operator()(const state::Topics& all_topics) {
    ResultsResponse<DescribedConsumerGroup> response;
    for (const std::string_view group_id : request.group_ids)
      response.results.push_back(describe(group_id, all_topics));
    return encode(response, version);
  }

  DescribedConsumerGroup describe(std::string_view group_id, const state::Topics& all_topics) {
    if (error != Code::none) return {group_id, error};
    if (!command::is_group_name(group_id)) return {group_id, Code::invalid_group_id};
    const state::ConsumerGroup* stored = group_store.find(group_id);
    if (!may_see_group(grant, stored, all_topics)) return {group_id, Code::group_authorization_failed};
    // After this error, clients try DescribeGroups.
    if (!uses_consumer_protocol(stored))
      return {group_id, Code::group_id_not_found, "there is no such group of the consumer protocol"};
    if (listed_bytes > limits::described_bytes_max) return {group_id, Code::coordinator_not_available};
    const GroupRecord group = decode_group_record(stored->assignment()->encoded_members);
    DescribedConsumerGroup described{.group_id = group_id,
                                     .group_state = group.members.empty() ? "Empty" : "Stable",
                                     .group_epoch = group.epoch,
                                     .assignor_name = assignor_of(group.members)};
    for (const MemberRecordPtr& member : group.members) {
      if (!may_see(*member))
        return {group_id, Code::topic_authorization_failed,
                "the group reads a topic that the token may not read"};
      if (!member->is_reconciled(group.epoch)) described.group_state = "Reconciling";
      for (const std::string& name : *member->names) listed_bytes += name.size();
      described.members.push_back({member, topics.get()});
    }
    if (request.include_authorized_operations)
      described.authorized_operations = operations::on_group(grant, group_id);
    return described;
  }

  bool may_see(const MemberRecord& member) const {
    const auto may_monitor = [this](PartitionId id) {
      const auto* partition = topics->find(id);
      return partition == nullptr || may_monitor_topic(grant, partition->topic->name);
    };
    return !grant || (std::ranges::all_of(*member.names, std::bind_front(&may_monitor_topic, grant)) &&
                      std::ranges::all_of(member.target, may_monitor) &&
                      std::ranges::all_of(member.assigned, may_monitor, &OwnedPartition::id));
  }
};

void describe_consumer_groups(const RuntimePtr& runtime, const ContextPtr& context,
                              GroupDescribeRequest request) {
  runtime->run([runtime, context, request = std::move(request)](const Coordinator* coordinator,
                                                                const auto& group_store) mutable {
    Code error = coordinator == nullptr ? Code::not_coordinator : Code::none;
    if (service::refuse(context->grant(), access::Right::monitor)) error = Code::group_authorization_failed;
    // The size is not known before the groups are decoded, so this is always work for a worker.
    respond_from_topics(context, context->service().logs()->logs(), {.bytes = limits::described_bytes_max},
                        GroupDescriber{std::move(request), error, group_store, runtime->topics(),
                                       context->grant(), context->version()});
  });
}

}  // namespace

void add_consumer_describe(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<GroupDescribeRequest>(
      {.api_key = 69, .name = "ConsumerGroupDescribe", .max_version = 1, .flexible_from = 0},
      std::bind_front(&describe_consumer_groups, runtime));
}

}  // namespace bellwether::kafka
