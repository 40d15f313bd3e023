// The calls by which tools list, describe and remove groups. Every reader is a group here, also one that reads by HTTP (LG9).
// Source: the definitions of ListGroups, DescribeGroups and DeleteGroups in Apache Kafka.
#include <algorithm>
#include <cctype>
#include <functional>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/group_calls.hpp"
#include "api/kafka/operations.hpp"
#include "service/log_service.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

using GroupState = ConsumerGroup::State;

std::string_view state_name(GroupState state) {
  switch (state) {
    case GroupState::joining:
      return "PreparingRebalance";
    case GroupState::assigning:
    case GroupState::storing:
      return "CompletingRebalance";
    case GroupState::stable:
      return "Stable";
    case GroupState::empty:
      break;
  }
  return "Empty";
}

std::string_view kind_of(const state::Reader& reader) {
  return reader.agreement() ? std::string_view(reader.agreement()->kind) : std::string_view();
}

// ---- ListGroups

// Only the classic group protocol is spoken, so every group has this type.
constexpr std::string_view classic_group_type = "classic";

struct ListGroupsRequest {
  // An empty filter lets all groups pass.
  std::vector<std::string_view> states;
  std::vector<std::string_view> types;

  void fields(Wire& io) {
    if (io.from(4)) io.field(states);
    if (io.from(5)) io.field(types);
  }
  bool wants(GroupState state) const {
    return passes(states, state_name(state)) && passes(types, classic_group_type);
  }
  static bool passes(const std::vector<std::string_view>& filter, std::string_view name) {
    const auto lower = [](char letter) { return std::tolower(static_cast<unsigned char>(letter)); };
    return filter.empty() || std::ranges::any_of(filter, [&](std::string_view wanted) {
             return std::ranges::equal(wanted, name, {}, lower, lower);
           });
  }
};

struct ListedGroup {
  std::string name;
  std::string kind;
  GroupState state = GroupState::empty;

  void fields(Wire& io) {
    io.field(name);
    io.field(kind);
    if (io.from(4)) io.constant(state_name(state));
    if (io.from(5)) io.constant(classic_group_type);
  }
};

struct ListGroupsAnswer {
  Code code = Code::none;
  std::vector<ListedGroup> groups = {};

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
    io.field(code);
    io.field(groups);
  }
};

// `rebalancing` are the groups of which the store does not tell the state, in the order of their names.
ListGroupsAnswer listed_groups(const ListGroupsRequest& request, const std::vector<ListedGroup>& rebalancing,
                               const state::Readers& readers, const state::Logs& logs,
                               const service::GrantPtr& grant) {
  std::set<GroupState> wanted;
  for (const GroupState state : {GroupState::empty, GroupState::joining, GroupState::assigning,
                                 GroupState::storing, GroupState::stable}) {
    if (request.wants(state)) wanted.insert(state);
  }
  ListGroupsAnswer answer{.groups = rebalancing};
  readers.visit([&](const state::Reader& reader) {
    if (std::ranges::binary_search(rebalancing, reader.name(), {}, &ListedGroup::name)) return;
    answer.groups.push_back({reader.name(), std::string(kind_of(reader)),
                             reader.members() > 0 ? GroupState::stable : GroupState::empty});
  });
  std::erase_if(answer.groups, [&](const ListedGroup& group) {
    return !wanted.contains(group.state) || !may_use_reader(grant, readers.find(group.name), logs);
  });
  return answer;
}

// Tools ask every member and join the lists, so only the coordinator names groups.
void list_groups(const CoordinationPtr& coordination, const CallPtr& call, ListGroupsRequest request) {
  coordination->with([call, request = std::move(request)](Coordinator* coordinator,
                                                          const auto& readers) mutable {
    service::LogService& logs = *call->service().logs();
    if (coordinator == nullptr) {
      const auto leadership = logs.leadership();
      const bool is_in_order = leadership.leader != nobody && (!leadership.is_here() || !logs.is_prepared());
      return call->answer(ListGroupsAnswer{is_in_order ? Code::none : Code::coordinator_not_available});
    }
    if (service::refuse(call->grant(), access::Right::read)) return call->answer(ListGroupsAnswer());
    std::vector<ListedGroup> rebalancing;
    coordinator->visit([&](const std::string& name, const ConsumerGroup& group) {
      if (group.has_members() && group.state() != GroupState::stable)
        rebalancing.push_back({name, group.kind(), group.state()});
    });
    const Cost cost{.records = readers.size() + rebalancing.size() + request.states.size() +
                               request.types.size() + (call->grant() ? readers.place_count() : 0)};
    answer_from_logs(call, logs.logs(), cost,
                     [request = std::move(request), rebalancing = std::move(rebalancing), readers,
                      grant = call->grant(), version = call->version()](const state::Logs& table) {
                       ListGroupsAnswer answer = listed_groups(request, rebalancing, readers, table, grant);
                       return encode(answer, version);
                     });
  });
}

