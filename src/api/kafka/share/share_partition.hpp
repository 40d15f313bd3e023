// api/kafka/share/share_partition.hpp: the records of one partition in one share group, as a state machine without I/O.
// docs/internals/share-groups.md has its rules. share_order.cpp has the parts that only ordered groups use.
//
//                  delivery               Accept, Gap
//   available ──────────────────▶ locked ─────────────▶ done
//       ▲                          │  │                   ▲
//   back-off ◀── Release, expiry, ─┘  └────▶ failed ──────┘
//                end of the session  Reject, or the   dead letter
//                                    last attempt ends
//
// Cost:    linear in the records that are not done. Nothing depends on the distance between offsets, which may be huge.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/share/key_order.hpp"
#include "api/kafka/share/lock_ledger.hpp"
#include "api/kafka/share/share_messages.hpp"
#include "protocol/group_configs.hpp"
#include "state/group_progress.hpp"
#include "state/share_window.hpp"

namespace bellwether::kafka {

struct RecordLock {
  LockOwner owner = LockOwner::none;
  std::uint64_t deadline = 0;
  // A new lock counts its age from this time.
  std::uint64_t since = 0;
};

// A delivery collects the records of one response, from any number of partitions.
struct Delivery {
  RecordLock lock;
  std::uint32_t records_max = 0;
  // The delivery goes on beyond `records_max` to the end of its last batch.
  bool completes_batch = true;
  std::uint32_t records = 0;
  // The delivery has stopped at a last attempt, which its worker gets only after finishing its other records.
  bool needs_idle_worker = false;

  bool is_full() const { return records >= records_max; }
};

struct FailedRecord : state::ShareRecord {
  Offset offset = 0;
  // ShareQueue adds the reason that a worker has given (QU19).
  std::string reason = {};
};

enum class ReceiptRefusal : std::uint8_t { locked_by_another, finished, renewal_is_off, not_delivered };

class SharePartition {
 public:
  struct Available {
    Offset first = 0;
    std::uint32_t count = 0;
    // A read of this many offsets from `first` on covers the wanted records.
    std::uint32_t stretch = 0;
    // The records whose keys are known are fewer than wanted, so the read has to bring further keys (OR1).
    bool needs_keys = false;
  };
  // The record is locked, or backs off.
  struct Pending {
    Offset offset = 0;
    bool is_locked = false;
    std::uint8_t attempts = 0;
    std::uint64_t age_ms = 0;
  };

  // The settings may change. They and the ledger must outlive every call. The stored records have waited at least
  // `waited_ms` for their retries.
  SharePartition(const ShareSettings& settings, LockLedger& ledger, Offset start, std::string_view metadata,
                 std::uint64_t waited_ms = 0);

  // Decides which repeated last attempts the next delivery passes over, if the partition ends at `end` (QU23).
  void plan_repeats(Offset end);
  // Returns what one read can deliver if the partition ends at `end`. A read spans at most share_window_max offsets.
  Available available(Offset end, std::uint32_t wanted = share_window_max) const;
  // Returns the offset from which on the window allows no delivery at present (QU17).
  Offset delivery_limit() const;
  // Locks the available records of the batch [first, next) that suit the delivery, and appends them to `acquired` (QU7).
  void lock(Offset first, Offset next, Delivery& delivery, std::vector<AcquiredRecords>& acquired);
  // A read has shown that the offsets [first, end) have no record (QU8).
  void skip(Offset first, Offset end);
  // The partition begins at `first` now. `count_records` says how many records a range of offsets had.
  void lose_before(Offset first, const std::function<std::uint64_t(Offset, Offset)>& count_records);

  // In an ordered group, the records from this offset on cannot be delivered until their keys are read (OR1).
  Offset first_unread() const;
  // Takes the keys from first_unread() on, and gives each of their records a slot, as far as the window allows.
  void learn(const KeyRun& run);
  // Unblocks the records whose predecessors are done. Until this call they are not available.
  void unblock();
  // The connections of these workers have closed, but their locks last (OR5).
  void disconnect_all(const std::set<LockOwner>& owners);

  // Applies all of the well-formed batches or none (QU10). A renewed lock gets the deadline of `lock`.
  Code acknowledge(std::span<const AcknowledgementBatch> batches, const RecordLock& lock);
  // Applies an HTTP worker's verdict on a record that exists. Its lock may have been lost in a failover (QU15).
  // A delay replaces the back-off that a release begins.
  std::optional<ReceiptRefusal> settle(Offset offset, AcknowledgeType type, const RecordLock& lock,
                                       std::optional<std::uint32_t> delay_ms = {});
  // Takes back the lock of a record that its worker has not begun, so no attempt ends. The record waits for the delay.
  void unlock(Offset offset, LockOwner owner, std::uint32_t delay_ms = 0);
  // These two functions end the attempts of locked records. The second one also begins and ends the back-offs, so each
  // step of the clock has to call it.
  void release_all(const std::set<LockOwner>& owners);
  void expire(std::uint64_t now);
  // Removes the locks and the back-offs from the ledger. The partition must be destroyed right after this call.
  void abandon();

  // Returns the first records whose failure is stored, and which need a dead letter (QU11). One read covers them.
  std::vector<FailedRecord> failed() const;
  bool awaits_letter(Offset offset) const;
  void finish_failed(std::span<const FailedRecord> records, bool has_letters);

