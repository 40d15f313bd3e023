// These are the parts of SharePartition that keep the order of each key (docs/internals/job-order.md, OR1 to OR5).
#include <algorithm>

#include "api/kafka/groups/coordinated_group.hpp"
#include "api/kafka/share/share_partition.hpp"

namespace bellwether::kafka {

// ---- keys

// Failed records keep their slots when retention deletes them, but can never be read again.
Offset SharePartition::first_unread() const {
  const std::size_t at = position_of(std::max(order_.known_end(), deleted_end_));
  return at < slots_.size() ? slots_[at].offset : end_;
}

// The key of a removed record matters only while a worker may be running that record.
void SharePartition::learn_key(const Slot& slot, RecordKey key) {
  const bool may_run = slot.owner != LockOwner::none || slot.is_unattended;
  order_.add(slot.offset, key == RecordKey::removed && !may_run ? RecordKey::none : key);
  are_heads_stale_ = true;
}

void SharePartition::learn(const KeyRun& run) {
  const Offset first = first_unread();
  const Offset end = std::min(run.first + run.keys.size(), delivery_limit());
  if (first < run.first || first >= end) return;
  if (end > end_) reach(end - 1);
  for (std::size_t at = position_of(first); at < slots_.size() && slots_[at].offset < end; ++at)
    learn_key(slots_[at], run.keys[slots_[at].offset - run.first]);
}

void SharePartition::learn_removed(Offset first, Offset end) {
  const Offset unread = first_unread();
  if (unread < first) return;
  for (std::size_t at = position_of(unread); at < slots_.size() && slots_[at].offset < end; ++at)
    learn_key(slots_[at], RecordKey::removed);
}

void SharePartition::unblock() {
  if (settings_.orders_by_key && std::exchange(are_heads_stale_, false)) order_.mark_heads(slots_);
}

// A record whose key is unread counts as available, because only a read can show whether it is.
SharePartition::Available SharePartition::available_in_order(Offset end, std::uint32_t wanted) const {
  const auto oldest = std::ranges::find_if(slots_, [this](const Slot& slot) { return has_turn(slot); });
  const Offset unread = first_unread();
  Available found{oldest == slots_.end() ? unread : oldest->offset};
  end = std::min(end, found.first + share_window_max);
  for (auto slot = oldest; slot != slots_.end() && slot->offset < end; ++slot) {
    if (has_turn(*slot) && ++found.count <= wanted)
      found.stretch = static_cast<std::uint32_t>(slot->offset - found.first + 1);
  }
  if (end <= unread || found.count >= wanted) return found;
  // Any of the unread records may be blocked, so the read covers all of them.
  return {found.first, found.count + static_cast<std::uint32_t>(end - unread),
          static_cast<std::uint32_t>(end - found.first), true};
}

// ---- locks

// A lock that only this leader knew would not keep its successor from delivering the record at once (OR3).
void SharePartition::store_lock(Slot& slot) {
  if (!settings_.orders_by_key) return;
  slot.change = Change::unwritten;
  has_changed_ = true;
}

// A worker may have got or renewed its lock just before this leader began, and its response may have been slow (OR4).
void SharePartition::await_former_workers(std::uint64_t waited_ms) {
  const std::uint64_t lock_ms = static_cast<std::uint64_t>(settings_.lock_ms) + GroupEnvironment::step_ms_max;
  if (waited_ms >= lock_ms) return;
  for (Slot& slot : slots_) {
    if (slot.state != State::unfinished || slot.attempts == 0) continue;
    const std::uint32_t delay_ms = std::max(slot.delay_ms, static_cast<std::uint32_t>(lock_ms - waited_ms));
    vacate(slot);
    back_off(slot, delay_ms);
    slot.is_unattended = true;
  }
}

// Each delivery is stored with an attempt, so a receipt for a record without one dates from before a reset. Its renewal
// must not lock a record whose predecessor is unfinished. The slot is null for a record beyond the delivered range.
bool SharePartition::may_lock_again(const Slot* slot) {
  if (!settings_.orders_by_key) return true;
  unblock();
  return slot != nullptr && (slot->attempts > 0 || slot->is_head);
}

void SharePartition::disconnect_all(const std::set<LockOwner>& owners) {
  if (locked_.records == 0) return;
  for (Slot& slot : slots_) {
    if (owners.contains(slot.owner)) slot.is_unattended = true;
  }
}

}  // namespace bellwether::kafka
