// api/kafka/share/share_queue.hpp: all partitions of one share group, and the fetches that wait for their records. A
// fetch claims partitions, reads them, and locks what it has read (QU7). No two fetches claim a partition at once, since
// both would read the same records. queue_dispatch.cpp decides which fetch gets which partitions, and when.
//
//           a change, new records,             a fetch finds
//           or a step of the clock             available records
//   idle ─────────────────────────▶ ready ─────────────────────▶ claimed
//     ▲──── nothing is available ────┘  ▲──── the read has ended ────┘
//
// Cost:    work() does a bounded amount of what is due. A partition is loaded at its first use.
// Threads: none, no lock.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/kafka/groups/coordinated_group.hpp"
#include "api/kafka/share/delivery_credit.hpp"
#include "api/kafka/share/letter_queue.hpp"
#include "api/kafka/share/share_host.hpp"
#include "api/kafka/share/write_queue.hpp"
#include "service/group_members.hpp"

namespace bellwether::kafka {

class ShareQueue {
 public:
  static constexpr std::size_t claimed_partitions_max = 60;
  using Claim = std::vector<service::ReadPosition>;
  // These are the sorted partitions of one topic that a `take` lists.
  struct Rank {
    std::vector<PartitionId> partitions;
    std::uint64_t seen_turn = 0;
  };
  struct Waiter {
    // The partitions are sorted.
    std::vector<PartitionId> partitions;
    std::uint32_t records_max = 0;
    bool may_wait = true;
    // The claim must be passed to deliver() or give_back(). It is empty only if the fetch may not wait.
    std::function<void(std::expected<Claim, Code>)> on_claim;
    LockOwner owner = LockOwner::none;
    // The fetch has examined the ready partitions up to this turn.
    std::uint64_t seen_turn = 0;
    // If there are ranks, they divide the partitions, and the first one with an available record is served (PA3).
    std::vector<Rank> ranks = {};
  };
  // An HTTP worker may add these to its verdict (QU19).
  struct Remarks {
    std::string_view reason;
    std::optional<std::uint32_t> delay_ms;
  };
  using Acquired = std::map<PartitionId, std::vector<AcquiredRecords>>;

  // The caller has raised the generation of `stored`, so no earlier write can change it (QU10).
  ShareQueue(GroupEnvironment& environment, const ShareSettings& settings, state::ConsumerGroup stored);
  ~ShareQueue();
  ShareQueue(const ShareQueue&) = delete;
  ShareQueue& operator=(const ShareQueue&) = delete;

  bool has_start(PartitionId id) const { return stored_.find(id) != nullptr; }
  void on_started(state::ConsumerGroup stored, std::span<const StoredStart> starts);
  void on_settings();

  // Returns the fetch's number for end_wait().
  std::uint64_t wait(Waiter waiter);
  void end_wait(std::uint64_t fetch);
  // Returns the parts of the read whose keys deliver() needs. The list is empty unless the group is ordered (OR1).
  std::vector<WantedKeys> wanted_keys(const Claim& claim, const service::ReadResult& read) const;
  // Locks records of the read, and leaves only their batches in it. An ordered group may respond only when the delivery
  // is stored (OR3).
  Acquired deliver(const Claim& claim, service::ReadResult& read, Delivery delivery,
                   const RecordKeys& keys = {});
  // This number grows with each delivery that has learned new keys.
  std::uint64_t learned_keys() const { return learned_keys_; }
  void give_back(const Claim& claim);
  // Undoes a delivery that its worker has not got.
  void withdraw(const Acquired& acquired, LockOwner owner);
  // Returns true if the worker may get no further records until it acknowledges some: it is at its limit, or a fetch has
  // lately found records that wait for their window to move. In an ordered group, each lock may block other records.
  bool awaits_acknowledgements(LockOwner owner) const {
    return settings_.orders_by_key || environment_.now < full_window_until_ || allowance(owner) == 0;
  }

  // For the next three functions the partition must have a start.
  Code acknowledge(PartitionId id, std::span<const AcknowledgementBatch> batches, const RecordLock& lock);
  std::optional<ReceiptRefusal> settle(PartitionId id, Offset offset, AcknowledgeType type,
                                       const RecordLock& lock, const Remarks& remarks = {});
  void unlock(PartitionId id, Offset offset, LockOwner owner, std::uint32_t delay_ms = 0);
  void release_all(const std::set<LockOwner>& owners);
  // The connections of these workers have closed. That ends their attempts, unless the group is ordered (OR5).
  void disconnect_all(const std::set<LockOwner>& owners);
  std::size_t open_records(PartitionId id) { return load(id).records.open_records(); }
  // This number grows with each change that has to be stored.
  std::uint64_t changes() const { return changes_; }
  // Calls `done` once all changes so far are stored, or have failed.
  void when_stored(std::function<void(Code)> done) { writes_.when_stored(std::move(done)); }

  bool wants_write() const { return writes_.is_due(); }
  std::vector<StoredStart> begin_write();
  void on_stored(std::span<const StoredStart> written);
  void on_no_space(std::span<const StoredStart> refused) { writes_.on_no_space(refused); }

