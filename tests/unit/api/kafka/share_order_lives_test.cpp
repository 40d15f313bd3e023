// Random lives of share groups with an order, a rate, pauses and priorities (docs/internals/job-order.md). Responses are
// lost, writes are slow, come late or find no space, reads fail, compaction removes records, connections close, workers
// die, the coordinator's clock stops, and leaders change.
//
// At every step: no two workers believe that they hold one key, and a job's predecessors are done in the store. No
// leader exceeds the rate, delivers during a pause, or passes a claimed partition of a higher rank. At the end each job
// is finished.
#include <gtest/gtest.h>

#include <random>
#include <ranges>

#include "api/kafka/groups/coordinator.hpp"
#include "api/kafka/share/share_group.hpp"
#include "protocol/job_calls.hpp"
#include "records/markers.hpp"

namespace bellwether::kafka::share_order_lives_test {
namespace {

using Job = std::pair<PartitionId, Offset>;
using Steps = std::deque<std::function<void()>>;

constexpr std::uint64_t lock_ms = 2'000;
constexpr std::array partitions{PartitionId{2}, PartitionId{3}};

struct PartitionLog {
  std::vector<StoredBatch> batches;
  Offset end = 0;
};

struct Worker {
  std::string id;
  bool uses_http = false;
  std::int32_t epoch = 0;
  bool is_waiting = false;
  bool is_dead = false;
  // The worker runs these jobs until it sends their verdicts, or until it believes that their locks have ended.
  std::vector<Job> jobs = {};
  std::uint64_t holds_until = 0;
  std::uint64_t busy_until = 0;
  LockOwner owner = LockOwner::none;
};
using WorkerPtr = std::shared_ptr<Worker>;

class Life final : public ShareHost {
 public:
  explicit Life(std::uint64_t seed)
      : random_(seed),
        is_ordered_(seed % 5 != 0),
        per_minute_(std::array{0U, 0U, 0U, 20U, 120U, 1'800U}.at(seed % 6)) {
    configure(
        "errors.deadletterqueue.topic.name=letters\nshare.partition.max.record.locks=100\n"
        "share.auto.offset.reset=earliest\nshare.record.lock.duration.ms=" +
        std::to_string(lock_ms));
    if (is_ordered_) configure("share.order=key");
    if (per_minute_ > 0) configure("share.delivery.rate=" + std::to_string(per_minute_) + "/m");
    if (one_in(2)) configure("share.window.mode=unfinished");
    if (one_in(2)) configure("share.retry.backoff.ms=200\nshare.worker.max.record.locks=3");
    if (one_in(4)) configure("share.delivery.delay.ms=600");
    if (one_in(4)) configure("errors.deadletterqueue.topic.name\nshare.failed.records=retry");
    change_leader();
    for (WorkerPtr& worker : workers_) replace(worker);
  }
  ~Life() override { coordinator_.reset(); }

  void run() {
    for (int step = 0; step < 2'000 && !testing::Test::HasFailure(); ++step) happen();
    has_faults_ = false;
    set_pause(false);
    for (int round = 0; round < 20'000 && !is_drained() && !testing::Test::HasFailure(); ++round) {
      heartbeat();
      for (const WorkerPtr& worker : workers_) request(worker);
      while (run_one(soon_) || run_one(late_)) {
      }
      tick();
    }
    EXPECT_TRUE(is_drained());
    for (const auto& [job, key] : keys_) EXPECT_TRUE(finished_.contains(job)) << job.second;
  }

  std::size_t received_count() const { return received_; }

 private:
  bool one_in(std::size_t count) { return random_() % count == 0; }
  bool fault(std::size_t count) { return has_faults_ && one_in(count); }
  void configure(const std::string& edits) { store_.run(command::ConfigureGroup{"g", edits + "\n"}); }
  void set_pause(bool is_paused) {
    is_paused_ = is_paused;
    configure(is_paused ? "share.delivery.paused=true" : "share.delivery.paused");
  }

  bool is_drained() const {
    const state::ConsumerGroup* group = store_.find("g");
    return group != nullptr && std::ranges::all_of(partitions, [&](PartitionId id) {
             return group->find(id) != nullptr && group->find(id)->next == logs_.at(id).end;
           });
  }

  void happen() {
    WorkerPtr& worker = workers_[random_() % workers_.size()];
    one_in(100) ? replace(worker) : request(worker);
    if (one_in(60)) disconnect(*worker);
    if (one_in(20)) heartbeat();
    for (int count = 0; count < 2; ++count) run_one(soon_);
    if (one_in(30)) run_one(late_);
    if (one_in(8)) tick();
    // Everything that is in flight takes longer than a lock.
    for (int count = one_in(150) ? 15 : 0; count > 0; --count) tick();
    if (one_in(300)) now_ms_ += random_() % lock_ms;
    if (one_in(200)) change_leader();
    if (one_in(20)) produce();
    if (one_in(150)) compact();
    if (one_in(is_paused_ ? 30 : 300)) set_pause(!is_paused_);
  }

  bool run_one(Steps& steps) {
    if (steps.empty()) return false;
    std::swap(steps.front(), steps[random_() % steps.size()]);
    std::exchange(steps.front(), {})();
    steps.pop_front();
    settle();
    return true;
  }

  // ---- the topic

  void produce() {
    const PartitionId id = partitions.at(random_() % partitions.size());
    auto& [batches, end] = logs_.at(id);
    if (one_in(30)) end += one_in(2) ? 3 : 250'000'000'000'000;
    const bool is_marker = one_in(6);
    const auto count = static_cast<std::uint32_t>(is_marker ? 1 : 1 + random_() % 8);
    batches.push_back({id, end, count, is_marker, 0, now_ms_,
                       is_marker ? records::control_batch({}, true, 0) : Bytes::of("jobs")});
    for (std::uint32_t at = 0; at < count && !is_marker; ++at)
      keys_[{id, end + at}] = one_in(8) ? RecordKey::none : RecordKey{2 + random_() % key_count_};
    end += count;
    soon_.emplace_back([all = std::exchange(watchers_, {})] {
      for (const auto& wake : all) wake();
    });
  }

  // A worker may be running one of the removed records.
  void compact() {
    const WorkerPtr& worker = workers_[random_() % workers_.size()];
    if (worker->jobs.empty()) return;
    const auto [id, offset] = worker->jobs.front();
    auto& batches = logs_.at(id).batches;
    const auto batch = std::ranges::upper_bound(batches, offset, {}, &StoredBatch::next);
    if (batch == batches.end() || batch->next() == logs_.at(id).end) return;
    for (Offset removed = batch->offset; removed < batch->next(); ++removed) {
      finished_.insert({id, removed});
      compacted_.insert({id, removed});
    }
    batches.erase(batch);
  }

  service::ReadResult read(const ShareQueue::Claim& claim) {
    using enum service::ReadError;
    service::ReadResult result;
    for (const service::ReadPosition& from : claim) {
      auto& partition = result.partitions.emplace_back(none, *bounds(from.partition), from.offset);
      for (const StoredBatch& batch : logs_.at(from.partition).batches) {
        if (batch.next() <= from.offset) continue;
        if (fault(100)) partition.error = unreadable;
        if (partition.error != none || fault(12)) break;
        result.batches.push_back(batch);
        partition.next = batch.next();
      }
    }
    return result;
  }

  RecordKeys keys_of(const std::vector<WantedKeys>& wanted) const {
    RecordKeys keys;
    for (const auto& [batch, first, end] : wanted) {
      KeyRun& run = keys[batch.part].emplace_back(first);
      for (Offset offset = first; offset < end; ++offset) run.keys.push_back(keys_.at({batch.part, offset}));
    }
    return keys;
  }

  // ---- the host

  state::ConsumerGroups stored_groups() const override { return store_; }
  std::optional<service::PartitionBounds> bounds(PartitionId id) const override {
    return service::PartitionBounds{0, logs_.at(id).end};
  }
  std::uint64_t count_deleted(PartitionId /*id*/, Offset /*first*/, Offset /*end*/) const override {
    return 0;
  }
  std::uint64_t now_ms() const override { return now_ms_; }
  void warn(const std::string& /*line*/) override {}

  Subscription call_later(Steps& steps, std::function<void()> callback) {
    auto handle = std::make_shared<std::function<void()>>(std::move(callback));
    steps.emplace_back([this, weak = std::weak_ptr(handle)] {
      if (const auto alive = weak.lock()) (*alive)();
      in_group([](ShareGroup&) {});
    });
    return handle;
  }
  Subscription when_grown(const std::string& /*group*/, const service::ReadPosition& /*end*/,
                          std::function<void()> grown) override {
    return call_later(watchers_, std::move(grown));
  }
  Subscription send_letters(LetterOrder order, std::function<void(LetterResult)> done) override {
    return call_later(soon_, [this, order = std::move(order), done = std::move(done)] {
      const std::size_t count = fault(3) ? random_() % order.records.size() : order.records.size();
      for (std::size_t at = 0; at < count; ++at)
        finished_.insert({order.partition, order.records[at].offset});
      done({count});
    });
  }

  // ---- the leader

  void change_leader() {
    if (coordinator_) {
      coordinator_->resign();
      settle();
    }
    locked_at_.clear();
    coordinator_ = std::make_unique<Coordinator>(
        ++leader_epoch_,
        GroupEnvironment{.make_id = {},
                         .real_time_ms = [this] { return now_ms_; },
                         .topics = [this] { return topics_; },
                         .share_host = std::shared_ptr<ShareHost>(std::shared_ptr<void>(), this)});
  }

  void tick() {
    coordinator_->load_groups(store_);
    const std::uint64_t step_ms = fault(10) ? 200 + random_() % 300 : 200;
    now_ms_ += step_ms;
    coordinator_->advance(step_ms);
    settle();
  }

  void settle() {
    for (bool has_more = true; has_more; has_more = coordinator_->work()) {
      while (const auto write = coordinator_->take_write())
        soon_.emplace_back(std::bind_front(&Life::store, this, *write));
    }
  }

  void store(const Coordinator::Write& write) {
    const auto apply = [this, write] {
      return !(write.starts.empty() ? store_.run(write.command()) : store_.run(write.starts_command()));
    };
    if (write.terms.epoch != leader_epoch_) return late_.push_back(apply);
    if (fault(80)) return coordinator_->on_no_space("g");
    if (!fault(60)) return coordinator_->on_written("g", apply());
    late_.emplace_back(apply);
    coordinator_->on_written("g", false);
  }

  void in_group(const std::function<void(ShareGroup&)>& use,
                Coordinator::IfAbsent absent = Coordinator::IfAbsent::fail) {
    coordinator_->with_share_group(store_, "g", absent, [&](ShareGroup& group) {
      if (group.is_open()) use(group);
    });
  }

  // ---- the workers

  void heartbeat() {
    in_group(
        [](ShareGroup& group) {
          group.heartbeat({"g", "m", 0, {}, {{"t"}}}, [](const auto&) {});
        },
        Coordinator::IfAbsent::create);
    settle();
  }

  // The worker runs on.
  void disconnect(Worker& worker) {
    in_group([&](ShareGroup& group) { group.on_disconnect(&worker); });
    worker.epoch = 0;
  }

  void replace(WorkerPtr& worker) {
    if (worker) {
      worker->is_dead = true;
      if (one_in(2)) disconnect(*worker);
      dead_.push_back(worker);
    }
    worker = std::make_shared<Worker>(Worker{std::to_string(++serial_), one_in(2)});
  }

  void request(const WorkerPtr& worker) {
    if (worker->holds_until <= now_ms_) worker->jobs.clear();
    if (worker->is_waiting || (!worker->jobs.empty() && now_ms_ < worker->busy_until)) return;
    const auto call = [&](ShareGroup& group) {
      if (worker->uses_http) {
        group.keep_for_http_workers();
        if (worker->jobs.empty()) worker->owner = LockOwner{JobReceipt::owner_mark | ++serial_};
      } else if (!enter_session(*worker, group)) {
        return;
      }
      worker->is_waiting = true;
      if (worker->jobs.empty()) return fetch(worker, group);
      worker->uses_http&& fault(2) ? renew(worker, group) : acknowledge(worker, group);
    };
    in_group(call, Coordinator::IfAbsent::load);
    settle();
  }

  static bool enter_session(Worker& worker, ShareGroup& group) {
    ShareRequest request;
    request.member_id = worker.id;
    request.share_session_epoch = worker.epoch;
    const auto session = group.sessions().enter(request, &worker);
    worker.epoch = session ? worker.epoch + 1 : 0;
    if (session) worker.owner = (*session)->owner;
    return session.has_value();
  }

  void renew(const WorkerPtr& worker, ShareGroup& group) {
    bool is_renewed = true;
    for (const auto& [id, offset] : worker->jobs) {
      if (group.queue().settle(id, offset, AcknowledgeType::renew, group.lock_for(worker->owner)))
        is_renewed = false;
    }
    group.queue().when_stored([worker, is_renewed, until = now_ms_ + lock_ms](Code code) {
      worker->is_waiting = false;
      if (code == Code::none && is_renewed) worker->holds_until = until;
    });
  }

  void acknowledge(const WorkerPtr& worker, ShareGroup& group) {
    const RecordLock lock = group.lock_for(worker->owner);
    for (const auto& [id, offset] : std::exchange(worker->jobs, {})) {
      auto type = AcknowledgeType::accept;
      if (fault(5)) type = one_in(4) ? AcknowledgeType::reject : AcknowledgeType::release;
      if (type != AcknowledgeType::release) finished_.insert({id, offset});
      const auto shown = static_cast<std::int64_t>(offset);
      const AcknowledgementBatch batch{shown, shown, Bytes::of(std::string(1, static_cast<char>(type)))};
      if (!worker->uses_http) {
        group.queue().acknowledge(id, {&batch, 1}, lock);
      } else if (type == AcknowledgeType::release && one_in(3)) {
        group.queue().unlock(id, offset, worker->owner);
      } else {
        group.queue().settle(id, offset, type, lock);
      }
    }
    group.queue().when_stored([worker](Code /*code*/) { worker->is_waiting = false; });
  }

  // The steps of a fetch are those of ShareCall. It waits without a timeout, so a missed wakeup leaves jobs unfinished.
  struct Fetch {
    WorkerPtr worker;
    std::shared_ptr<void> group;
    std::uint32_t records_max = 0;
    bool has_ranks = false;
    ShareQueue::Claim claim = {};
    service::ReadResult read = {};
    RecordKeys keys = {};
  };
  using FetchPtr = std::shared_ptr<Fetch>;

  void fetch(const WorkerPtr& worker, ShareGroup& group) {
    worker->is_waiting =
        std::ranges::all_of(partitions, std::bind_front(&ShareQueue::has_start, &group.queue()));
    if (!worker->is_waiting) return;
    const auto call =
        std::make_shared<Fetch>(worker, group.identity(), static_cast<std::uint32_t>(1 + random_() % 6),
                                worker->uses_http && one_in(2));
    ShareQueue::Waiter waiter{{partitions.begin(), partitions.end()},
                              call->records_max,
                              true,
                              std::bind_front(&Life::on_claim, this, call),
                              worker->owner};
    if (call->has_ranks) waiter.ranks = {{{partitions[0]}}, {{partitions[1]}}};
    group.queue().wait(std::move(waiter));
  }

  void go_on(const FetchPtr& call, const std::function<void(ShareGroup&)>& step) {
    call->worker->is_waiting = false;
    in_group([&](ShareGroup& group) {
      call->worker->is_waiting = group.identity() == call->group;
      if (call->worker->is_waiting) step(group);
    });
  }

  void on_claim(const FetchPtr& call, const std::expected<ShareQueue::Claim, Code>& claim) {
    call->worker->is_waiting = claim.has_value();
    if (!claim) return;
    if (claim->front().partition != partitions[0] && call->has_ranks) {
      EXPECT_NE(urgent_claimed_in_, call->group) << "a take has passed a claimed partition";
    }
    if (std::ranges::contains(*claim, partitions[0], &service::ReadPosition::partition))
      urgent_claimed_in_ = call->group;
    call->claim = *claim;
    call->read = read(*claim);
    soon_.emplace_back([this, call] {
      go_on(call, [&](ShareGroup& group) {
        call->keys = keys_of(group.queue().wanted_keys(call->claim, call->read));
        soon_.emplace_back([this, call] { go_on(call, std::bind_front(&Life::lock, this, call)); });
      });
    });
  }

  void lock(const FetchPtr& call, ShareGroup& group) {
    if (std::ranges::contains(call->claim, partitions[0], &service::ReadPosition::partition))
      urgent_claimed_in_.reset();
    const LockOwner owner = call->worker->owner;
    const auto acquired = group.queue().deliver(
        call->claim, call->read, {group.lock_for(owner), call->records_max, one_in(2)}, call->keys);
    EXPECT_TRUE(acquired.empty() || !is_paused_);
    if (acquired.empty() || !is_ordered_) return receive(*call->worker, acquired, now_ms_);
    group.queue().when_stored([this, call, acquired, owner, locked_at = now_ms_](Code code) {
      if (code == Code::none && !call->worker->is_dead) return receive(*call->worker, acquired, locked_at);
      go_on(call, [&](ShareGroup& same) { same.queue().withdraw(acquired, owner); });
      call->worker->is_waiting = false;
    });
  }

  void receive(Worker& worker, const ShareQueue::Acquired& acquired, std::uint64_t locked_at) {
    worker.is_waiting = false;
    worker.holds_until = now_ms_ + lock_ms;
    worker.busy_until = fault(3) ? now_ms_ + random_() % lock_ms : 0;
    for (const auto& [id, ranges] : acquired) {
      for (const AcquiredRecords& range : ranges) {
        for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
          const Job job{id, offset};
          if (is_ordered_) check_order(job);
          check_rate(locked_at);
          worker.jobs.push_back(job);
          ++received_;
        }
      }
    }
    if (fault(20)) worker.jobs.clear();
  }

  // ---- the invariants

  bool is_done_in_store(const Job& job) const {
    const state::CommittedOffset& start = *store_.find("g")->find(job.first);
    Offset next = start.next;
    if (job.second < next) return true;
    for (const auto& [record, length] : state::ShareWindow::decode(start.text()).runs) {
      next += length;
      if (job.second < next) return record.state == state::ShareRecord::State::done;
    }
    return false;
  }

  void check_order(const Job& job) {
    const RecordKey key = keys_.at(job);
    if (key == RecordKey::none) return;
    for (const WorkerPtr& other : workers_) {
      for (const Job& held : other->jobs) {
        EXPECT_FALSE(other->holds_until > now_ms_ && held.first == job.first && keys_.at(held) == key)
            << job.second << " runs beside " << held.second;
      }
    }
    for (auto earlier = keys_.lower_bound({job.first, 0}); earlier->first != job; ++earlier) {
      if (earlier->second != key || compacted_.contains(earlier->first)) continue;
      EXPECT_TRUE(is_done_in_store(earlier->first)) << job.second << " precedes " << earlier->first.second;
    }
  }

  void check_rate(std::uint64_t locked_at) {
    if (per_minute_ == 0) return;
    locked_at_.insert(locked_at);
    std::uint64_t count = 0;
    for (const std::uint64_t since : std::views::reverse(locked_at_))
      ASSERT_LE(++count * 60'000, 60'000 + per_minute_ * (*locked_at_.rbegin() - since + 1'000));
  }

  std::mt19937_64 random_;
  const bool is_ordered_;
  const std::uint64_t per_minute_;
  const std::uint64_t key_count_ = 1 + random_() % 12;
  bool has_faults_ = true;
  bool is_paused_ = false;
  state::ConsumerGroups store_;
  const TopicTablePtr topics_ = std::make_shared<TopicTable>(
      std::vector<TopicTable::Topic>{{"t", {}, {partitions.begin(), partitions.end()}}}, 1);
  std::map<PartitionId, PartitionLog> logs_{{partitions[0], {}}, {partitions[1], {}}};
  std::uint32_t leader_epoch_ = 0;
  std::unique_ptr<Coordinator> coordinator_;
  Steps soon_;
  Steps late_;
  Steps watchers_;
  std::array<WorkerPtr, 6> workers_;
  // A worker's address identifies its connection, so no later worker may get the same one.
  std::vector<WorkerPtr> dead_;
  std::uint64_t serial_ = 0;
  std::uint64_t now_ms_ = 1'000'000;
  std::map<Job, RecordKey> keys_;
  std::set<Job> finished_;
  std::set<Job> compacted_;
  // The present leader has locked a job at each of these times.
  std::multiset<std::uint64_t> locked_at_;
  // The partition of the first rank is claimed in this instance of the group.
  std::shared_ptr<void> urgent_claimed_in_;
  std::size_t received_ = 0;
};

TEST(ShareOrderLives, KeysRunAloneAndInOrderWithinTheRate) {
  constexpr std::uint64_t lives = 60;
  // With --gtest_repeat, each round takes the next seeds.
  static std::uint64_t seed = 0;
  std::size_t received = 0;
  for (std::uint64_t count = 0; count < lives && !HasFailure(); ++count) {
    SCOPED_TRACE("seed " + std::to_string(++seed));
    Life life(seed);
    life.run();
    received += life.received_count();
  }
  EXPECT_GT(received, 200 * lives);
}

}  // namespace
}  // namespace bellwether::kafka::share_order_lives_test