// ---- the calls that name groups

struct NamedGroupsRequest {
  std::vector<std::string_view> groups;

  // A group that is named twice is answered once, or a short request could ask for gigabytes.
  void prepare(std::int16_t /*version*/) {
    std::set<std::string_view> seen;
    std::erase_if(groups, [&](std::string_view name) { return !seen.insert(name).second; });
  }
};

struct DescribeGroupsRequest : NamedGroupsRequest {
  bool include_authorized_operations = false;

  void fields(Wire& io) {
    io.field(groups);
    if (io.from(3)) io.field(include_authorized_operations);
  }
};

struct DescribeGroupsAnswer {
  struct Member : AgreedMember {
    void fields(Wire& io) {
      io.field(id);
      if (io.from(4)) io.field(instance);
      io.field(client_id);
      io.field(client_host);
      io.field(subscription);
      io.field(assignment);
    }
  };
  struct Group {
    Code code = Code::none;
    std::string_view name;
    std::string_view state = {};
    std::string kind = {};
    std::string protocol = {};
    std::vector<Member> members = {};
    std::int32_t authorized_operations = operations::not_told;

    void fields(Wire& io) {
      io.field(code);
      io.field(name);
      io.field(state);
      io.field(kind);
      io.field(protocol);
      io.field(members);
      if (io.from(3)) io.field(authorized_operations);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle time
    io.field(groups);
  }
};

// Only a stable group has a protocol, and subscriptions and assignments that hold.
DescribeGroupsAnswer::Group described_group(std::string_view name, Coordinator& coordinator,
                                            const state::Readers& readers) {
  const ConsumerGroup* group = coordinator.find_with_members(readers, name);
  if (group == nullptr) {
    const state::Reader* reader = readers.find(name);
    if (reader == nullptr) return {.name = name, .state = "Dead"};
    return {.name = name, .state = state_name(GroupState::empty), .kind = std::string(kind_of(*reader))};
  }
  AgreedTerms terms = group->terms();
  DescribeGroupsAnswer::Group described{
      .name = name, .state = state_name(group->state()), .kind = group->kind()};
  const bool is_stable = group->state() == GroupState::stable;
  if (is_stable) described.protocol = std::move(terms.protocol);
  for (AgreedMember& member : terms.members) {
    if (!is_stable) member.subscription = member.assignment = {};
    described.members.push_back({std::move(member)});
  }
  return described;
}

// Describes one group after the other, in the turns of the coordination.
struct Describing {
  CallPtr call;
  std::vector<std::string_view> names;
  std::int32_t allowed = operations::not_told;
  DescribeGroupsAnswer answer = {};
  Cost cost = {};
};

void describe_next(const CoordinationPtr& coordination, const std::shared_ptr<Describing>& job,
                   Coordinator* coordinator, const state::Readers& readers) {
  auto& [call, names, allowed, answer, cost] = *job;
  if (call->is_gone()) return;
  if (answer.groups.size() < names.size()) {
    const std::string_view name = names[answer.groups.size()];
    const Code code = refuse_whole_group(*call, name, coordinator, readers);
    answer.groups.push_back(code == Code::none ? described_group(name, *coordinator, readers)
                                               : DescribeGroupsAnswer::Group{code, name});
    if (code == Code::none) answer.groups.back().authorized_operations = allowed;
    cost += {.records = 1, .bytes = name.size()};
    for (const auto& member : answer.groups.back().members)
      cost += {.records = 1, .bytes = member.subscription.size() + member.assignment.size()};
  }
  if (answer.groups.size() < names.size())
    return coordination->later(std::bind_front(&describe_next, coordination, job));
  // The worker frees the descriptions, too.
  auto encoding = [all = std::move(answer), version = call->version()]() mutable {
    DescribeGroupsAnswer taken = std::move(all);
    return encode(taken, version);
  };
  call->service().workers().run(
      cost, std::move(encoding), [job](Encoded encoded) { job->call->send(std::move(encoded)); },
      call->requester());
}

void describe_groups(const CoordinationPtr& coordination, const CallPtr& call,
                     DescribeGroupsRequest request) {
  const auto job = std::make_shared<Describing>(Describing{call, std::move(request.groups)});
  if (request.include_authorized_operations) job->allowed = operations::on_group;
  job->answer.groups.reserve(job->names.size());
  coordination->with(std::bind_front(&describe_next, coordination, job));
}

struct DeleteGroupsRequest : NamedGroupsRequest {
  void fields(Wire& io) { io.field(groups); }
};

struct DeleteGroupsAnswer {
  struct Group {
    std::string_view name;
    Code code = Code::none;

