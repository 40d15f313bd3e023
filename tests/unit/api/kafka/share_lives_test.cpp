// Random lives of a share group (docs/internals/share-groups.md). Responses are lost, writes come late or find no space,
// reads fail, workers crash, leaders change, retention deletes records, the group is reset and its topic is created again.
// One worker calls by HTTP, and every other life has a back-off, a worker limit and a delay.
//
// At every step: a delivery has only records from after the subscription, and none whose accept was confirmed before the
// fetch began. At the end each record was accepted, has a dead letter, or was deleted.
#include <gtest/gtest.h>

#include <random>

#include "api/kafka/groups/coordinator.hpp"
#include "api/kafka/share/share_group.hpp"
#include "protocol/job_calls.hpp"
#include "records/markers.hpp"

namespace bellwether::kafka::share_lives_test {
namespace {

using Job = std::pair<PartitionId, Offset>;
using Steps = std::deque<std::function<void()>>;

struct PartitionLog {
  std::vector<StoredBatch> batches;
  service::PartitionBounds bounds;
};

struct Worker {
  std::string id;
  std::int32_t epoch = 0;
  bool is_waiting = false;
  std::vector<Job> jobs = {};
  // The group had been reset this often when the jobs came.
  int resets = 0;
  // An HTTP worker has got its jobs as this owner.
  LockOwner owner = LockOwner::none;
};
using WorkerPtr = std::shared_ptr<Worker>;

class Life final : public ShareHost {
 public:
  explicit Life(std::uint64_t seed) : random_(seed) {
    store_.run(command::ConfigureGroup{"g",
                                       "errors.deadletterqueue.topic.name=letters\nshare.partition.max."
                                       "record.locks=100\nshare.record.lock.duration.ms=2000\n"});
    if (seed % 2 == 0) {
      store_.run(command::ConfigureGroup{
          "g", "share.delivery.delay.ms=600\nshare.retry.backoff.ms=200\nshare.worker.max.record.locks=7\n"});
      worker_limit_ = 7;
    }
    recreate_topic();
    for (int count = 0; count < 5; ++count) produce();
    jobs_.clear();
    change_leader();
    for (WorkerPtr& worker : workers_) replace(worker);
  }
  ~Life() override { coordinator_.reset(); }

