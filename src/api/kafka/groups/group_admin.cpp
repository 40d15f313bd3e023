// Handles ListGroups, DescribeGroups and DeleteGroups. They also cover groups that read by HTTP (LG9).
// Source:  the definitions of these APIs in Apache Kafka.
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/authorized_operations.hpp"
#include "api/kafka/groups/group_apis.hpp"
#include "api/kafka/shared_messages.hpp"
#include "base/ascii.hpp"
#include "service/audit.hpp"
#include "service/http_workers.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

std::string_view protocol_type_of(const state::ConsumerGroup& stored) {
  return stored.assignment() ? std::string_view(stored.assignment()->protocol_type) : std::string_view();
}

// ---- ListGroups

std::string_view group_type_name(bool is_classic) { return is_classic ? "classic" : "consumer"; }

struct ListGroupsRequest {
  // An empty filter matches all groups.
  std::vector<std::string_view> states_filter;
  std::vector<std::string_view> types_filter;

  void fields(Wire& io) {
    if (io.from(4)) io.field(states_filter);
    if (io.from(5)) io.field(types_filter);
  }
  static bool passes(const std::vector<std::string_view>& filter, std::string_view value) {
    const auto is_equal = [&](std::string_view wanted) { return ascii::equals_ignoring_case(wanted, value); };
    return filter.empty() || std::ranges::any_of(filter, is_equal);
  }
};

struct ListedGroup {
  std::string group_id;
  std::string protocol_type;
  std::string_view group_state;
  std::string_view group_type;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(protocol_type);
    if (io.from(4)) io.field(group_state);
    if (io.from(5)) io.field(group_type);
  }
};

struct ListGroupsResponse {
  Code error_code = Code::none;
  std::vector<ListedGroup> groups = {};

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(groups);
  }
};

// `rebalancing` lists, sorted by id, the groups whose state the store does not reflect.
ListGroupsResponse listed_groups(const ListGroupsRequest& request,
                                 const std::vector<ListedGroup>& rebalancing,
                                 const state::ConsumerGroups& group_store, const state::Topics& topics,
                                 const service::GrantPtr& grant) {
  // The filters may be long, so each state and type is compared only once.
  std::map<std::string_view, bool> verdicts;
  const auto passes = [&verdicts](const auto& filter, std::string_view value) {
    if (!verdicts.contains(value)) verdicts[value] = ListGroupsRequest::passes(filter, value);
    return verdicts[value];
  };
  ListGroupsResponse response{.groups = rebalancing};
  group_store.visit([&](const state::ConsumerGroup& stored) {
    if (std::ranges::binary_search(rebalancing, stored.name(), {}, &ListedGroup::group_id)) return;
    response.groups.push_back(
        {stored.name(), std::string(protocol_type_of(stored)), stored.members() > 0 ? "Stable" : "Empty",
         stored.is_share() ? "share" : group_type_name(!uses_consumer_protocol(&stored))});
  });
  std::erase_if(response.groups, [&](const ListedGroup& group) {
    return !passes(request.states_filter, group.group_state) ||
           !passes(request.types_filter, group.group_type) ||
           !may_see_group(grant, group_store.find(group.group_id), topics);
  });
  return response;
}

// Admin clients ask every broker and merge the lists, so only the coordinator returns groups.
void list_groups(const RuntimePtr& runtime, const ContextPtr& context, ListGroupsRequest request) {
  runtime->run([context, request = std::move(request)](Coordinator* coordinator,
                                                       const auto& group_store) mutable {
    service::TopicService& topics = *context->service().logs();
    if (coordinator == nullptr) {
      const auto leadership = topics.leadership();
      const bool is_healthy = leadership.leader != nobody && !leadership.is_here();
      return context->respond(ListGroupsResponse{is_healthy ? Code::none : Code::coordinator_not_available});
    }
    if (service::refuse(context->grant(), access::Right::monitor))
      return context->respond(ListGroupsResponse());
    std::vector<ListedGroup> rebalancing;
    coordinator->visit([&](const std::string& id, const CoordinatedGroup& group, std::string_view state) {
      if (state == "Empty" || state == "Stable" || !group.has_members()) return;
      const bool is_classic = dynamic_cast<const ClassicGroup*>(&group) != nullptr;
      rebalancing.push_back({id, group.protocol_type(), state, group_type_name(is_classic)});
    });
    const Cost cost{.records = group_store.size() + rebalancing.size() + request.states_filter.size() +
                               request.types_filter.size() +
                               (context->grant() ? group_store.offset_count() : 0)};
    auto list = [request = std::move(request), rebalancing = std::move(rebalancing), group_store,
                 grant = context->grant(), version = context->version()](const state::Topics& table) {
      ListGroupsResponse response = listed_groups(request, rebalancing, group_store, table, grant);
      return encode(response, version);
    };
    respond_from_topics(context, topics.logs(), cost, std::move(list));
  });
}

