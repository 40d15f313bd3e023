// api/kafka/groups/group_apis.hpp: the families of consumer group APIs, and the checks that they share (KA7).
// Errors:  every transient failure is reported as NOT_COORDINATOR, because that is the only code after which
//          every client looks up the coordinator and retries.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "api/kafka/api_table.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/groups/coordinator_runtime.hpp"
#include "api/kafka/shared_messages.hpp"
#include "service/topic_service.hpp"
#include "state/consumer_groups.hpp"
#include "state/topics.hpp"

namespace bellwether::kafka {

class AwaitedOffsets;

using RuntimePtr = std::shared_ptr<CoordinatorRuntime>;

// Adds FindCoordinator, JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
void add_group_apis(ApiTable& apis, const RuntimePtr& runtime);
// These two add ConsumerGroupHeartbeat and ConsumerGroupDescribe.
void add_consumer_heartbeat(ApiTable& apis, const RuntimePtr& runtime);
void add_consumer_describe(ApiTable& apis, const RuntimePtr& runtime);
// Adds OffsetCommit, TxnOffsetCommit, OffsetFetch and OffsetDelete.
void add_offset_apis(ApiTable& apis, const RuntimePtr& runtime,
                     const std::shared_ptr<AwaitedOffsets>& awaited);
// Adds ListGroups, DescribeGroups and DeleteGroups.
void add_group_admin_apis(ApiTable& apis, const RuntimePtr& runtime);

// Returns Code::none if the client may use this group id at this node. That is sufficient for a request that
// names its topics, or whose member id proves that the sender has joined.
Code check_group_request(const RequestContext& context, std::string_view group_id,
                         const Coordinator* coordinator);
// Checks any other request, which also needs may_use_group().
Code check_group_access(RequestContext& context, std::string_view group_id, const Coordinator* coordinator,
                        const state::ConsumerGroups& group_store);
// Checks a request that only describes the group, which needs may_see_group().
Code check_group_description(RequestContext& context, std::string_view group_id,
                             const Coordinator* coordinator, const state::ConsumerGroups& group_store);
// Checks a request to join or leave. The group's offsets in topics that no member reads do not count (LG8).
Code check_membership(RequestContext& context, std::string_view group_id, const Coordinator* coordinator,
                      const state::ConsumerGroups& group_store);
// Returns true if the grant may read every topic with an offset of the group, which may be null (LG8). Any
// thread may call this.
bool may_use_group(const service::GrantPtr& grant, const state::ConsumerGroup* stored,
                   const state::Topics& topics);
// Does the same for `monitor`.
bool may_see_group(const service::GrantPtr& grant, const state::ConsumerGroup* stored,
                   const state::Topics& topics);
bool may_read_topic(const service::GrantPtr& grant, std::string_view name);
// Works like may_read_topic(), and notes the reason for the audit line.
bool admits_topic(const RequestContext& context, std::string_view name);
bool may_monitor_topic(const service::GrantPtr& grant, std::string_view name);
// Returns the response that refuses a heartbeat with these topics, or one without an error.
ConsumerHeartbeatResponse check_subscription(const std::vector<std::string_view>& names,
                                             const service::GrantPtr& grant);

// Returns why the client cannot join the group with this protocol yet (GC8), or an empty text.
std::string why_join_waits(const RequestContext& context, std::string_view group_id, GroupProtocol protocol,
                           const MemberIdentity& member, Coordinator& coordinator,
                           const state::ConsumerGroups& group_store);
// Logs the reason, and calls `respond` after a second, since clients would retry without a pause.
void hold_join(const ContextPtr& context, std::string_view group_id, const std::string& why,
               std::function<void()> respond);
// A group that is listed twice gets one result. Otherwise a short request could ask for gigabytes.
void remove_duplicates(std::vector<std::string_view>& group_ids);
// Translates the failure of a store command into Kafka's error code.
Code group_code_of(const ErrorAnswer& error);

template <typename Request>
LastStaticJoin::Sender sender_of(const Request& request) {
  return {request.group_id, request.member.group_instance_id, request.member.member_id};
}

// Returns nullopt if the request identifies the topic by its name.
template <typename Topic>
std::optional<Uuid> requested_id_of(const Topic& requested) {
  if constexpr (requires { requested.topic_id; }) return requested.topic_id;
  return std::nullopt;
}

// Returns null if there is no such topic.
template <typename Topic>
const state::Topic* find_requested_topic(const state::Topics& topics, const Topic& requested) {
  const std::optional<Uuid> id = requested_id_of(requested);
  return id ? find_topic(topics, *id) : topics.find(requested.name);
}

// A partition is reported as unknown only after a majority has confirmed this node's topic table (KA11).
// `done` receives Code::none, or the error if the confirmation has failed.
template <typename Topic>
void confirm_partitions(const ContextPtr& context, const std::vector<Topic>& topics,
                        std::function<void(Code)> done) {
  service::TopicService& service = *context->service().logs();
  const auto is_known = [&](const Topic& requested) {
    const state::Topic* topic = find_requested_topic(service.logs(), requested);
    return std::ranges::all_of(requested.partitions, [&](const auto& partition) {
      return find_partition(topic, partition.partition_index).has_value();
    });
  };
  if (std::ranges::all_of(topics, is_known)) return done(Code::none);
  service.confirm([done = std::move(done), step = StepName::current()](const auto& response) {
    step.begin();
    done(response.has_value() ? Code::none : Code::not_coordinator);
  });
}

// Sends the result of `encode_response(topics)`. If a worker runs it, it gets a copy of the topic table (CA1).
template <typename Encode>
void respond_from_topics(const ContextPtr& context, const state::Topics& topics, const Cost& cost,
                         Encode encode_response) {
  service::WorkService& workers = context->service().workers();
  if (workers.takes_at_once(cost)) return context->send(encode_response(topics));
  // The worker also frees the table and the request. With 10,000 partitions that is as slow as copying them.
  auto work = [encode_response = std::move(encode_response), copy = topics]() mutable {
    const state::Topics own = std::move(copy);
    return Encode(std::move(encode_response))(own);
  };
  workers.put_aside(
      std::move(work), [context](Encoded response) { context->send(std::move(response)); },
      context->requester());
}

}  // namespace bellwether::kafka
