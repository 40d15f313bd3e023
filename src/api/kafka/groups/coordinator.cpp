#include "api/kafka/groups/coordinator.hpp"

#include <algorithm>

#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

command::SetAgreement Coordinator::Write::command() const {
  return {group_id, terms, agreement.generation, agreement.members, agreement.kind, agreement.terms};
}

Coordinator::Coordinator(std::uint32_t epoch, std::function<std::string()> make_id,
                         std::uint64_t initial_rebalance_delay_ms, CountPartitions count_partitions)
    : epoch_(epoch),
      environment_{.make_id = std::move(make_id),
                   .initial_rebalance_delay_ms = initial_rebalance_delay_ms,
                   .count_partitions = std::move(count_partitions)} {}

// ---- loaded groups

// Returns end() if the group is not loaded and has no members in the store.
Coordinator::Groups::iterator Coordinator::find(const state::Readers& group_store,
                                                std::string_view group_id) {
  const state::Reader* stored = group_store.find(group_id);
  if (const auto loaded = groups_.find(group_id); loaded != groups_.end()) {
    const ClassicGroup& group = loaded->second.group;
    if (group.is_writing() || group.stored_generation() == (stored ? stored->generation() : 0)) return loaded;
    drop(loaded);
  }
  if (stored == nullptr || stored->members() == 0) return groups_.end();
  const auto loaded = load(group_store, group_id);
  refresh(loaded);
  return loaded;
}

Coordinator::Groups::iterator Coordinator::load(const state::Readers& group_store,
                                                std::string_view group_id) {
  const state::Reader* stored = group_store.find(group_id);
  const state::Agreement* metadata = stored ? stored->agreement().get() : nullptr;
  return groups_.try_emplace(std::string(group_id), environment_, metadata).first;
}

// Must follow every change of a group except a heartbeat or a commit. The cost is linear in the members.
void Coordinator::refresh(Groups::iterator loaded) {
  auto& [group, due, bytes] = loaded->second;
  if (group.is_idle()) return drop(loaded);
  if (group.is_writing()) writers_.push_back(loaded->first);
  timers_.erase({due, loaded->first});
  due = group.due();
  timers_.emplace(due, loaded->first);
  bytes_ -= bytes;
  bytes = group.bytes();
  bytes_ += bytes;
}

// A heartbeat or a commit only postpones a deadline, unless the store lists its sender as silent.
void Coordinator::refresh_if_heard_again(Groups::iterator loaded) {
  if (loaded->second.group.liveness_due() < loaded->second.due) refresh(loaded);
}

void Coordinator::drop(Groups::iterator loaded) {
  loaded->second.group.fail_pending(Code::not_coordinator);
  timers_.erase({loaded->second.due, loaded->first});
  bytes_ -= loaded->second.bytes;
  groups_.erase(loaded);
}

// ---- requests

// Existing members may exceed the limit for new ones, or a full coordinator could complete no rebalance.
void Coordinator::join(const state::Readers& group_store, const JoinGroupRequest& request,
                       PendingJoin pending) {
  auto loaded = find(group_store, request.group_id);
  const bool is_full =
      bytes_ >= limits::active_group_bytes_max * (request.member.member_id.empty() ? 1 : 2) ||
      (loaded == groups_.end() && groups_.size() >= limits::active_groups_max);
  if (is_full)
    return environment_.defer(std::move(pending.respond), JoinGroupResponse{Code::coordinator_not_available});
  if (loaded == groups_.end()) loaded = load(group_store, request.group_id);
  loaded->second.group.join(request, std::move(pending));
  refresh(loaded);
}

void Coordinator::sync(const state::Readers& group_store, const SyncGroupRequest& request,
                       PendingSync pending) {
  const auto loaded = find(group_store, request.group_id);
  if (loaded == groups_.end())
    return environment_.defer(std::move(pending.respond), SyncGroupResponse{Code::unknown_member_id});
  if (bytes_ >= 2 * limits::active_group_bytes_max && !request.assignments.empty())
    return environment_.defer(std::move(pending.respond), SyncGroupResponse{Code::coordinator_not_available});
  loaded->second.group.sync(request, std::move(pending));
  refresh(loaded);
}

Code Coordinator::heartbeat(const state::Readers& group_store, const HeartbeatRequest& request) {
  const auto loaded = find(group_store, request.group_id);
  if (loaded == groups_.end()) return Code::unknown_member_id;
  const Code code = loaded->second.group.heartbeat(request.generation_id, request.member);
  refresh_if_heard_again(loaded);
  return code;
}

void Coordinator::leave(const state::Readers& group_store, const LeaveGroupRequest& request,
                        std::function<void(LeaveGroupResponse)> respond) {
  auto loaded = find(group_store, request.group_id);
  if (loaded == groups_.end()) loaded = load(group_store, request.group_id);
  loaded->second.group.leave(request, std::move(respond));
  refresh(loaded);
}

tl::expected<command::ReaderTerms, Code> Coordinator::admit_commit(const state::Readers& group_store,
                                                                   std::string_view group_id,
                                                                   std::int32_t generation_id,
                                                                   const MemberIdentity& member) {
  const auto loaded = find(group_store, group_id);
  if (loaded == groups_.end() || !loaded->second.group.has_members()) {
    if (generation_id >= 0) return tl::unexpected(Code::unknown_member_id);
    return command::ReaderTerms{.epoch = epoch_};
  }
  ClassicGroup& group = loaded->second.group;
  const Code code = group.admit_commit(generation_id, member);
  refresh_if_heard_again(loaded);
  if (code != Code::none) return tl::unexpected(code);
  return command::ReaderTerms{group.stored_generation(), epoch_};
}

const ClassicGroup* Coordinator::find_with_members(const state::Readers& group_store,
                                                   std::string_view group_id) {
  const auto loaded = find(group_store, group_id);
  return loaded != groups_.end() && loaded->second.group.has_members() ? &loaded->second.group : nullptr;
}

// ---- time and the store

void Coordinator::advance(std::uint64_t elapsed_ms) {
  environment_.now += std::min(elapsed_ms, GroupEnvironment::step_ms_max);
}

bool Coordinator::load_groups(const state::Readers& group_store) {
  // Loading one member costs about as much as looking up a group or copying 1 KiB.
  constexpr std::size_t work_max = 1'000;
  std::size_t work = 0;
  const std::string first = std::exchange(next_to_load_, {});
  return group_store.visit_with_members(first, [&](const state::Reader& stored) {
    if (work >= work_max) {
      next_to_load_ = stored.name();
      return false;
    }
    work +=
        groups_.contains(stored.name()) ? 1 : 2 + stored.members() + stored.agreement()->terms.size() / 1024;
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
  loaded->second.group.on_time();
  refresh(loaded);
  return true;
}

std::optional<Coordinator::Write> Coordinator::take_write() {
  while (!writers_.empty() && !has_resigned_) {
    const auto loaded = groups_.find(writers_.front());
    writers_.pop_front();
    if (loaded == groups_.end()) continue;
    if (auto write = loaded->second.group.take_write())
      return Write{loaded->first, {write->replaces, epoch_}, std::move(write->agreement)};
  }
  return std::nullopt;
}

// A group with a write in flight is dropped only after resign(), so the lookup succeeds.
void Coordinator::on_written(std::string_view group_id, bool is_stored) {
  if (has_resigned_) return;
  const auto loaded = groups_.find(group_id);
  if (!is_stored) return drop(loaded);
  loaded->second.group.on_stored();
  refresh(loaded);
}

}  // namespace bellwether::kafka
