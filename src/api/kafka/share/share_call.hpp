// api/kafka/share/share_call.hpp: the steps that a worker's request takes at the leader, by Kafka's protocol or by HTTP
// (QU6, QU7, QU10). A derived class acknowledges, chooses the partitions, and responds.
//
//   acknowledge ──▶ store or confirm ──▶ wait for a claim ──▶ read ──▶ lock ──▶ respond
//                                               ▲── too few bytes, or no record ─┘
//
// An ordered group hashes the keys before the locking, and stores the delivery after it (OR1, OR3).
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/fetch/delayed_fetches.hpp"
#include "api/kafka/groups/coordinator_runtime.hpp"
#include "api/kafka/share/share_group.hpp"
#include "service/work_service.hpp"

namespace bellwether::kafka {

// All requests of one protocol have these objects in common.
struct ShareCallShared {
  std::shared_ptr<CoordinatorRuntime> runtime;
  std::shared_ptr<DelayedFetches> delayed;
  asio::any_io_executor executor;
};

class ShareCall : public DelayedFetch, public std::enable_shared_from_this<ShareCall> {
 public:
  void wake() override;
  std::size_t cost() const override { return partitions_per_wake; }
  bool has_leader_changed() const override { return !topics_.leadership().is_here(); }

 protected:
  using Claim = ShareQueue::Claim;

  // `shared` must outlive the call.
  ShareCall(const ShareCallShared& shared, service::TopicService& topics, std::string group_id,
            std::chrono::milliseconds wait);

  // Returns a callback that keeps the call alive.
  template <typename Callback>
  auto kept(Callback callback) {
    return [self = shared_from_this(), callback = std::move(callback)](auto&&... arguments) mutable {
      self->step_.begin();
      callback(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  // The later steps apply only to this very group, and lock records for this owner.
  void enter(const ShareGroup& group, LockOwner owner);
  // Calls `step` within the coordinator, and `then` after it. If the group was dropped, the call fails instead.
  void in_group(std::function<void(ShareGroup&)> step, std::function<void()> then = {});
  // Leads to on_confirmed() or fail(). `changes_before` is ShareQueue::changes() before the acknowledgements.
  void confirm(ShareQueue& queue, std::uint64_t changes_before, bool has_acknowledgements);
  // Leads to respond() or fail(). The partitions in `wanted_` must be sorted.
  void fetch();
  // Ends the wait at this time at the latest.
  void wait_at_most_until(FetchClock::time_point time) { deadline_ = std::min(deadline_, time); }
  void stop_waiting();

  virtual void on_confirmed() = 0;
  virtual void fail(Code code) = 0;
  // Returns true if nobody would get the records.
  virtual bool is_abandoned() const = 0;
  // Returns when the call has to wake next, at the latest. A time that has passed ends its wait.
  virtual FetchClock::time_point next_wake() const = 0;
  virtual std::uint32_t records_max() const = 0;
  virtual void read(const Claim& claim, service::TopicService::OnRead done) = 0;
  virtual bool wants_more_bytes(const Claim& /*claim*/, const service::ReadResult& /*result*/) {
    return false;
  }
  virtual service::WorkService& workers() = 0;
  // Returns true if a delivery may go on beyond records_max() to the end of its last batch.
  virtual bool completes_batches() const { return false; }
  // The records in `acquired_` have just been locked, and there may be none.
  virtual void on_locked(ShareGroup& group, const Claim& claim, const service::ReadResult& result) = 0;
  // The result has only the batches with a record of `acquired_`.
  virtual void respond(service::ReadResult result) = 0;
  virtual void respond_without_records() { respond({}); }

  const ShareCallShared& shared_;
  service::TopicService& topics_;
  const std::string group_id_;
  const StepName step_ = StepName::current();
  LockOwner owner_ = LockOwner::none;
  std::vector<PartitionId> wanted_;
  // The list is empty unless some of the wanted partitions go before others (PA3).
  std::vector<ShareQueue::Rank> ranks_;
  ShareQueue::Acquired acquired_;
  // The response is due, even if it has no records.
  bool is_due_ = false;
  // A call that is due still reads again this often after a read that has locked nothing.
  std::uint32_t extra_reads_ = 0;

 private:
  static constexpr std::size_t partitions_per_wake = 32;

  void on_stored(bool has_written, Code code);
  void wake_at(FetchClock::time_point time);
  void ask_for_claim();
  void on_claim(std::expected<Claim, Code> claim);
  void on_read(service::Reply<service::ReadResult> reply);
  void wait_for_bytes();
  void hash_wanted_keys(std::vector<WantedKeys> wanted);
  void lock(ShareGroup& group, const RecordKeys& keys);
  void after_locking();
  void on_delivery_stored(Code code);

  FetchClock::time_point deadline_;
  std::shared_ptr<void> group_;
  Claim claim_;
  service::ReadResult read_;
  // These two say what the last locking has done.
  bool has_learned_keys_ = false;
  bool awaits_write_ = false;
  std::optional<DelayedFetches::Queue::iterator> position_;
  // The first is set while the call waits for a claim, and the second while it waits for more bytes.
  std::uint64_t waiter_ = 0;
  bool awaits_bytes_ = false;
};

}  // namespace bellwether::kafka
