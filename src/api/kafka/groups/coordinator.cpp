#include "api/kafka/groups/coordinator.hpp"

#include <algorithm>

#include "api/kafka/limits.hpp"
#include "api/kafka/share/share_group.hpp"
#include "service/waiting_clients.hpp"

namespace bellwether::kafka {
namespace {

// A waiting client tries again after a few seconds.
constexpr std::uint64_t waiting_listed_ms = 15'000;

}  // namespace

command::StoreAssignment Coordinator::Write::command() const {
  const auto& [generation, members, protocol_type, encoded_members] = assignment;
  return {group_id, terms, generation, members, protocol_type, encoded_members};
}

command::CommitOffsets Coordinator::Write::starts_command() const {
  command::CommitOffsets commit{.reader = group_id, .places = {}, .terms = terms};
  for (const StoredStart& start : starts)
    commit.places.push_back({start.partition, start.offset, start.metadata});
  return commit;
}

// ---- loaded groups

// Returns end() if the group is not loaded and has no members in the store.
Coordinator::Groups::iterator Coordinator::find(const state::ConsumerGroups& group_store,
                                                std::string_view group_id) {
  const state::ConsumerGroup* stored = group_store.find(group_id);
  if (const auto loaded = groups_.find(group_id); loaded != groups_.end()) {
    const CoordinatedGroup& group = *loaded->second.group;
    if (group.is_writing() || group.stored_generation() == (stored ? stored->generation() : 0)) return loaded;
    drop(loaded);
  }
  if (stored == nullptr || stored->members() == 0) return groups_.end();
  if (stored->is_share()) {
    const auto loaded = load(group_store, group_id, GroupProtocol::share);
    return refresh(loaded), loaded;
  }
  const auto loaded = load(group_store, group_id,
                           uses_consumer_protocol(stored) ? GroupProtocol::consumer : GroupProtocol::classic);
  for (const std::string& client : service::waiting_clients_of(*stored))
    loaded->second.waiting[client] = environment_.now + waiting_listed_ms;
  refresh(loaded);
  return loaded;
}

Coordinator::Groups::iterator Coordinator::load(const state::ConsumerGroups& group_store,
                                                std::string_view group_id, GroupProtocol protocol) {
  const state::ConsumerGroup* stored = group_store.find(group_id);
  const state::GroupAssignment* metadata = stored != nullptr ? stored->assignment().get() : nullptr;
  const auto loaded = groups_.try_emplace(std::string(group_id)).first;
  if (protocol == GroupProtocol::share) {
    loaded->second.group =
        std::make_unique<ShareGroup>(environment_, loaded->first, metadata, group_store.configs_of(group_id));
  } else if (protocol == GroupProtocol::consumer) {
    loaded->second.group = std::make_unique<ConsumerProtocolGroup>(environment_, loaded->first, metadata);
  } else {
    loaded->second.group = std::make_unique<ClassicGroup>(environment_, metadata);
  }
  return loaded;
}

bool Coordinator::is_of_other_protocol(Groups::iterator loaded, GroupProtocol protocol) {
  return protocol == GroupProtocol::classic ? as<ConsumerProtocolGroup>(loaded) != nullptr
                                            : as<ClassicGroup>(loaded) != nullptr;
}

// Returns end() if there are too many groups, or if the group is in use with the other protocol.
Coordinator::Groups::iterator Coordinator::find_or_create(const state::ConsumerGroups& group_store,
                                                          std::string_view group_id, GroupProtocol protocol) {
  if (const auto loaded = find(group_store, group_id); loaded != groups_.end()) {
    if (as<ShareGroup>(loaded) != nullptr) return groups_.end();
    if (!is_of_other_protocol(loaded, protocol)) return loaded;
    if (loaded->second.group->has_members() || loaded->second.group->is_writing()) return groups_.end();
    drop(loaded);
  }
  return groups_.size() < limits::active_groups_max ? load(group_store, group_id, protocol) : groups_.end();
}

// Must follow every change of a group except a classic heartbeat or a commit. The cost is linear in the members.
void Coordinator::refresh(Groups::iterator loaded) {
  auto& [group, due, bytes, state, waiting] = loaded->second;
  if (group->is_idle()) return drop(loaded);
  if (std::erase_if(waiting, [this](const auto& client) { return client.second <= environment_.now; }) > 0)
    group->rewrite();
  if (group->is_writing()) writers_.push_back(loaded->first);
  const auto* assigned = as<ConsumerProtocolGroup>(loaded);
  if (assigned != nullptr && assigned->needs_assignment()) unassigned_.push_back(loaded->first);
  timers_.erase({due, loaded->first});
  due = group->due();
  for (const auto& [client, until] : waiting) due = std::min(due, until);
  timers_.emplace(due, loaded->first);
  bytes_ -= bytes;
  bytes = group->bytes();
  bytes_ += bytes;
  state = group->state_name();
}

// A heartbeat or a commit only postpones a deadline, unless the store lists its sender as silent.
void Coordinator::refresh_if_heard_again(Groups::iterator loaded) {
  if (as<ClassicGroup>(loaded)->liveness_due() < loaded->second.due) refresh(loaded);
}

void Coordinator::drop(Groups::iterator loaded) {
  loaded->second.group->fail_pending(Code::not_coordinator);
  timers_.erase({loaded->second.due, loaded->first});
  bytes_ -= loaded->second.bytes;
  groups_.erase(loaded);
}

// ---- requests

bool Coordinator::must_wait(const state::ConsumerGroups& group_store, std::string_view group_id,
                            GroupProtocol protocol, const MemberIdentity& member, const std::string& client) {
  const auto loaded = find(group_store, group_id);
  if (!is_of_other_protocol(loaded, protocol) || !loaded->second.group->has_members()) return false;
  CoordinatedGroup& group = *loaded->second.group;
  if (member.group_instance_id) group.remove_predecessor(*member.group_instance_id);
  const bool waits = group.has_members();
  auto& waiting = loaded->second.waiting;
  const bool is_listed = waits && (waiting.size() < service::waiting_clients_max || waiting.contains(client));
  if (is_listed && waiting.insert_or_assign(client, environment_.now + waiting_listed_ms).second)
    group.rewrite();
  refresh(loaded);
  return waits;
}

// Existing members may exceed the limit for new ones, or a full coordinator could complete no rebalance.
void Coordinator::join(const state::ConsumerGroups& group_store, const JoinGroupRequest& request,
                       PendingJoin pending) {
  const bool is_full = !has_space_for_members(request.member.member_id.empty());
  const auto loaded =
      is_full ? groups_.end() : find_or_create(group_store, request.group_id, GroupProtocol::classic);
  if (loaded == groups_.end())
    return environment_.defer(std::move(pending.respond), JoinGroupResponse{Code::coordinator_not_available});
  as<ClassicGroup>(loaded)->join(request, std::move(pending));
  refresh(loaded);
}

void Coordinator::sync(const state::ConsumerGroups& group_store, const SyncGroupRequest& request,
                       PendingSync pending) {
  const auto loaded = find(group_store, request.group_id);
  if (as<ClassicGroup>(loaded) == nullptr)
    return environment_.defer(std::move(pending.respond), SyncGroupResponse{Code::unknown_member_id});
  if (bytes_ >= 2 * limits::active_group_bytes_max && !request.assignments.empty())
    return environment_.defer(std::move(pending.respond), SyncGroupResponse{Code::coordinator_not_available});
  as<ClassicGroup>(loaded)->sync(request, std::move(pending));
  refresh(loaded);
}

Code Coordinator::heartbeat(const state::ConsumerGroups& group_store, const HeartbeatRequest& request) {
  const auto loaded = find(group_store, request.group_id);
  if (as<ClassicGroup>(loaded) == nullptr) return Code::unknown_member_id;
  const Code code = as<ClassicGroup>(loaded)->heartbeat(request.generation_id, request.member);
  refresh_if_heard_again(loaded);
  return code;
}

void Coordinator::heartbeat(const state::ConsumerGroups& group_store, const ConsumerHeartbeatRequest& request,
                            ConsumerProtocolGroup::Respond respond) {
  const bool may_grow =
      request.member_epoch >= 0 && (request.subscribed_topic_names || request.subscribed_topic_regex);
  if (may_grow && !has_space_for_members(request.is_join()))
    return environment_.defer(std::move(respond),
                              ConsumerHeartbeatResponse{Code::coordinator_not_available,
                                                        "the active groups have reached their memory limit"});
  const auto loaded = request.is_join()
                          ? find_or_create(group_store, request.group_id, GroupProtocol::consumer)
                          : find(group_store, request.group_id);
  auto* group = as<ConsumerProtocolGroup>(loaded);
  if (group == nullptr) {
    const Code code = request.is_join() ? Code::coordinator_not_available : Code::unknown_member_id;
    return environment_.defer(std::move(respond), ConsumerHeartbeatResponse{code});
  }
  group->heartbeat(request, std::move(respond));
  refresh(loaded);
}

void Coordinator::leave(const state::ConsumerGroups& group_store, const LeaveGroupRequest& request,
                        std::function<void(LeaveGroupResponse)> respond) {
  auto loaded = find(group_store, request.group_id);
  if (loaded == groups_.end()) loaded = load(group_store, request.group_id, GroupProtocol::classic);
  loaded->second.group->leave(request, std::move(respond));
  refresh(loaded);
}

std::expected<command::GroupFence, Code> Coordinator::admit_commit(const state::ConsumerGroups& group_store,
                                                                   std::string_view group_id,
                                                                   std::int32_t generation_id,
                                                                   const MemberIdentity& member) {
  const auto loaded = find(group_store, group_id);
  if (loaded == groups_.end() || !loaded->second.group->has_members()) {
    if (generation_id >= 0) return std::unexpected(Code::unknown_member_id);
    return command::GroupFence{.epoch = epoch_};
  }
  auto* group = as<ClassicGroup>(loaded);
  if (group == nullptr) return std::unexpected(Code::unknown_member_id);
  const Code code = group->admit_commit(generation_id, member);
  refresh_if_heard_again(loaded);
  if (code != Code::none) return std::unexpected(code);
  return command::GroupFence{group->stored_generation(), epoch_};
}

ConsumerProtocolGroup* Coordinator::find_consumer_group(const state::ConsumerGroups& group_store,
                                                        std::string_view group_id) {
  auto* group = as<ConsumerProtocolGroup>(find(group_store, group_id));
  return group != nullptr && group->has_members() ? group : nullptr;
}

const CoordinatedGroup* Coordinator::find_with_members(const state::ConsumerGroups& group_store,
                                                       std::string_view group_id) {
  const auto loaded = find(group_store, group_id);
  return loaded != groups_.end() && loaded->second.group->has_members() ? loaded->second.group.get()
                                                                        : nullptr;
}

GroupKind Coordinator::kind_of(const state::ConsumerGroups& group_store, std::string_view group_id) {
  if (const state::ConsumerGroup* stored = group_store.find(group_id))
    return stored->is_share() ? GroupKind::share : GroupKind::consumer;
  const auto loaded = find(group_store, group_id);
  if (loaded == groups_.end()) return GroupKind::none;
  return as<ShareGroup>(loaded) != nullptr ? GroupKind::share : GroupKind::consumer;
}

bool Coordinator::with_share_group(const state::ConsumerGroups& group_store, std::string_view group_id,
                                   IfAbsent if_absent, const std::function<void(ShareGroup&)>& use) {
  auto loaded = find(group_store, group_id);
  if (loaded == groups_.end() && if_absent != IfAbsent::fail && groups_.size() < limits::active_groups_max) {
    const state::ConsumerGroup* stored = group_store.find(group_id);
    if (stored == nullptr ? if_absent == IfAbsent::create : stored->is_share())
      loaded = load(group_store, group_id, GroupProtocol::share);
  }
  auto* group = as<ShareGroup>(loaded);
  if (group == nullptr) return false;
  group->follow_configs(group_store.configs_of(group_id));
  use(*group);
  refresh(loaded);
  return true;
}

// ---- time and the store

void Coordinator::advance(std::uint64_t elapsed_ms) {
  environment_.now += std::min(elapsed_ms, GroupEnvironment::step_ms_max);
}

bool Coordinator::load_groups(const state::ConsumerGroups& group_store) {
  // Loading one member costs about as much as looking up a group or copying 1 KiB.
  constexpr std::size_t work_max = 1'000;
  std::size_t work = 0;
  const std::string first = std::exchange(next_to_load_, {});
  return group_store.visit_with_members(first, [&](const state::ConsumerGroup& stored) {
    if (work >= work_max) {
      next_to_load_ = stored.name();
      return false;
    }
    const bool is_loaded = groups_.contains(stored.name());
    work += is_loaded ? 1 : 2 + stored.members() + stored.assignment()->encoded_members.size() / 1024;
    find(group_store, stored.name());
    return true;
  });
}

bool Coordinator::work() {
  if (!environment_.responses.empty()) {
    const auto respond = std::move(environment_.responses.front());
    environment_.responses.pop_front();
    respond();
    return true;
  }
  if (groups_.empty()) return false;
  if (has_resigned_) return drop(groups_.begin()), true;
  if (timers_.begin()->first > environment_.now) return false;
  const auto loaded = groups_.find(timers_.begin()->second);
  loaded->second.group->on_time();
  refresh(loaded);
  return true;
}

std::optional<Coordinator::Write> Coordinator::take_write() {
  while (!writers_.empty() && !has_resigned_) {
    const auto loaded = groups_.find(writers_.front());
    writers_.pop_front();
    if (loaded == groups_.end()) continue;
    auto write = loaded->second.group->take_write();
    if (!write) continue;
    std::vector<std::string> clients;
    for (const auto& [client, until] : loaded->second.waiting) clients.push_back(client);
    if (write->assignment.members > 0)
      service::append_waiting_clients(write->assignment.encoded_members, clients);
    return Write{loaded->first,
                 {write->replaces, epoch_, as<ShareGroup>(loaded) != nullptr},
                 std::move(write->assignment),
                 std::move(write->starts)};
  }
  return std::nullopt;
}

// A group with a write in flight is dropped only after resign(), so the lookup succeeds.
void Coordinator::on_written(std::string_view group_id, bool is_stored) {
  if (has_resigned_) return;
  const auto loaded = groups_.find(group_id);
  if (!is_stored || !loaded->second.group->can_continue_after_write()) return drop(loaded);
  loaded->second.group->on_stored();
  refresh(loaded);
}

void Coordinator::on_no_space(std::string_view group_id) {
  if (has_resigned_) return;
  const auto loaded = groups_.find(group_id);
  loaded->second.group->on_no_space() ? refresh(loaded) : drop(loaded);
}

std::optional<Coordinator::AssignorJob> Coordinator::take_assignor_job() {
  while (!unassigned_.empty() && !has_resigned_) {
    const auto loaded = groups_.find(unassigned_.front());
    unassigned_.pop_front();
    auto* group = as<ConsumerProtocolGroup>(loaded);
    if (auto input = group == nullptr ? nullptr : group->take_assignor_input())
      return AssignorJob{loaded->first, std::move(input)};
  }
  return std::nullopt;
}

void Coordinator::on_assigned(const AssignorJob& job, Targets targets) {
  const auto loaded = groups_.find(job.group_id);
  auto* group = as<ConsumerProtocolGroup>(loaded);
  if (group == nullptr || has_resigned_) return;
  group->on_assigned(job.input, std::move(targets));
  refresh(loaded);
}

}  // namespace bellwether::kafka
