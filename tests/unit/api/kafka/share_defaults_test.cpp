// Seeded histories of the groups that `queue`, `work` and `take` make with default settings. The workers have outages, and
// poll rarely. Transactions commit and abort, leaders change, the retention deletes by age, and an operator deletes jobs,
// redrives dead letters, and restores the topic.
//
// After every step, each committed job is accepted, rejected, a dead letter that can be redriven, or pending, unless the
// operator has deleted it, which is counted. No other record is delivered. In the end, a worker that polls every 70 s
// finishes all jobs, and the retention empties the topic.
#include <gtest/gtest.h>

#include <random>

#include "api/kafka/groups/coordinator.hpp"
#include "api/kafka/share/share_group.hpp"
#include "ctl/topics/window_translation.hpp"
#include "protocol/job_calls.hpp"
#include "records/markers.hpp"
#include "state/job_holds.hpp"

namespace bellwether::kafka::share_defaults_test {
namespace {

constexpr std::uint64_t retention_ms = 20'000;
constexpr PartitionId letters_id{1};
constexpr const char* configs_of_work =
    "errors.deadletterqueue.copy.record.enable=true\nerrors.deadletterqueue.topic.name=g.dead\n";
constexpr const char* more_configs_of_queue =
    "share.retry.backoff.ms=5000\nshare.window.mode=unfinished\nshare.worker.max.record.locks=1\n";

enum class Maker : std::uint8_t { queue, work, take };
// The verdict on an unconfirmed job was lost with its leader, so the job may run again.
enum class Fate : std::uint8_t { uncommitted, aborted, marker, pending, unconfirmed, settled, deleted };

struct Record {
  Fate fate = Fate::pending;
  std::uint64_t time_ms = 0;
};

struct Log {
  std::vector<Record> records;
  Offset first = 0;

  service::PartitionBounds bounds() const {
    const auto open = std::ranges::find(records, Fate::uncommitted, &Record::fate);
    return {first, records.size(), static_cast<Offset>(open - records.begin())};
  }
};

class History final : public ShareHost {
 public:
  explicit History(std::uint64_t seed) : random_(seed), maker_(static_cast<Maker>(seed % 3)) {
    if (maker_ != Maker::take) store_.run(command::ConfigureGroup{"g", configs_of_work});
    const std::string edits =
        maker_ == Maker::queue ? more_configs_of_queue : edits_for_http_group(store_.configs_of("g"));
    store_.run(command::ConfigureGroup{"g", edits});
    create_topic({}, {});
    change_leader();
    take();
  }
  ~History() override { coordinator_.reset(); }