  std::uint64_t due() const;
  void work();
  // The queue must be destroyed right after this call.
  void fail_pending(Code code);
  bool is_idle() const {
    return waiters_.empty() && writes_.is_empty() && letters_.is_empty() && unlogged_.empty() &&
           ledger_.is_empty() && credit_.jobs() > 0;
  }
  std::map<PartitionId, state::LockCount> locked_records() const;
  std::uint64_t http_locks() const { return ledger_.http_locks(); }
  std::vector<service::UnfinishedJob> unfinished_jobs() const;
  // Returns how many locks have lately expired at workers that are alive, or 0 if they all expired at one time.
  std::uint64_t expiring_locks() const;
  const state::JobOutcomes& outcomes() const { return ledger_.outcomes(); }

 private:
  // One step examines at most this many partitions (CA1). Passing over a partition is this many times cheaper.
  static constexpr std::size_t examined_per_step = 64;
  static constexpr std::size_t examination_cost = 64;
  static constexpr std::size_t dispatch_cost_max = examined_per_step * examination_cost;

  enum class Turn : std::uint8_t { idle, ready, claimed };
  struct Loaded {
    PartitionId id{};
    SharePartition records;
    Turn turn = Turn::ready;
    std::uint64_t turn_number = 0;
    // Older batches of other partitions have filled the last read.
    bool is_read_alone = false;
    // The read in flight has to bring the keys of the records that it covers.
    bool needs_keys = false;
    // The last read had this many bytes for each offset, which sizes the next one.
    std::size_t record_bytes = limits::share_fetch_bytes_max;
    std::size_t counted_records = 0;
    Subscription growth = {};
    state::ShareTotals logged = records.totals();
    // The last read has stopped at this batch, which was younger than the group's delay (QU14).
    Offset delayed_offset = 0;
    std::uint64_t delayed_append_ms = 0;
  };
  struct Overruns {
    std::uint64_t count = 0;
    std::uint64_t first_at = 0;
    std::uint64_t last_at = 0;
  };

  Loaded& load(PartitionId id);
  void make_ready(Loaded& partition);
  void after_change(Loaded& partition);
  std::optional<service::PartitionBounds> follow_deletions(Loaded& partition);
  bool is_delayed(std::uint64_t append_ms) const;
  std::uint32_t allowance(LockOwner owner) const;
  // Returns how many records the group may deliver now (PA1, PA2).
  std::uint32_t deliverable() const { return settings_.is_paused ? 0 : credit_.jobs(); }
  // Returns true if each step of the clock has to look at the credit and the configs.
  bool awaits_clock() const { return credit_.jobs() == 0 || (settings_.is_paused && !waiters_.empty()); }
  void grow_credit();
  void remember_credit();
  void learn_keys(Loaded& partition, Offset offset, std::span<const StoredBatch> batches,
                  std::span<const KeyRun> runs);
  std::vector<AcquiredRecords> lock_batches(Loaded& partition, Offset offset, std::span<StoredBatch> batches,
                                            const service::PartitionResult& result, Delivery& delivery,
                                            std::vector<StoredBatch>& sent);
  bool are_overruns_recent() const;
  SharePartition::Available examine(Loaded& partition, std::uint32_t wanted);
  bool has_claimed(std::span<const PartitionId> partitions, std::size_t& cost) const;
  bool awaits_other_read(const Waiter& waiter, std::size_t& cost) const;
  void end_claim(Loaded& partition);
  Claim claim_among(std::span<const PartitionId> partitions, std::uint64_t& seen_turn, std::uint32_t wanted,
                    std::size_t& cost);
  Claim claim_for(Waiter& waiter, std::size_t& cost);
  void dispatch();
  void sweep();
  void forget(Loaded& partition);
  void log_losses();
  service::Isolation isolation() const;

  GroupEnvironment& environment_;
  ShareHost& host_;
  const ShareSettings& settings_;
  // This copy is current for the partitions that are not loaded.
  state::ConsumerGroup stored_;
  LockLedger ledger_;
  DeliveryCredit credit_;
  std::map<PartitionId, Loaded> loaded_;
  std::size_t window_records_ = 0;

  // Partitions and fetches are served in the order of these numbers. A partition that is not loaded is ready.
  std::map<std::uint64_t, PartitionId> ready_;
  std::uint64_t last_turn_ = 0;
  std::set<PartitionId> claimed_;
  std::map<std::uint64_t, Waiter> waiters_;
  std::uint64_t last_waiter_ = 0;
  bool needs_dispatch_ = false;
  std::uint64_t full_window_until_ = 0;
  // These workers have met a last attempt, and get nothing until they are idle or the clock has made a step (QU7).
  std::set<LockOwner> draining_;
  Overruns overruns_;

  // Each step of the clock visits these partitions, which have unfinished records or could not be read.
  std::set<PartitionId> swept_;
  PartitionId next_to_sweep_{};
  std::uint64_t next_sweep_at_ = 0;

  std::uint64_t changes_ = 0;
  std::uint64_t learned_keys_ = 0;
  WriteQueue writes_;
  LetterQueue letters_;
  std::set<PartitionId> unlogged_;
  std::uint64_t next_log_at_ = 0;
  // The partitions' watches outlive the queue by some steps.
  Lifetime lifetime_;
};

}  // namespace bellwether::kafka
