#include "api/kafka/groups/group_apis.hpp"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/limits.hpp"
#include "api/kafka/share/share_record.hpp"
#include "api/kafka/transaction_apis.hpp"
#include "base/printable.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::string_view no_leader_text = "this member knows no leader at the moment";

struct FindCoordinatorRequest {
  // Only Kafka's brokers use the remaining key type, for the state of share groups.
  static constexpr std::int8_t group_key_type = 0;
  static constexpr std::int8_t transaction_key_type = 1;

  std::int8_t key_type = group_key_type;
  std::vector<std::string_view> coordinator_keys;

  bool is_for_transactions() const { return key_type == transaction_key_type; }
  void fields(Wire& io) {
    if (io.upto(3)) io.field(coordinator_keys.emplace_back());  // key
    if (io.from(1)) io.field(key_type);
    if (io.from(4)) io.field(coordinator_keys);
  }
};

// The leader coordinates all groups and transactions, so all permitted keys of a request share one result.
struct FoundCoordinator {
  Code error_code = Code::none;
  std::optional<std::string> error_message = {};
  Broker broker = {};
};

struct FindCoordinatorResponse {
  struct Entry {
    std::string_view key;
    const FindCoordinatorResponse* response = nullptr;

    void fields(Wire& io) {
      FoundCoordinator result = response->result_for(key);
      io.field(key);
      io.field(result.broker.node_id);
      io.field(result.broker.host);
      io.field(result.broker.port);
      io.field(result.error_code);
      io.field(result.error_message);
    }
  };
  std::shared_ptr<const FindCoordinatorRequest> request;
  service::GrantPtr grant;
  FoundCoordinator found;

  FoundCoordinator result_for(std::string_view key) const {
    const auto why = request->is_for_transactions() ? why_id_is_refused(grant, key) : std::nullopt;
    return why ? FoundCoordinator{Code::transactional_id_authorization_failed, why} : found;
  }

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    if (io.from(4)) {
      std::vector<Entry> coordinators;
      for (const std::string_view key : request->coordinator_keys) coordinators.push_back({key, this});
      return io.field(coordinators);
    }
    found = result_for(request->coordinator_keys.front());
    io.field(found.error_code);
    if (io.from(1)) io.field(found.error_message);
    io.field(found.broker.node_id);
    io.field(found.broker.host);
    io.field(found.broker.port);
  }
};

FoundCoordinator leader_unless(const RequestContext& context, const ErrorAnswer* error) {
  if (error != nullptr) return {Code::coordinator_not_available, error->message};
  const Broker leader = view_of(context).leader;
  if (leader.node_id == no_broker) return {Code::coordinator_not_available, std::string(no_leader_text)};
  return {.broker = leader};
}

// A group's coordinator needs the level of topics first. InitProducerId raises the level of transactions.
void find_coordinator(const ContextPtr& context, FindCoordinatorRequest decoded) {
  const auto request = std::make_shared<const FindCoordinatorRequest>(std::move(decoded));
  auto respond = [context, request, step = StepName::current()](FoundCoordinator found) {
    step.begin();
    context->respond(FindCoordinatorResponse{request, context->grant(), std::move(found)},
                     {.records = request->coordinator_keys.size(), .bytes = context->request_bytes()});
  };
  if (request->key_type == FindCoordinatorRequest::group_key_type) {
    if (const auto refusal = service::refuse(context->grant(), access::Right::monitor))
      return respond({Code::group_authorization_failed, refusal->message});
  } else if (!request->is_for_transactions()) {
    return respond({Code::invalid_request, "Bellwether coordinates only consumer groups and transactions"});
  }
  with_leader(context, [context, request, respond = std::move(respond)](bool is_confirmed) {
    if (!is_confirmed) return respond({Code::coordinator_not_available, std::string(no_leader_text)});
    if (request->is_for_transactions()) return respond(leader_unless(*context, nullptr));
    context->service().logs()->prepare([context, respond](const auto& response) {
      respond(leader_unless(*context, response ? nullptr : &response.error()));
    });
  });
}

