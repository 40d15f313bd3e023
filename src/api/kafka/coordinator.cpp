#include "api/kafka/coordinator.hpp"

#include <algorithm>

#include "api/kafka/group_limits.hpp"

namespace bellwether::kafka {

command::SetAgreement Coordinator::Write::command() const {
  return {group, terms, agreement.generation, agreement.members, agreement.kind, agreement.terms};
}

Coordinator::Coordinator(std::uint32_t epoch, std::function<std::string()> make_id,
                         std::uint64_t initial_rebalance_delay_ms, CountPartitions count_partitions)
    : epoch_(epoch),
      around_{.make_id = std::move(make_id),
              .initial_rebalance_delay_ms = initial_rebalance_delay_ms,
              .count_partitions = std::move(count_partitions)} {}

// ---- the table

// Returns the end if the group has members neither here nor in the store.
Coordinator::Groups::iterator Coordinator::find(const state::Readers& readers, std::string_view name) {
  const state::Reader* reader = readers.find(name);
  if (const auto held = groups_.find(name); held != groups_.end()) {
    const ConsumerGroup& group = held->second.group;
    if (group.is_writing() || group.stored_generation() == (reader ? reader->generation() : 0)) return held;
    drop(held);
  }
  if (reader == nullptr || reader->members() == 0) return groups_.end();
  const auto held = take_up(readers, name);
  settle(held);
  return held;
}

Coordinator::Groups::iterator Coordinator::take_up(const state::Readers& readers, std::string_view name) {
  const state::Reader* reader = readers.find(name);
  return groups_.try_emplace(std::string(name), around_, reader ? reader->agreement().get() : nullptr).first;
}

// To be called after every change of a group but a heartbeat or a commit. It takes time linear in the members.
void Coordinator::settle(Groups::iterator held) {
  auto& [group, due, bytes] = held->second;
  if (group.is_idle()) return drop(held);
  if (group.is_writing()) writers_.push_back(held->first);
  timers_.erase({due, held->first});
  due = group.due();
  timers_.emplace(due, held->first);
  bytes_ -= bytes;
  bytes = group.bytes();
  bytes_ += bytes;
}

// A heartbeat or a commit only puts a deadline off, unless the store has its sender as silent.
void Coordinator::settle_if_heard_again(Groups::iterator held) {
  if (held->second.group.attendance_due() < held->second.due) settle(held);
}

void Coordinator::drop(Groups::iterator held) {
  held->second.group.give_up(Code::not_coordinator);
  timers_.erase({held->second.due, held->first});
  bytes_ -= held->second.bytes;
  groups_.erase(held);
}

template <typename Tell, typename Answer>
void Coordinator::answer(Tell tell, Answer fields) {
  around_.answers.emplace_back([tell = std::move(tell), fields = std::move(fields)] { tell(fields); });
}

// ---- calls

// Members that are there may go on beyond the limit that turns new ones away, or a full coordinator would end all rebalances.
void Coordinator::join(const state::Readers& readers, const JoinGroupRequest& request,
                       Waiting<JoinGroupAnswer> waiting) {
  auto held = find(readers, request.group);
  const bool is_full = bytes_ >= limits::active_group_bytes_max * (request.member.id.empty() ? 1 : 2) ||
                       (held == groups_.end() && groups_.size() >= limits::active_groups_max);
  if (is_full) return answer(std::move(waiting.tell), JoinGroupAnswer{Code::coordinator_not_available});
  if (held == groups_.end()) held = take_up(readers, request.group);
  held->second.group.join(request, std::move(waiting));
  settle(held);
}

void Coordinator::sync(const state::Readers& readers, const SyncGroupRequest& request,
                       Waiting<SyncGroupAnswer> waiting) {
  const auto held = find(readers, request.group);
  if (held == groups_.end()) return answer(std::move(waiting.tell), SyncGroupAnswer{Code::unknown_member_id});
  if (bytes_ >= 2 * limits::active_group_bytes_max && !request.assignments.empty())
    return answer(std::move(waiting.tell), SyncGroupAnswer{Code::coordinator_not_available});
  held->second.group.sync(request, std::move(waiting));
  settle(held);
}

Code Coordinator::heartbeat(const state::Readers& readers, const HeartbeatRequest& request) {
  const auto held = find(readers, request.group);
  if (held == groups_.end()) return Code::unknown_member_id;
  const Code code = held->second.group.heartbeat(request.generation, request.member);
  settle_if_heard_again(held);
  return code;
}

void Coordinator::leave(const state::Readers& readers, const LeaveGroupRequest& request,
                        std::function<void(LeaveGroupAnswer)> tell) {
  auto held = find(readers, request.group);
  if (held == groups_.end()) held = take_up(readers, request.group);
  held->second.group.leave(request, std::move(tell));
  settle(held);
}

tl::expected<command::ReaderTerms, Code> Coordinator::admit_commit(const state::Readers& readers,
                                                                   std::string_view name,
                                                                   std::int32_t generation,
                                                                   const MemberName& member) {
  const auto held = find(readers, name);
  if (held == groups_.end() || !held->second.group.has_members()) {
    if (generation >= 0) return tl::unexpected(Code::unknown_member_id);
    return command::ReaderTerms{.epoch = epoch_};
  }
  ConsumerGroup& group = held->second.group;
  const Code code = group.admit_commit(generation, member);
  settle_if_heard_again(held);
  if (code != Code::none) return tl::unexpected(code);
  return command::ReaderTerms{group.stored_generation(), epoch_};
}

const ConsumerGroup* Coordinator::find_with_members(const state::Readers& readers, std::string_view name) {
  const auto held = find(readers, name);
  return held != groups_.end() && held->second.group.has_members() ? &held->second.group : nullptr;
}

// ---- time and the store

void Coordinator::advance(std::uint64_t elapsed_ms) {
  around_.now += std::min(elapsed_ms, GroupSurroundings::step_ms_max);
}

bool Coordinator::look_for_groups(const state::Readers& readers) {
  // To take up a member costs as much as to look a group up, or to copy a kibibyte.
  constexpr std::size_t work_max = 1'000;
  std::size_t work = 0;
  const std::string first = std::exchange(next_to_look_at_, {});
  return readers.visit_with_members(first, [&](const state::Reader& reader) {
    if (work >= work_max) {
      next_to_look_at_ = reader.name();
      return false;
    }
    work +=
        groups_.contains(reader.name()) ? 1 : 2 + reader.members() + reader.agreement()->terms.size() / 1024;
    find(readers, reader.name());
    return true;
  });
}

bool Coordinator::work() {
  if (!around_.answers.empty()) {
    const auto give = std::move(around_.answers.front());
    around_.answers.pop_front();
    give();
    return true;
  }
  if (groups_.empty()) return false;
  if (has_resigned_) return drop(groups_.begin()), true;
  if (timers_.begin()->first > around_.now) return false;
  const auto held = groups_.find(timers_.begin()->second);
  held->second.group.on_time();
  settle(held);
  return true;
}

std::optional<Coordinator::Write> Coordinator::take_write() {
  while (!writers_.empty() && !has_resigned_) {
    const auto held = groups_.find(writers_.front());
    writers_.pop_front();
    if (held == groups_.end()) continue;
    if (auto write = held->second.group.take_write())
      return Write{held->first, {write->replaces, epoch_}, std::move(write->agreement)};
  }
  return std::nullopt;
}

// Only a resignation drops a group while its agreement is under way.
void Coordinator::on_written(std::string_view name, bool is_stored) {
  if (has_resigned_) return;
  const auto held = groups_.find(name);
  if (!is_stored) return drop(held);
  held->second.group.on_stored();
  settle(held);
}

}  // namespace bellwether::kafka
