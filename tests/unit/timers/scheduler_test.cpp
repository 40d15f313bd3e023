// The rules of docs/internals/timers.md, one at a time. The simulator's scenario `timers` combines them with failures.
#include "timers/scheduler.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "records/builder.hpp"
#include "records/key_hash.hpp"
#include "records/timer_records.hpp"
#include "records/unpacked.hpp"

namespace bellwether::timers::scheduler_test {
namespace {

using Action = Scheduler::Plan::Action;
using Values = std::vector<std::string>;

constexpr std::uint64_t epoch_ms = 1'900'000'000'000;

class Scheduling : public testing::Test {
 protected:
  Scheduling() {
    EXPECT_TRUE(
        topics_.set({"jobs.timers", 1, 0, "cleanup.policy=compact\ntimers.enable=true\n"}, TopicId{5}));
    EXPECT_TRUE(topics_.set({"jobs", 4, 0, ""}, TopicId{6}));
    lead();
  }

  const state::Partition& partition() {
    return *topics_.find(topics_.find("jobs.timers")->partitions.front());
  }
  void lead(const SchedulerOptions& options = {}) {
    scheduler_ = std::make_unique<Scheduler>(partition().id, partition().next, options);
  }

  void append(const Bytes& bytes, std::uint32_t count) {
    const Group group{
        .count = count, .part = partition().id, .is_record_batch = true, .offset = partition().next};
    ASSERT_NE(topics_.place(group, true), nullptr);
    log_.push_back({group.part, group.offset, count, true, 0, 0, bytes});
    scheduler_->on_appended(log_.back());
  }
  void append(const records::Message& record) {
    records::BatchBuilder builder;
    builder.add(record);
    append(std::move(builder).finish(), 1);
  }
  void set(const std::string& id, std::uint64_t after_ms, const std::string& value = {}) {
    const std::string due = std::to_string(epoch_ms + after_ms);
    append({id, value.empty() ? id : value, {{records::due_header, due}}});
  }
  void hold_from_here() { held_from_ = partition().next; }

  // Follows the plans until the scheduler waits or wants to fire.
  Scheduler::Plan settle(std::uint64_t after_ms) {
    while (true) {
      const Offset stable = std::min(held_from_, partition().next);
      const auto plan =
          scheduler_->plan({partition().first, stable, partition().next, epoch_ms + after_ms, may_fire_});
      if (plan.action != Action::work) return plan;
      std::vector<ReadResult> results;
      for (const Read& read : plan.reads) {
        results.push_back({read.offset,
                           stable,
                           {std::ranges::upper_bound(log_, read.offset, {}, &StoredBatch::next),
                            std::ranges::upper_bound(log_, stable, {}, &StoredBatch::next)}});
      }
      scheduler_->prepare(std::move(results));
      scheduler_->work();
    }
  }

  // Returns the values of the jobs, partition by partition.
  Values fire() {
    const auto firing = scheduler_->fire(topics_, epoch_ms);
    if (!firing) return {};
    last_ = *firing;
    append(last_.tombstones.bytes, last_.tombstones.count);
    scheduler_->on_fired(true);
    Values values;
    for (const Firing::RecordBatch& batch : last_.jobs) {
      const records::Unpacked jobs(batch.bytes, batch.count);
      for (std::uint32_t at = 0; at < jobs.count(); ++at) values.emplace_back(jobs.value(at).value_or(""));
    }
    return values;
  }
  Values fire_at(std::uint64_t after_ms) {
    return settle(after_ms).action == Action::fire ? fire() : Values();
  }