// A restored cluster notes on the connection that the member is unknown, until a join has succeeded (GC4).
template <typename Response, typename Request>
PendingResponse<Response> pending_response(const ContextPtr& context, const Request& request,
                                           const Coordinator& coordinator,
                                           std::function<void(Response)> respond = {}) {
  auto note_and_respond = [context, sender = sender_of(request),
                           is_restored = coordinator.is_of_restored_cluster(),
                           respond = std::move(respond)](Response response) {
    FencedGroups& fenced = context->client().fenced_groups;
    LastStaticJoin& last_join = context->client().last_static_join;
    if (is_restored) fenced.on_response(sender.group_id, sender.member_id, response.error_code);
    if constexpr (std::is_same_v<Response, JoinGroupResponse>) {
      if (response.error_code == Code::none) fenced.release(sender.group_id);
      last_join.on_response(sender, response.error_code, response.member_id);
    } else {
      response.error_code = last_join.error_for(sender, response.error_code);
    }
    respond ? respond(std::move(response)) : context->respond(std::move(response));
  };
  return {std::move(note_and_respond), [context] { return context->is_gone(); }};
}

// Returns the name of a topic of these partitions that the client may not read.
std::optional<std::string> unreadable_among(const RequestContext& context,
                                            const std::vector<PartitionId>& partitions) {
  const state::Topics& topics = context.service().logs()->logs();
  for (const PartitionId id : partitions) {
    const state::Partition* partition = topics.find(id);
    if (partition != nullptr && !may_read_topic(context.grant(), topics.find(partition->topic_id)->name))
      return topics.find(partition->topic_id)->name;
  }
  return std::nullopt;
}

std::optional<std::string> unreadable_among(const RequestContext& context, const GroupRecord& group) {
  for (const MemberRecordPtr& member : group.members) {
    if (auto topic = unreadable_among(context, member->assigned_ids())) return topic;
  }
  return std::nullopt;
}

template <typename Member>
std::optional<std::string> unreadable_among(const RequestContext& context, const std::vector<Member>& members,
                                            Bytes Member::*subscription) {
  for (const Member& member : members) {
    const auto topics = subscribed_topics(member.*subscription);
    if (!topics) return "(of a malformed subscription)";
    for (const std::string_view topic : *topics) {
      if (!may_read_topic(context.grant(), topic)) return std::string(topic);
    }
  }
  return std::nullopt;
}

// The client must not learn the topic, so only the log has the reason.
Code refuse_group(RequestContext& context, std::string_view group_id, std::string_view topic,
                  const std::string& cause) {
  context.note_denial("the token may not read every topic of the group " + printable(group_id));
  context.warn("is refused in the group " + printable(group_id) + ", because the token of " +
               context.grant()->name() + " may not read the topic " +
               printable(topic.substr(0, limits::identifier_bytes_max)) + ", " + cause);
  return Code::group_authorization_failed;
}

Code refuse_for_offsets(RequestContext& context, std::string_view group_id,
                        const state::ConsumerGroup* stored) {
  return refuse_group(
      context, group_id, unreadable_among(context, service::partitions_read_by(stored)).value_or(""),
      "in which the group has offsets; bellwetherctl group GROUP --topic TOPIC --remove deletes old ones");
}

Code check_coordinator(std::string_view group_id, const Coordinator* coordinator) {
  if (!command::is_group_name(group_id)) return Code::invalid_group_id;
  return coordinator == nullptr ? Code::not_coordinator : Code::none;
}

bool covers_offsets(const service::GrantPtr& grant, access::Right right, const state::ConsumerGroup* stored,
                    const state::Topics& topics) {
  const auto topic_of = [&topics](PartitionId id) -> std::optional<std::string_view> {
    const state::Partition* partition = topics.find(id);
    if (partition == nullptr) return std::nullopt;
    return topics.find(partition->topic_id)->name;
  };
  return !grant || !service::refuse_partitions(grant, right, service::partitions_read_by(stored), topic_of);
}

// The group's leader sees all subscriptions and assigns their partitions. A consumer of another topic may have
// joined after the leader was checked.
void respond_unless_foreign(const ContextPtr& context, std::string_view group_id,
                            JoinGroupResponse response) {
  if (const auto topic = unreadable_among(*context, response.members, &JoinGroupResponse::Member::metadata))
    response = {refuse_group(*context, group_id, *topic, "to which a member subscribes")};
  // With the leader's member id, a client could read and write the assignments.
  if (response.leader != response.member_id && !response.leader.empty()) response.leader = "hidden";
  context->respond(std::move(response));
}