// ---- DescribeGroups

struct DescribeGroupsRequest {
  std::vector<std::string_view> groups;
  bool include_authorized_operations = false;

  void fields(Wire& io) {
    io.field(groups);
    if (io.from(3)) io.field(include_authorized_operations);
  }
  void prepare(std::int16_t) { remove_duplicates(groups); }
};

struct DescribeGroupsResponse {
  struct Member : MemberMetadata {
    void fields(Wire& io) {
      io.field(member_id);
      if (io.from(4)) io.field(group_instance_id);
      io.field(client_id);
      io.field(client_host);
      io.field(subscription);  // member_metadata
      io.field(assignment);    // member_assignment
    }
  };
  struct Group {
    Code error_code = Code::none;
    std::string_view group_id;
    std::string_view group_state = {};
    std::string protocol_type = {};
    std::string protocol_data = {};
    std::vector<Member> members = {};
    std::int32_t authorized_operations = operations::omitted;

    void fields(Wire& io) {
      io.field(error_code);
      io.field(group_id);
      io.field(group_state);
      io.field(protocol_type);
      io.field(protocol_data);
      io.field(members);
      if (io.from(3)) io.field(authorized_operations);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(groups);
  }
};

// Only a stable group has a valid protocol, subscriptions and assignments.
DescribeGroupsResponse::Group described_group(std::string_view group_id, Coordinator& coordinator,
                                              const state::ConsumerGroups& group_store) {
  const auto* group = dynamic_cast<const ClassicGroup*>(coordinator.find_with_members(group_store, group_id));
  if (group == nullptr) {
    const state::ConsumerGroup* stored = group_store.find(group_id);
    if (stored == nullptr || stored->is_share() || uses_consumer_protocol(stored))
      return {.group_id = group_id, .group_state = "Dead"};
    std::string protocol_type(protocol_type_of(*stored));
    return {.group_id = group_id, .group_state = "Empty", .protocol_type = std::move(protocol_type)};
  }
  GroupMetadata metadata = group->metadata();
  DescribeGroupsResponse::Group described{
      .group_id = group_id, .group_state = group->state_name(), .protocol_type = group->protocol_type()};
  const bool is_stable = group->state() == ClassicGroup::State::stable;
  if (is_stable) described.protocol_data = std::move(metadata.protocol_name);
  for (MemberMetadata& member : metadata.members) {
    if (!is_stable) member.subscription = member.assignment = {};
    described.members.push_back({std::move(member)});
  }
  return described;
}

// Describes one group per task of the CoordinatorRuntime.
struct DescribeGroupsJob {
  ContextPtr context;
  std::vector<std::string_view> group_ids;
  bool includes_operations = false;
  DescribeGroupsResponse response = {};
  Cost cost = {};
};

void describe_next(const RuntimePtr& runtime, const std::shared_ptr<DescribeGroupsJob>& job,
                   Coordinator* coordinator, const state::ConsumerGroups& group_store) {
  auto& [context, group_ids, includes_operations, response, cost] = *job;
  if (context->is_gone()) return;
  if (response.groups.size() < group_ids.size()) {
    const std::string_view group_id = group_ids[response.groups.size()];
    const Code code = check_group_description(*context, group_id, coordinator, group_store);
    response.groups.push_back(code == Code::none ? described_group(group_id, *coordinator, group_store)
                                                 : DescribeGroupsResponse::Group{code, group_id});
    if (code == Code::none && includes_operations)
      response.groups.back().authorized_operations = operations::on_group(context->grant(), group_id);
    cost += {.records = 1, .bytes = group_id.size()};
    for (const auto& member : response.groups.back().members)
      cost += {.records = 1, .bytes = member.subscription.size() + member.assignment.size()};
  }
  if (response.groups.size() < group_ids.size())
    return runtime->post(std::bind_front(&describe_next, runtime, job));
  // The worker also frees the descriptions.
  auto encoding = [all = std::move(response), version = context->version()]() mutable {
    DescribeGroupsResponse taken = std::move(all);
    return encode(taken, version);
  };
  context->respond_from_worker(cost, std::move(encoding));
}

void describe_groups(const RuntimePtr& runtime, const ContextPtr& context, DescribeGroupsRequest request) {
  const auto job = std::make_shared<DescribeGroupsJob>(DescribeGroupsJob{context, std::move(request.groups)});
  job->includes_operations = request.include_authorized_operations;
  job->response.groups.reserve(job->group_ids.size());
  runtime->run(std::bind_front(&describe_next, runtime, job));
}

// ---- DeleteGroups

struct DeleteGroupsRequest {
  std::vector<std::string_view> groups_names;
  void fields(Wire& io) { io.field(groups_names); }
  void prepare(std::int16_t) { remove_duplicates(groups_names); }
};

struct DeletableGroupResult {
  std::string_view group_id;
  Code error_code = Code::none;
  void fields(Wire& io) {
    io.field(group_id);
    io.field(error_code);
  }
};
using DeleteGroupsResponse = ResultsResponse<DeletableGroupResult>;

// A request has at most this many deletions in flight. They complete together, and each starts the next one.
constexpr std::size_t deletions_in_flight_max = 32;

struct DeleteGroupsJob {
  ContextPtr context;
  DeleteGroupsResponse response = {};
  std::size_t started = 0;
  std::size_t finished = 0;
};

Code code_of_deletion(const std::expected<Outcome, ErrorAnswer>& outcome) {
  if (!outcome) return group_code_of(outcome.error());
  if (outcome->failures.empty()) return Code::none;
  return outcome->failures.front().why == FailedOperation::Why::group_absent ? Code::group_id_not_found
                                                                             : Code::non_empty_group;
}

void delete_next(const RuntimePtr& runtime, const std::shared_ptr<DeleteGroupsJob>& job,
                 Coordinator* coordinator, const state::ConsumerGroups& group_store) {
  if (job->started == job->response.results.size() || job->context->is_gone()) return;
  const std::size_t at = job->started++;
  const auto finish = [runtime, job, at](Code code) {
    auto& [context, response, started, finished] = *job;
    response.results[at].error_code = code;
    if (++finished == response.results.size())
      return context->respond(response, {.records = finished, .bytes = context->request_bytes()});
    if (started < response.results.size()) runtime->post(std::bind_front(&delete_next, runtime, job));
  };
  RequestContext& context = *job->context;
  const std::string_view group_id = job->response.results[at].group_id;
  if (const Code code = check_group_access(context, group_id, coordinator, group_store); code != Code::none)
    return finish(code);
  if (coordinator->find_with_members(group_store, group_id) != nullptr) return finish(Code::non_empty_group);
  const auto remove = [finish, job, group_id](const service::Reply<Done>& idle) {
    if (!idle)
      return finish(idle.error().code == ErrorCode::id_in_use ? Code::non_empty_group
                                                              : group_code_of(idle.error()));
    const command::DeleteGroup removal{group_id};
    job->context->service().store()->run(
        removal, job->context->grant(), [finish, job, removal](const auto& outcome) {
          job->context->audit(service::audit_of(service::describe(removal), outcome));
          finish(code_of_deletion(outcome));
        });
  };
  const state::ConsumerGroup* stored = group_store.find(group_id);
  if (stored == nullptr || !stored->is_share()) return remove(Done{});
  service::await_no_http_workers(context.service(), group_id, remove);
}

void delete_groups(const RuntimePtr& runtime, const ContextPtr& context, const DeleteGroupsRequest& request) {
  if (request.groups_names.empty()) return context->respond(DeleteGroupsResponse());
  const auto job = std::make_shared<DeleteGroupsJob>(DeleteGroupsJob{context});
  for (const std::string_view group_id : request.groups_names) job->response.results.push_back({group_id});
  for (std::size_t i = 0; i < std::min(deletions_in_flight_max, request.groups_names.size()); ++i)
    runtime->post(std::bind_front(&delete_next, runtime, job));
}

}  // namespace

void add_group_admin_apis(ApiTable& apis, const RuntimePtr& runtime) {
  apis.add<DescribeGroupsRequest>(
      {.api_key = 15, .name = "DescribeGroups", .max_version = 5, .flexible_from = 5},
      std::bind_front(&describe_groups, runtime));
  apis.add<ListGroupsRequest>({.api_key = 16, .name = "ListGroups", .max_version = 5, .flexible_from = 3},
                              std::bind_front(&list_groups, runtime));
  apis.add<DeleteGroupsRequest>({.api_key = 42, .name = "DeleteGroups", .max_version = 2, .flexible_from = 2},
                                std::bind_front(&delete_groups, runtime));
}

}  // namespace bellwether::kafka