  void run() {
    for (int step = 0; step < 1'000 && !testing::Test::HasFailure(); ++step) happen();
    has_faults_ = false;
    for (int round = 0; round < 2'000 && (round < 20 || !is_drained()); ++round) {
      heartbeat(0);
      for (const WorkerPtr& worker : workers_) request(worker);
      while (run_one(soon_) || run_one(late_)) {
      }
      tick();
    }
    EXPECT_TRUE(is_drained());
    for (const auto& [partition, offset] : jobs_)
      EXPECT_TRUE(finished_.contains({partition, offset}) || offset < logs_.at(partition).bounds.first)
          << offset;
  }

  std::size_t confirmed_count() const { return confirmed_.size(); }

 private:
  bool one_in(std::size_t count) { return random_() % count == 0; }
  bool fault(std::size_t count) { return has_faults_ && one_in(count); }
  const std::vector<PartitionId>& partitions() const { return topics_->topics().front().partitions; }
  PartitionId pick_partition() { return partitions()[random_() % partitions().size()]; }

  bool is_drained() const {
    const state::ConsumerGroup* group = store_.find("g");
    return group != nullptr && std::ranges::all_of(partitions(), [&](PartitionId id) {
             return group->find(id) != nullptr && group->find(id)->next == logs_.at(id).bounds.end_offset;
           });
  }

  void happen() {
    WorkerPtr& worker = workers_[random_() % workers_.size()];
    one_in(40) ? replace(worker) : request(worker);
    if (one_in(has_subscribed_ ? 20 : 2)) heartbeat(one_in(3) ? -1 : 0);
    run_one(soon_);
    if (one_in(30)) run_one(late_);
    if (one_in(8)) tick();
    if (one_in(has_subscribed_ ? 150 : 10)) change_leader();
    if (!has_subscribed_) return;
    if (one_in(8)) produce();
    if (one_in(400)) delete_records();
    if (one_in(200)) reset();
    if (one_in(1'500)) recreate_topic();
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

  void recreate_topic() {
    if (topics_) store_.run(command::ForgetPartitions{partitions()});
    jobs_.clear();
    const auto version = static_cast<std::uint32_t>(topics_ ? topics_->version() + 1 : 1);
    const std::vector ids{PartitionId{2 * version}, PartitionId{2 * version + 1}};
    logs_ = {{ids[0], {}}, {ids[1], {}}};
    topics_ = std::make_shared<TopicTable>(std::vector<TopicTable::Topic>{{"t", {}, ids}}, version);
    wake_watchers();
    for (WorkerPtr& worker : workers_) {
      if (worker) replace(worker);
    }
  }

  void produce() {
    const PartitionId id = pick_partition();
    auto& [batches, bounds] = logs_.at(id);
    if (one_in(30)) bounds.end_offset += one_in(2) ? 3 : 250'000'000'000'000;
    const bool is_marker = one_in(6);
    const auto count = static_cast<std::uint32_t>(is_marker ? 1 : 1 + random_() % 12);
    batches.push_back({id, bounds.end_offset, count, is_marker, 0, 0,
                       is_marker ? records::control_batch({}, true, 0) : Bytes::of("jobs")});
    batches.back().time_ms = now_ms_;
    for (std::uint32_t at = 0; at < count && !is_marker; ++at) jobs_.insert({id, bounds.end_offset + at});
    bounds.end_offset += count;
    wake_watchers();
  }

  void delete_records() {
    auto& [batches, bounds] = logs_.at(pick_partition());
    if (!batches.empty())
      bounds.first = std::max(bounds.first, batches[random_() % batches.size()].offset + 1);
  }

  service::ReadResult read(const ShareQueue::Claim& claim) {
    using enum service::ReadError;
    service::ReadResult result;
    for (const service::ReadPosition& from : claim) {
      const auto span = bounds(from.partition);
      auto& partition = result.partitions.emplace_back(
          service::PartitionResult{unknown, span.value_or(service::PartitionBounds()), from.offset});
      if (span) partition.error = from.offset < span->first ? dropped : none;
      if (partition.error != none) continue;
      for (const StoredBatch& batch : logs_.at(from.partition).batches) {
        if (batch.next() <= from.offset) continue;
        if (fault(30)) partition.error = unreadable;
        if (partition.error != none || fault(8)) break;
        result.batches.push_back(batch);
        partition.next = batch.next();
      }
    }
    return result;
  }

  // ---- the host

  state::ConsumerGroups stored_groups() const override { return store_; }
  std::optional<service::PartitionBounds> bounds(PartitionId id) const override {
    return logs_.contains(id) ? std::optional(logs_.at(id).bounds) : std::nullopt;
  }
  std::uint64_t count_deleted(PartitionId /*id*/, Offset first, Offset end) const override {
    return end - first;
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
  void wake_watchers() {
    soon_.emplace_back([all = std::exchange(watchers_, {})] {
      for (const auto& wake : all) wake();
    });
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
    coordinator_ = std::make_unique<Coordinator>(
        ++leader_epoch_,
        GroupEnvironment{.make_id = {},
                         .topics = [this] { return topics_; },
                         .share_host = std::shared_ptr<ShareHost>(std::shared_ptr<void>(), this)});
  }

  void tick() {
    coordinator_->load_groups(store_);
    now_ms_ += 200;
    coordinator_->advance(200);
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
    if (fault(40)) return coordinator_->on_no_space("g");
    if (!fault(20)) return coordinator_->on_written("g", apply());
    late_.emplace_back(apply);
    coordinator_->on_written("g", false);
  }

  void in_group(const std::function<void(ShareGroup&)>& use,
                Coordinator::IfAbsent absent = Coordinator::IfAbsent::fail) {
    coordinator_->with_share_group(store_, "g", absent, [&](ShareGroup& group) {
      if (group.is_open()) use(group);
    });
  }

  // ---- the clients

  void heartbeat(std::int32_t epoch) {
    const auto on_response = [this](const ConsumerHeartbeatResponse& response) {
      has_subscribed_ = has_subscribed_ || response.assignment.has_value();
    };
    in_group(
        [&](ShareGroup& group) {
          group.heartbeat({"g", "m", epoch, {}, {{"t"}}}, on_response);
        },
        Coordinator::IfAbsent::create);
    settle();
  }

  // The reset empties a window, so the accepted records in it may come again.
  void reset() {
    const PartitionId id = pick_partition();
    const state::CommittedOffset* start = store_.find("g")->find(id);
    if (start == nullptr ||
        store_.run(command::CommitOffsets{"g", {{id, start->next}}, true, {.is_share = true}}))
      return;
    std::erase_if(confirmed_, [id](const auto& job) { return job.first.first == id; });
    ++resets_;
  }

  // Without a disconnect, the locks have to expire.
  void replace(WorkerPtr& worker) {
    if (worker && one_in(2)) in_group([&](ShareGroup& group) { group.on_disconnect(&worker); });
    worker = std::make_shared<Worker>(Worker{std::to_string(++clock_)});
  }

  void request(const WorkerPtr& worker) {
    if (worker->is_waiting) return;
    if (worker == workers_.back()) return call_by_http(worker);
    ShareRequest request;
    request.member_id = worker->id;
    request.share_session_epoch = worker->epoch;
    const auto enter = [&](ShareGroup& group) {
      const auto session = group.sessions().enter(request, &worker);
      worker->epoch = session ? worker->epoch + 1 : 0;
      worker->is_waiting = session.has_value();
      if (session)
        worker->jobs.empty() ? fetch(worker, group, (*session)->owner)
                             : acknowledge(worker, group, (*session)->owner);
    };
    in_group(enter, Coordinator::IfAbsent::load);
    settle();
  }

  // The worker keeps its receipts through failovers and resets.
  void call_by_http(const WorkerPtr& worker) {
    const auto call = [&](ShareGroup& group) {
      group.keep_for_http_workers();
      worker->is_waiting = true;
      if (!worker->jobs.empty()) return acknowledge(worker, group, worker->owner);
      worker->owner = LockOwner{JobReceipt::owner_mark | ++clock_};
      fetch(worker, group, worker->owner);
    };
    in_group(call, Coordinator::IfAbsent::load);
    settle();
  }

  bool is_applied(const Worker& worker, ShareGroup& group, const Job& job, AcknowledgeType type,
                  LockOwner owner) {
    ShareQueue& queue = group.queue();
    if (owner == worker.owner) {
      if (!queue.has_start(job.first)) return false;
      if (one_in(4)) queue.settle(job.first, job.second, AcknowledgeType::renew, group.lock_for(owner));
      return !queue.settle(job.first, job.second, type, group.lock_for(owner));
    }
    const auto offset = static_cast<std::int64_t>(job.second);
    const AcknowledgementBatch batch{offset, offset, Bytes::of(std::string(1, static_cast<char>(type)))};
    return queue.acknowledge(job.first, {&batch, 1}, group.lock_for(owner)) == Code::none;
  }

  void acknowledge(const WorkerPtr& worker, ShareGroup& group, LockOwner owner) {
    std::vector<Job> accepted;
    for (const Job& job : std::exchange(worker->jobs, {})) {
      auto type = AcknowledgeType::accept;
      if (fault(5)) type = one_in(4) ? AcknowledgeType::reject : AcknowledgeType::release;
      if (is_applied(*worker, group, job, type, owner) && type == AcknowledgeType::accept)
        accepted.push_back(job);
    }
    finished_.insert(accepted.begin(), accepted.end());
    group.queue().when_stored([this, worker, accepted](Code code) {
      worker->is_waiting = false;
      if (code != Code::none || worker->resets != resets_) return;
      for (const Job& job : accepted) confirmed_.emplace(job, ++clock_);
    });
  }

  // A fetch for all partitions may wait without a timeout, so a missed wakeup leaves jobs unfinished.
  void fetch(const WorkerPtr& worker, ShareGroup& group, LockOwner owner) {
    std::vector<PartitionId> wanted = partitions();
    std::erase_if(wanted, [&](PartitionId id) { return !group.queue().has_start(id); });
    const auto records_max = static_cast<std::uint32_t>(1 + random_() % 20);
    const auto deliver = [this, worker, records_max, began = ++clock_, identity = group.identity(), owner](
                             const ShareQueue::Claim& claim, service::ReadResult result) {
      worker->is_waiting = false;
      in_group([&](ShareGroup& same) {
        if (same.identity() != identity) return;
        receive(*worker, same.queue().deliver(claim, result, {same.lock_for(owner), records_max, one_in(2)}),
                began);
      });
    };
    group.queue().wait({wanted, records_max, wanted == partitions(),
                        [this, deliver](const auto& claim) {
                          const ShareQueue::Claim claimed = claim.value_or(ShareQueue::Claim());
                          soon_.emplace_back(std::bind_front(deliver, claimed, read(claimed)));
                        },
                        owner});
  }

  void receive(Worker& worker, const ShareQueue::Acquired& acquired, std::uint64_t began) {
    worker.resets = resets_;
    for (const auto& [id, ranges] : acquired) {
      for (const auto& [first, last, attempt] : ranges) {
        EXPECT_LE(attempt, 5);
        for (std::int64_t offset = first; offset <= last && logs_.contains(id); ++offset)
          worker.jobs.emplace_back(id, offset);
      }
    }
    EXPECT_LE(worker.jobs.size(), worker_limit_);
    for (const Job& job : worker.jobs) {
      EXPECT_TRUE(jobs_.contains(job)) << job.second << " is no job";
      EXPECT_FALSE(confirmed_.contains(job) && confirmed_.at(job) < began) << job.second << " came again";
    }
    if (fault(20)) worker.jobs.clear();
  }

  std::mt19937_64 random_;
  bool has_faults_ = true;
  bool has_subscribed_ = false;
  state::ConsumerGroups store_;
  TopicTablePtr topics_;
  std::map<PartitionId, PartitionLog> logs_;
  std::uint32_t leader_epoch_ = 0;
  std::unique_ptr<Coordinator> coordinator_;
  Steps soon_;
  Steps late_;
  Steps watchers_;
  std::array<WorkerPtr, 4> workers_;
  std::uint64_t clock_ = 0;
  std::uint64_t now_ms_ = 1'000'000;
  std::size_t worker_limit_ = SIZE_MAX;
  int resets_ = 0;
  std::set<Job> jobs_;
  std::set<Job> finished_;
  // Each job's accept was confirmed at this value of the clock.
  std::map<Job, std::uint64_t> confirmed_;
};

TEST(ShareLives, EachJobEndsAndNoneComesAgainAfterItsAccept) {
  constexpr std::uint64_t lives = 40;
  // With --gtest_repeat, each round takes the next seeds.
  static std::uint64_t seed = 0;
  std::size_t confirmed = 0;
  for (std::uint64_t count = 0; count < lives && !HasFailure(); ++count) {
    SCOPED_TRACE("seed " + std::to_string(++seed));
    Life life(seed);
    life.run();
    confirmed += life.confirmed_count();
  }
  EXPECT_GT(confirmed, 100 * lives);
}

}  // namespace
}  // namespace bellwether::kafka::share_lives_test