void join_group(const RuntimePtr& runtime, const ContextPtr& context, JoinGroupRequest request) {
  request.version = context->version().number;
  request.client_id = context->client_id();
  request.client_host = context->client().host;
  runtime->run([context, request = std::move(request)](Coordinator* coordinator, const auto& group_store) {
    const Code code = check_membership(*context, request.group_id, coordinator, group_store);
    if (code != Code::none) return context->respond(JoinGroupResponse{code});
    if (coordinator->kind_of(group_store, request.group_id) == GroupKind::share) {
      context->warn("cannot join " + printable(request.group_id) +
                    " as a consumer, because it is a share group");
      return context->respond(JoinGroupResponse{Code::inconsistent_group_protocol});
    }
    const std::string why = why_join_waits(*context, request.group_id, GroupProtocol::classic, request.member,
                                           *coordinator, group_store);
    if (!why.empty())
      return hold_join(context, request.group_id, why,
                       [context] { context->respond(JoinGroupResponse{Code::coordinator_not_available}); });
    if (may_use_group(context->grant(), group_store.find(request.group_id),
                      context->service().logs()->logs()))
      return coordinator->join(group_store, request,
                               pending_response<JoinGroupResponse>(context, request, *coordinator));
    if (const auto topic =
            unreadable_among(*context, request.protocols, &JoinGroupRequest::Protocol::metadata))
      return context->respond(
          JoinGroupResponse{refuse_group(*context, request.group_id, *topic, "to which it subscribes")});
    coordinator->join(group_store, request,
                      pending_response<JoinGroupResponse>(
                          context, request, *coordinator,
                          std::bind_front(&respond_unless_foreign, context, request.group_id)));
  });
}

void sync_group(const RuntimePtr& runtime, const ContextPtr& context, SyncGroupRequest request) {
  runtime->run([context, request = std::move(request)](Coordinator* coordinator, const auto& group_store) {
    const Code code = check_group_request(*context, request.group_id, coordinator);
    if (code != Code::none) return context->respond(SyncGroupResponse{code});
    coordinator->sync(group_store, request,
                      pending_response<SyncGroupResponse>(context, request, *coordinator));
  });
}

void heartbeat(const RuntimePtr& runtime, const ContextPtr& context, HeartbeatRequest request) {
  runtime->run([context, request](Coordinator* coordinator, const auto& group_store) {
    const Code code = check_group_request(*context, request.group_id, coordinator);
    if (code != Code::none) return context->respond(HeartbeatResponse{code});
    const Code result = coordinator->heartbeat(group_store, request);
    if (coordinator->is_of_restored_cluster())
      context->client().fenced_groups.on_response(request.group_id, request.member.member_id, result);
    context->respond(
        HeartbeatResponse{context->client().last_static_join.error_for(sender_of(request), result)});
  });
}

void leave_group(const RuntimePtr& runtime, const ContextPtr& context, LeaveGroupRequest request) {
  runtime->run([context, request = std::move(request)](Coordinator* coordinator, const auto& group_store) {
    // A request can remove other members, whose subscriptions are not stored before their first rebalance ends.
    const state::ConsumerGroup* stored = group_store.find(request.group_id);
    const auto check = stored != nullptr && stored->members() > 0 ? check_membership : check_group_access;
    Code code = check(*context, request.group_id, coordinator, group_store);
    if (request.members.size() > limits::group_members_max) code = Code::invalid_request;
    if (code != Code::none) return context->respond(LeaveGroupResponse{code});
    context->client().fenced_groups.release(request.group_id);
    coordinator->leave(group_store, request, [context](LeaveGroupResponse response) {
      context->respond(std::move(response), {.records = 1, .bytes = context->request_bytes()});
    });
  });
}

}  // namespace

Code check_group_request(const RequestContext& context, std::string_view group_id,
                         const Coordinator* coordinator) {
  return context.refuses(service::OfGroup{group_id}) ? Code::group_authorization_failed
                                                     : check_coordinator(group_id, coordinator);
}

Code check_group_description(RequestContext& context, std::string_view group_id,
                             const Coordinator* coordinator, const state::ConsumerGroups& group_store) {
  if (context.refuses(access::Right::monitor)) return Code::group_authorization_failed;
  if (const Code code = check_coordinator(group_id, coordinator); code != Code::none) return code;
  const state::ConsumerGroup* stored = group_store.find(group_id);
  if (may_see_group(context.grant(), stored, context.service().logs()->logs())) return Code::none;
  return refuse_for_offsets(context, group_id, stored);
}

Code check_group_access(RequestContext& context, std::string_view group_id, const Coordinator* coordinator,
                        const state::ConsumerGroups& group_store) {
  if (const Code code = check_group_request(context, group_id, coordinator); code != Code::none) return code;
  const state::ConsumerGroup* stored = group_store.find(group_id);
  if (may_use_group(context.grant(), stored, context.service().logs()->logs())) return Code::none;
  return refuse_for_offsets(context, group_id, stored);
}