  void run() {
    for (int step = 0; step < 400 && !testing::Test::HasFailure(); ++step) {
      happen();
      check();
    }
    is_outage_ = has_faults_ = false;
    for (const PartitionId id : partitions_) end_transaction(id);
    // The first poll may find locks and back-offs, which have ended by the next one.
    for (int poll = 0; poll < 3; ++poll) {
      pass(70'000);
      while (work()) {
      }
    }
    check();
    expire();
    for (const PartitionId id : partitions_) {
      EXPECT_EQ(std::ranges::count(logs_.at(id).records, Fate::pending, &Record::fate), 0);
      EXPECT_EQ(logs_.at(id).first, logs_.at(id).records.size());
    }
  }

  std::uint64_t last_attempts() const { return last_attempts_; }

 private:
  bool one_in(std::size_t count) { return random_() % count == 0; }
  PartitionId pick_partition() { return partitions_[random_() % partitions_.size()]; }

  void happen() {
    if (one_in(4)) append(pick_partition(), one_in(3) ? Fate::uncommitted : Fate::pending);
    if (one_in(6)) end_transaction(pick_partition());
    for (auto count = random_() % 4; count > 0; --count) work();
    if (one_in(50)) is_outage_ = !is_outage_;
    pass(one_in(15) ? 70'000 : random_() % 5'000);
    if (one_in(3)) expire();
    if (one_in(40)) change_leader();
    if (one_in(80)) redrive();
    if (one_in(200)) empty_partition(pick_partition());
    if (one_in(150)) restore();
  }

  // ---- the invariant

  state::ShareWindow window_of(PartitionId id) const {
    return state::ShareWindow::decode(store_.find("g")->find(id)->text());
  }

  bool is_stored_as_done(PartitionId id, Offset offset) const {
    Offset end = store_.find("g")->find(id)->next;
    if (offset < end) return true;
    for (const auto& [record, length] : window_of(id).runs) {
      if (end += length; offset < end) return record.state == state::ShareRecord::State::done;
    }
    return false;
  }

  void check() const {
    for (const PartitionId id : partitions_) {
      const Log& log = logs_.at(id);
      std::uint64_t uncounted = 0;
      for (Offset offset = 0; offset < log.records.size(); ++offset) {
        const Fate fate = log.records[offset].fate;
        if (fate == Fate::deleted && is_stored_as_done(id, offset)) ++uncounted;
        if (fate != Fate::pending && fate != Fate::uncommitted) continue;
        EXPECT_GE(offset, log.first) << "the retention has deleted an unfinished job";
        EXPECT_FALSE(is_stored_as_done(id, offset)) << "the job " << offset << " was dropped";
      }
      EXPECT_GE(window_of(id).totals.lost, uncounted);
    }
    EXPECT_LE(logs_.at(letters_id).first, redriven_) << "the retention has deleted a dead letter";
  }

  // ---- the topics

  void create_topic(Log first, Log second) {
    const auto version = static_cast<std::uint32_t>(topics_ ? topics_->version() + 1 : 1);
    for (const PartitionId id : partitions_) logs_.erase(id);
    partitions_ = {PartitionId{2 * version}, PartitionId{2 * version + 1}};
    logs_[partitions_[0]] = std::move(first);
    logs_[partitions_[1]] = std::move(second);
    topics_ = std::make_shared<TopicTable>(std::vector<TopicTable::Topic>{{"g", {}, partitions_}}, version);
  }

  void append(PartitionId id, Fate fate) {
    logs_.at(id).records.push_back({fate, now_ms_});
    for (const auto& weak : std::exchange(watchers_, {})) {
      if (const auto grown = weak.lock()) (*grown)();
    }
  }

  void end_transaction(PartitionId id) {
    const Fate outcome = one_in(2) ? Fate::aborted : Fate::pending;
    for (Record& record : logs_.at(id).records) {
      if (record.fate == Fate::uncommitted) record.fate = outcome;
    }
    append(id, Fate::marker);
  }

  void expire() {
    for (const auto& [topic, ids] : {std::pair{"g", partitions_}, {"g.dead", {letters_id}}}) {
      const std::vector<state::JobHold> holds = state::job_holds(store_, topic, ids);
      for (std::size_t at = 0; at < ids.size(); ++at) {
        auto& [records, first] = logs_.at(ids[at]);
        while (first < std::min<Offset>(records.size(), holds[at].offset) &&
               records[first].time_ms + retention_ms <= now_ms_)
          ++first;
      }
    }
  }

  // ---- the operator

  void redrive() {
    for (; redriven_ < logs_.at(letters_id).records.size(); ++redriven_)
      append(pick_partition(), Fate::pending);
    store_.run(command::CommitOffsets{"g.redrive", {{letters_id, redriven_}}});
  }

  void empty_partition(PartitionId id) {
    end_transaction(id);
    Log& log = logs_.at(id);
    for (Record& record : log.records) {
      if (record.fate == Fate::pending) record.fate = Fate::deleted;
    }
    log.first = log.records.size();
  }

  // The topic is backed up, removed and restored, as by `restore --topic`. Its messages get new offsets and times.
  void restore() {
    std::vector<Log> restored(partitions_.size());
    std::vector<ctl::WindowTranslation> translations;
    for (const PartitionId id : partitions_) {
      end_transaction(id);
      const Log& old = logs_.at(id);
      std::vector<Record>& records = restored[translations.size()].records;
      auto& translation = translations.emplace_back(store_.find("g")->find(id)->next, window_of(id));
      for (Offset offset = old.first; offset < old.records.size(); ++offset) {
        const Fate fate = old.records[offset].fate;
        if (fate == Fate::aborted || fate == Fate::marker) continue;
        while (translation.boundary() && translation.boundary() <= offset)
          translation.translate(records.size());
        records.push_back({fate, now_ms_});
      }
      while (translation.boundary()) translation.translate(records.size());
    }
    store_.run(command::ForgetPartitions{partitions_});
    create_topic(restored[0], restored[1]);
    for (std::size_t at = 0; at < partitions_.size(); ++at) {
      const std::string window = translations[at].window().encode();
      EXPECT_FALSE(store_.run(command::CommitOffsets{
          "g", {{partitions_[at], translations[at].start(), window}}, true, {.is_share = true}}));
    }
    coordinator_->find_with_members(store_, "g");
  }

  // ---- the host

  state::ConsumerGroups stored_groups() const override { return store_; }
  std::uint64_t now_ms() const override { return now_ms_; }
  std::optional<service::PartitionBounds> bounds(PartitionId id) const override {
    return logs_.contains(id) ? std::optional(logs_.at(id).bounds()) : std::nullopt;
  }
  std::uint64_t count_deleted(PartitionId /*id*/, Offset first, Offset end) const override {
    return end - first;
  }
  void warn(const std::string& /*line*/) override {}

  Subscription when_grown(const std::string& /*group*/, const service::ReadPosition& /*end*/,
                          std::function<void()> grown) override {
    auto handle = std::make_shared<std::function<void()>>(std::move(grown));
    watchers_.push_back(handle);
    return handle;
  }

  Subscription send_letters(LetterOrder order, std::function<void(LetterResult)> done) override {
    auto handle =
        std::make_shared<std::function<void()>>([this, order = std::move(order), done = std::move(done)] {
          for (const FailedRecord& failed : order.records) {
            logs_.at(order.partition).records[failed.offset].fate = Fate::settled;
            append(letters_id, Fate::settled);
          }
          done({order.records.size()});
        });
    letter_order_ = handle;
    return handle;
  }

  service::ReadResult read(const ShareQueue::Claim& claim) const {
    service::ReadResult result;
    for (const service::ReadPosition& from : claim) {
      const Log& log = logs_.at(from.partition);
      const Offset end = log.bounds().end(from.isolation);
      result.partitions.push_back({service::ReadError::none, log.bounds(), end});
      for (Offset offset = from.offset; offset < end; ++offset) {
        const Fate fate = log.records[offset].fate;
        const bool is_omitted = fate == Fate::aborted && from.isolation == service::Isolation::committed;
        const Bytes bytes = is_omitted ? Bytes() : Bytes::of("job");
        const bool is_marker = fate == Fate::marker;
        result.batches.push_back({from.partition, offset, 1, is_marker || is_omitted, 0, 0,
                                  is_marker ? records::control_batch({}, true, 0) : bytes});
      }
    }
    return result;
  }

  // ---- the leader

  void change_leader() {
    if (coordinator_) coordinator_->resign();
    while (coordinator_ && coordinator_->work()) {
    }
    coordinator_ = std::make_unique<Coordinator>(
        ++leader_epoch_,
        GroupEnvironment{.make_id = {},
                         .real_time_ms = [this] { return now_ms_; },
                         .topics = [this] { return topics_; },
                         .share_host = std::shared_ptr<ShareHost>(std::shared_ptr<void>(), this)});
  }

  void settle() {
    for (bool has_more = true; has_more; has_more = coordinator_->work()) {
      while (const auto write = coordinator_->take_write()) {
        const bool is_stored =
            !(write->starts.empty() ? store_.run(write->command()) : store_.run(write->starts_command()));
        coordinator_->on_written("g", is_stored);
      }
    }
  }

  void pass(std::uint64_t duration_ms) {
    for (const std::uint64_t end_ms = now_ms_ + duration_ms; now_ms_ < end_ms; settle()) {
      now_ms_ += GroupEnvironment::step_ms_max;
      coordinator_->advance(GroupEnvironment::step_ms_max);
      if (const auto order = letter_order_.lock()) (*order)();
      coordinator_->with_share_group(store_, "g", Coordinator::IfAbsent::fail, [](ShareGroup&) {});
    }
  }

  // The changes of `use` are lost if the leader changes before settle().
  void in_group(const std::function<void(ShareGroup&)>& use) {
    const auto create = Coordinator::IfAbsent::create;
    coordinator_->with_share_group(store_, "g", create,
                                   [](ShareGroup& group) { group.keep_for_http_workers(); });
    settle();
    EXPECT_TRUE(coordinator_->with_share_group(store_, "g", create, use));
  }

  // ---- the worker

  std::optional<JobReceipt> take() {
    const LockOwner owner{JobReceipt::owner_mark | ++takes_};
    if (store_.find("g") == nullptr)
      in_group([](ShareGroup& group) { group.add_topic("g", {}, [](auto&&) {}); });
    for (ShareQueue::Acquired acquired;;) {
      ShareQueue::Claim claim;
      in_group([&](ShareGroup& group) {
        group.queue().wait(
            {partitions_, 1, false, [&claim](const auto& found) { claim = found.value(); }, owner});
      });
      settle();
      if (claim.empty()) return std::nullopt;
      service::ReadResult result = read(claim);
      in_group([&](ShareGroup& group) {
        acquired = group.queue().deliver(claim, result, {group.lock_for(owner), 1, false});
      });
      if (acquired.empty()) continue;
      const auto& [id, ranges] = *acquired.begin();
      if (ranges.front().delivery_count == 5) ++last_attempts_;
      return JobReceipt{id, static_cast<Offset>(ranges.front().first_offset),
                        static_cast<std::uint64_t>(owner)};
    }
  }

  // Returns false if no job was available.
  bool work() {
    const auto job = take();
    if (!job) return false;
    Fate& fate = logs_.at(job->partition).records.at(job->offset).fate;
    EXPECT_TRUE(fate == Fate::pending || fate == Fate::unconfirmed) << "the record is no unfinished job";
    if (has_faults_ && one_in(20)) return true;
    auto verdict = is_outage_ ? AcknowledgeType::release : AcknowledgeType::accept;
    if (has_faults_ && one_in(20)) verdict = AcknowledgeType::reject;
    const bool is_lost = has_faults_ && one_in(60);
    if (verdict != AcknowledgeType::release) fate = is_lost ? Fate::unconfirmed : Fate::settled;
    in_group([&](ShareGroup& group) {
      group.queue().settle(job->partition, job->offset, verdict, group.lock_for(LockOwner{job->owner}));
    });
    is_lost ? change_leader() : settle();
    return true;
  }

  std::mt19937_64 random_;
  const Maker maker_;
  bool has_faults_ = true;
  bool is_outage_ = false;
  std::uint64_t now_ms_ = 1'000'000;
  state::ConsumerGroups store_;
  TopicTablePtr topics_;
  std::vector<PartitionId> partitions_;
  std::map<PartitionId, Log> logs_{{letters_id, {}}};
  Offset redriven_ = 0;
  std::vector<std::weak_ptr<std::function<void()>>> watchers_;
  std::weak_ptr<std::function<void()>> letter_order_;
  std::uint32_t leader_epoch_ = 0;
  std::unique_ptr<Coordinator> coordinator_;
  std::uint64_t takes_ = 0;
  std::uint64_t last_attempts_ = 0;
};

TEST(ShareDefaults, NoJobIsDropped) {
  constexpr std::uint64_t histories = 30;
  // With --gtest_repeat, each round takes the next seeds.
  static std::uint64_t seed = 0;
  std::uint64_t last_attempts = 0;
  for (std::uint64_t count = 0; count < histories && !HasFailure(); ++count) {
    SCOPED_TRACE("seed " + std::to_string(++seed));
    History history(seed);
    history.run();
    last_attempts += history.last_attempts();
  }
  EXPECT_GT(last_attempts, 10 * histories);
}

}  // namespace
}  // namespace bellwether::kafka::share_defaults_test