    void fields(Wire& io) {
      io.field(name);
      io.field(code);
    }
  };
  std::vector<Group> groups;

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle time
    io.field(groups);
  }
};

// So many removals of a request are under way at once. Their outcomes come together, and each begins the next one.
constexpr std::size_t removals_at_once = 32;

struct Removing {
  CallPtr call;
  DeleteGroupsAnswer answer = {};
  std::size_t begun = 0;
  std::size_t ended = 0;
};

Code code_of_removal(const tl::expected<Outcome, ErrorAnswer>& outcome) {
  if (!outcome) return group_code_of(outcome.error());
  if (outcome->failures.empty()) return Code::none;
  return outcome->failures.front().why == FailedOperation::Why::reader_absent ? Code::group_id_not_found
                                                                              : Code::non_empty_group;
}

void remove_next(const CoordinationPtr& coordination, const std::shared_ptr<Removing>& job,
                 Coordinator* coordinator, const state::Readers& readers) {
  if (job->begun == job->answer.groups.size() || job->call->is_gone()) return;
  const std::size_t at = job->begun++;
  const auto end = [coordination, job, at](Code code) {
    auto& [call, answer, begun, ended] = *job;
    answer.groups[at].code = code;
    if (++ended == answer.groups.size())
      return call->answer(answer, {.records = ended, .bytes = call->request_bytes()});
    if (begun < answer.groups.size()) coordination->later(std::bind_front(&remove_next, coordination, job));
  };
  const Call& call = *job->call;
  const std::string_view name = job->answer.groups[at].name;
  if (const Code code = refuse_whole_group(call, name, coordinator, readers); code != Code::none)
    return end(code);
  if (coordinator->find_with_members(readers, name) != nullptr) return end(Code::non_empty_group);
  call.service().store()->run(command::RemoveReader{name}, call.grant(),
                              [end](const auto& outcome) { end(code_of_removal(outcome)); });
}

void delete_groups(const CoordinationPtr& coordination, const CallPtr& call,
                   const DeleteGroupsRequest& request) {
  if (request.groups.empty()) return call->answer(DeleteGroupsAnswer());
  const auto job = std::make_shared<Removing>(Removing{call});
  for (const std::string_view name : request.groups) job->answer.groups.push_back({name});
  for (std::size_t i = 0; i < std::min(removals_at_once, request.groups.size()); ++i)
    coordination->later(std::bind_front(&remove_next, coordination, job));
}

}  // namespace

void add_group_tool_calls(Calls& calls, const CoordinationPtr& coordination) {
  calls.add<DescribeGroupsRequest>({.key = 15, .name = "DescribeGroups", .last = 5, .flexible_from = 5},
                                   std::bind_front(&describe_groups, coordination));
  calls.add<ListGroupsRequest>({.key = 16, .name = "ListGroups", .last = 5, .flexible_from = 3},
                               std::bind_front(&list_groups, coordination));
  calls.add<DeleteGroupsRequest>({.key = 42, .name = "DeleteGroups", .last = 2, .flexible_from = 2},
                                 std::bind_front(&delete_groups, coordination));
}

}  // namespace bellwether::kafka