Code check_membership(RequestContext& context, std::string_view group_id, const Coordinator* coordinator,
                      const state::ConsumerGroups& group_store) {
  if (const Code code = check_group_request(context, group_id, coordinator); code != Code::none) return code;
  const state::ConsumerGroup* stored = group_store.find(group_id);
  if (stored == nullptr || stored->members() == 0 ||
      may_use_group(context.grant(), stored, context.service().logs()->logs()))
    return Code::none;
  if (stored->is_share()) {
    for (const std::string& name : decode_share_record(stored->assignment().get()).names_in_use()) {
      if (!may_read_topic(context.grant(), name))
        return refuse_group(context, group_id, name, "which the group's members read");
    }
    return Code::none;
  }
  // Only the members of another protocol type can decode their subscriptions.
  const std::string& members = stored->assignment()->encoded_members;
  if (!uses_consumer_protocol(stored) && stored->assignment()->protocol_type != "consumer")
    return check_group_access(context, group_id, coordinator, group_store);
  const auto topic =
      uses_consumer_protocol(stored)
          ? unreadable_among(context, decode_group_record(members))
          : unreadable_among(context, decode_group_metadata(members).value_or(GroupMetadata()).members,
                             &MemberMetadata::subscription);
  return topic ? refuse_group(context, group_id, *topic, "which the group's members read") : Code::none;
}

bool may_use_group(const service::GrantPtr& grant, const state::ConsumerGroup* stored,
                   const state::Topics& topics) {
  return covers_offsets(grant, access::Right::view, stored, topics);
}

bool may_see_group(const service::GrantPtr& grant, const state::ConsumerGroup* stored,
                   const state::Topics& topics) {
  return covers_offsets(grant, access::Right::monitor, stored, topics);
}

void remove_duplicates(std::vector<std::string_view>& group_ids) {
  std::set<std::string_view> seen;
  std::erase_if(group_ids, [&](std::string_view group_id) { return !seen.insert(group_id).second; });
}

bool may_read_topic(const service::GrantPtr& grant, std::string_view name) {
  return !grant || (!name.empty() && grant->covers(access::Right::view, name));
}

bool admits_topic(const RequestContext& context, std::string_view name) {
  return !context.grant() || (!name.empty() && !context.refuses(service::OfTopic{access::Right::view, name}));
}

bool may_monitor_topic(const service::GrantPtr& grant, std::string_view name) {
  return !grant || (!name.empty() && grant->covers(access::Right::monitor, name));
}

std::string why_join_waits(const RequestContext& context, std::string_view group_id, GroupProtocol protocol,
                           const MemberIdentity& member, Coordinator& coordinator,
                           const state::ConsumerGroups& group_store) {
  constexpr std::size_t shown_bytes_max = 100;
  const std::string client =
      printable(context.client_id().substr(0, shown_bytes_max)) + " at " + context.client().host;
  if (!coordinator.must_wait(group_store, group_id, protocol, member, client)) return {};
  return std::string("the members with group.protocol=") +
         (protocol == GroupProtocol::classic ? "consumer" : "classic") + " have to leave first";
}

void hold_join(const ContextPtr& context, std::string_view group_id, const std::string& why,
               std::function<void()> respond) {
  context->warn("waits to join the group " + printable(group_id) + ": " + why);
  const auto timer = std::make_shared<asio::steady_timer>(context->executor(), std::chrono::seconds(1));
  timer->async_wait([timer, respond = std::move(respond)](const std::error_code&) { respond(); });
  context->on_interrupt([weak = std::weak_ptr(timer), held = context.get()] {
    if (const auto running = weak.lock(); running && held->is_gone()) running->cancel();
  });
}

Code group_code_of(const ErrorAnswer& error) {
  return error.code == ErrorCode::refused ? Code::group_authorization_failed : Code::not_coordinator;
}

void add_group_apis(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<FindCoordinatorRequest>(
      {.api_key = 10, .name = "FindCoordinator", .max_version = 4, .flexible_from = 3}, find_coordinator);
  apis.add<JoinGroupRequest>({.api_key = 11, .name = "JoinGroup", .max_version = 9, .flexible_from = 6},
                             std::bind_front(&join_group, runtime));
  apis.add<HeartbeatRequest>({.api_key = 12, .name = "Heartbeat", .max_version = 4, .flexible_from = 4},
                             std::bind_front(&heartbeat, runtime));
  apis.add<LeaveGroupRequest>({.api_key = 13, .name = "LeaveGroup", .max_version = 5, .flexible_from = 4},
                              std::bind_front(&leave_group, runtime));
  apis.add<SyncGroupRequest>({.api_key = 14, .name = "SyncGroup", .max_version = 5, .flexible_from = 4},
                             std::bind_front(&sync_group, runtime));
}

}  // namespace bellwether::kafka