  state::Topics topics_;
  std::vector<StoredBatch> log_;
  std::unique_ptr<Scheduler> scheduler_;
  Offset held_from_ = UINT64_MAX;
  bool may_fire_ = true;
  Firing last_;
};

TEST_F(Scheduling, TimersFireByTimeAndThenByOffsetAndNeverEarly) {
  lead({.entry_timers_max = 1});
  set("late", 20);
  set("first", 10);
  set("second", 10);
  EXPECT_EQ(settle(9).until_ms, epoch_ms + 10);
  EXPECT_EQ(fire_at(19), Values{"first"});
  EXPECT_EQ(fire_at(19), Values{"second"});
  EXPECT_EQ(fire_at(19), Values{});
  EXPECT_EQ(fire_at(20), Values{"late"});
  lead();
  EXPECT_EQ(fire_at(99), Values{});
}

TEST_F(Scheduling, TheJobHasItsKeyItsOtherHeadersAndThatKeysPartition) {
  const std::string due = std::to_string(epoch_ms);
  append({"id",
          "job",
          {{"a", "1"}, {records::due_header, due}, {records::job_key_header, "ada"}, {"b", std::nullopt}},
          5});
  ASSERT_EQ(fire_at(0), Values{"job"});
  const records::Message job{"ada", "job", {{"a", "1"}, {"b", std::nullopt}}, epoch_ms};
  EXPECT_EQ(records::Unpacked(last_.jobs.front().bytes, 1).message(0), job);
  EXPECT_EQ(last_.jobs.front().partition, topics_.find("jobs")->partitions[records::hash_of_key("ada") % 4]);
  EXPECT_EQ(records::Unpacked(last_.tombstones.bytes, 1).key(0), "id");
}

TEST_F(Scheduling, ARecordThatComesAfterTheSelectionKeepsItsTimerFromFiring) {
  set("moved", 0);
  set("cancelled", 0);
  set("kept", 0);
  ASSERT_EQ(settle(0).action, Action::fire);
  set("moved", 50, "later");
  append({.key = "cancelled"});
  EXPECT_EQ(fire(), Values{"kept"});
  EXPECT_EQ(fire_at(50), Values{"later"});
}

TEST_F(Scheduling, ABatchThatIsTooLargeToCheckAtOnceGoesToTheWorker) {
  lead({.checked_at_once = {}});
  set("cancelled", 0);
  set("kept", 0);
  ASSERT_EQ(settle(0).action, Action::fire);
  append({.key = "cancelled"});
  EXPECT_EQ(fire(), Values{});
  EXPECT_TRUE(scheduler_->has_due_timers());
  EXPECT_EQ(fire_at(0), Values{"kept"});
}

TEST_F(Scheduling, AnOpenTransactionDelaysItsOwnIdsAndAfterAFailoverEverything) {
  set("touched", 0);
  set("free", 0);
  set("next", 10);
  hold_from_here();
  append({.key = "touched"});
  EXPECT_EQ(fire_at(0), Values{"free"});
  EXPECT_EQ(settle(0).until_ms, epoch_ms + 10);
  EXPECT_EQ(scheduler_->status().pending, 2U);
  lead();
  EXPECT_EQ(fire_at(10), Values{});
  // The transaction is aborted.
  log_[3].bytes = {};
  held_from_ = UINT64_MAX;
  EXPECT_EQ(fire_at(10).size(), 2U);
}

TEST_F(Scheduling, NothingFiresWhileMoreIsUnreadThanIsRemembered) {
  for (const SchedulerOptions& options : {SchedulerOptions{.appended_bytes_max = 0}, {.unread_ids_max = 0}}) {
    lead(options);
    set("id", 0);
    hold_from_here();
    append({.key = "other"});
    EXPECT_EQ(fire_at(0), Values{});
    held_from_ = UINT64_MAX;
    EXPECT_EQ(fire_at(0), Values{"id"});
  }
}

TEST_F(Scheduling, ATimerWhoseRecordIsGoneIsDropped) {
  set("trimmed", 10);
  set("compacted", 10);
  set("kept", 10);
  settle(0);
  log_.erase(log_.begin() + 1);
  ASSERT_TRUE(topics_.trim({TopicId{5}, {1}}));
  EXPECT_EQ(fire_at(10), Values{"kept"});
  settle(10);
  EXPECT_EQ(scheduler_->status().pending, 0U);
}

TEST_F(Scheduling, AnInvalidRecordIsCountedAndReplacesItsTimer) {
  set("id", 0);
  append({"id", "no time"});
  append({std::nullopt, "no id"});
  EXPECT_EQ(fire_at(0), Values{});
  EXPECT_EQ(scheduler_->status().invalid, 2U);
}

TEST_F(Scheduling, AnEntryEndsWithTheTimerThatReachesItsSize) {
  for (const char* id : {"a", "b", "c"}) set(id, 0, std::string(600'000, 'x'));
  EXPECT_EQ(fire_at(0).size(), 2U);
  EXPECT_EQ(fire_at(0).size(), 1U);
}

TEST_F(Scheduling, TimersWaitWhileTheLeaderWouldRefuseTheirJobs) {
  set("id", 0);
  may_fire_ = false;
  EXPECT_EQ(settle(0).action, Action::wait);
  may_fire_ = true;
  ASSERT_EQ(settle(0).action, Action::fire);
  ASSERT_TRUE(scheduler_->fire(topics_, epoch_ms));
  EXPECT_EQ(settle(0).action, Action::wait);
  scheduler_->on_fired(false);
  EXPECT_EQ(fire_at(0), Values{"id"});
}

}  // namespace
}  // namespace bellwether::timers::scheduler_test