  // Returns true once after each change that has to be stored.
  bool take_change() { return std::exchange(has_changed_, false); }
  // Returns how many locks have expired at workers that are known to be alive, since the last call.
  std::uint32_t take_overruns() { return std::exchange(overruns_, 0); }
  // Returns the metadata to store with start(). A write that fails needs no end_write().
  std::string begin_write();
  // The locks whose delivery is stored by this write last until `lock_deadline` (OR3).
  void end_write(std::uint64_t lock_deadline = 0);

  Offset start() const { return slots_.empty() ? end_ : slots_.front().offset; }
  Offset window_end() const { return end_; }
  // Returns how many records before window_end() are not done.
  std::size_t open_records() const { return slots_.size(); }
  std::vector<Pending> pending(std::uint64_t now, std::size_t count_max) const;
  std::uint32_t locked() const { return locked_.records; }
  // An ordered group stores each locked record as a retry (OR3).
  state::LockCount lock_count() const {
    return {locked_.records, settings_.orders_by_key ? locked_.records : locked_.retries};
  }
  const state::ShareTotals& totals() const { return totals_; }
  Offset last_skipped() const { return last_skipped_; }

 private:
  using State = state::ShareRecord::State;
  enum class Change : std::uint8_t { stored, unwritten, in_flight };
  struct Slot : state::ShareRecord {
    Change change = Change::stored;
    // The record was locked as a suspect (QU7).
    bool is_suspect = false;
    bool backs_off = false;
    // The record's key is known, and no earlier slot has the same one. Only ordered groups keep this up to date.
    bool is_head = false;
    // A worker that has no connection to this leader may be running the record, until its lock or back-off ends.
    bool is_unattended = false;
    // The back-off has this length instead of the group's, unless the value is 0.
    std::uint32_t delay_ms = 0;
    // The lock or the back-off has begun at this time. Only differences count, so the time may wrap around.
    std::uint32_t since = 0;
    Offset offset = 0;
    LockOwner owner = LockOwner::none;
    // The lock or the back-off ends at this time. It is 0 for a back-off that expire() has not seen yet.
    std::uint64_t deadline = 0;

    bool is_unclaimed() const { return state == State::unfinished && owner == LockOwner::none; }
    bool is_available() const { return is_unclaimed() && change == Change::stored && !backs_off; }
  };

  // Returns the position of the first slot at or after the offset.
  std::size_t position_of(Offset offset) const;
  // Returns null if the record is done, or lies beyond the delivered range.
  Slot* find(Offset offset);
  // Extends the delivered range up to this offset, with a slot for each new record.
  Slot& reach(Offset offset);
  // Extends the delivered range up to this offset with done records, as far as the window allows.
  void pass_over(Offset end);
  bool is_repeat(const Slot& slot) const {
    return settings_.retries_failed && slot.attempts + 1 >= settings_.attempts;
  }
  bool is_deliverable(const Slot& slot) const {
    return slot.is_available() && (slot.is_head || !settings_.orders_by_key);
  }
  bool has_turn(const Slot& slot) const {
    return is_deliverable(slot) && (slot.offset >= first_repeat_ || !is_repeat(slot));
  }
  Available available_in_order(Offset end, std::uint32_t wanted) const;
  void learn_key(const Slot& slot, RecordKey key);
  void learn_removed(Offset first, Offset end);
  void await_former_workers(std::uint64_t waited_ms);
  bool may_lock_again(const Slot* slot);
  void store_lock(Slot& slot);
  std::uint32_t weight() const;
  std::optional<std::uint32_t> company_max(const Slot& slot, Offset batch_size) const;
  Code check(std::span<const AcknowledgementBatch> batches, LockOwner owner) const;
  Offset first_open_in(const AcknowledgementBatch& batch) const;
  bool admit_first(const Slot& slot, bool is_suspect, Delivery& delivery) const;
  void apply(Slot& slot, AcknowledgeType type, const RecordLock& lock,
             std::optional<std::uint32_t> delay_ms = {});
  void hold(Slot& slot, const RecordLock& lock, bool is_suspect);
  void vacate(Slot& slot);
  void set(Slot& slot, state::ShareRecord record);
  void back_off(Slot& slot, std::optional<std::uint32_t> delay_ms = {});
  void end_attempt(Slot& slot, bool is_rejected, std::optional<std::uint32_t> delay_ms = {});
  void retry(Slot& slot, std::uint8_t attempts, std::optional<std::uint32_t> delay_ms = {});
  void skip_failed(Slot& slot, state::ShareRecord failure, std::optional<std::uint32_t> delay_ms = {});
  void drop_done();
  void check_invariants() const;

  const ShareSettings& settings_;
  LockLedger& ledger_;
  // The records from this offset on are available, and were never delivered.
  Offset end_;
  // The slots ascend. A record before `end_` is done if it has no slot, and no call leaves a done slot behind.
  std::vector<Slot> slots_;
  bool has_done_slots_ = false;
  KeyOrder order_;
  bool are_heads_stale_ = false;
  // The done runs weigh this much. The value is computed when it is needed.
  mutable std::optional<std::uint32_t> done_weight_;
  state::ShareTotals totals_;
  Offset deleted_end_ = 0;
  Offset last_skipped_ = 0;
  // The next delivery has no repeat before the first offset, and the last repeat lay just before the second.
  Offset first_repeat_ = 0;
  Offset next_repeat_ = 0;
  bool was_repeat_last_ = false;
  state::LockCount locked_;
  std::uint32_t overruns_ = 0;
  // No lock expires and no back-off ends before this time.
  std::uint64_t next_expiry_ = UINT64_MAX;
  bool has_changed_ = false;
};

}  // namespace bellwether::kafka
