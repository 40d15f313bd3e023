#include "node/reading/partition_reads.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <tuple>

#include "node/reading/retention_runner.hpp"
#include "partition_reads_fixture.hpp"

namespace bellwether::node::member_parts_test {
namespace {

TEST_F(PartitionReadsTest, ReadsTheDiskAndThenMemoryInTheOrderOfTheLog) {
  model_.add_groups({{.part = 1, .count = 3}, {.part = 0}, {.part = 2}});
  model_.add_groups({{.part = 0, .count = 2}, {.part = 1}});
  start();
  decide({{.part = 2}, {.part = 0, .is_record_batch = true}, {.part = 1}});
  decide({{.part = 1}});
  const service::ReadResult all = read({{two, 1}, {messages_part, 2}, {one, 1}});
  EXPECT_EQ(texts_of(all.batches), texts_of(model_.batches_from({{two, 1}, {messages_part, 2}, {one, 1}})));
  EXPECT_EQ(all.partitions[0].next, 2u);
  EXPECT_EQ(all.partitions[1].next, 4u);
  EXPECT_EQ(all.partitions[2].bounds, (service::PartitionBounds{0, 6}));
  const service::ReadResult first = read({{two, 1}, {one, 1}}, {.bytes_max = 1});
  EXPECT_EQ(texts_of(first.batches), texts_of({model_.batches().front()}));
  EXPECT_EQ(first.partitions[0].next, 1u);
}

TEST_F(PartitionReadsTest, ConsumersAtTheEndShareOneReadWhileItIsStillTheRightOne) {
  start();
  decide({{.part = 1}, {.part = 1}, {.part = 2}});
  const auto count_and_lease = [&](service::ReadPosition from, const service::ReadLimits& limits = {}) {
    const service::ReadResult result = read({from}, limits);
    return std::pair(static_cast<int>(result.batches.size()), result.lease != nullptr);
  };
  EXPECT_EQ(count_and_lease({one, 0}), std::pair(2, true));
  EXPECT_EQ(count_and_lease({one, 0}), std::pair(2, false));
  EXPECT_EQ(texts_of(read_->batches), texts_of(model_.batches_from({{one, 0}})));
  EXPECT_EQ(count_and_lease({one, 0, 1}), std::pair(1, true));
  EXPECT_EQ(count_and_lease({one, 0}, {.bytes_max = 1}), std::pair(1, true));
  EXPECT_EQ(count_and_lease({one, 0}, {.batches_max = 1}), std::pair(1, true));
  decide({{.part = 1}});
  EXPECT_EQ(count_and_lease({one, 0}), std::pair(3, true));
  EXPECT_EQ(count_and_lease({one, 0}, {.wants_runs = true}), std::pair(2, true));
  EXPECT_EQ(count_and_lease({one, 1}, {.wants_runs = true}), std::pair(2, true));
  EXPECT_EQ(count_and_lease({two, 0}), std::pair(1, true));
}

// Partition one has four batches on the disk, and a pass over the first three has begun.
class CompactedPartsTest : public PartitionReadsTest {
 protected:
  CompactedPartsTest() {
    model_.add(RaiseLevel{state::retention_level});
    model_.add(SetLog{"orders", 2, 0, "cleanup.policy=compact\n"});
    for (int batch = 0; batch < 4; ++batch) model_.add_groups({{.part = 1}});
    model_.add_groups({{.part = 2}});
    model_.add(Batch{{}, PassStep{.partition = one, .to = 3}});
    start();
  }
  // Only the batch at offset 1 survives, and the disk loses the originals at once.
  void finish_pass() {
    const PartitionId generation = model_.topics().find(one)->new_copy.id;
    model_.add(Batch{{copy_of(survivor(), generation)}, PassStep{one, generation, 0, 3}}, {survivor().bytes});
    decide();
    topic_.the_base.index = model_.batches()[2].index;
  }
  const StoredBatch& survivor() const { return model_.batches()[1]; }
};

TEST_F(CompactedPartsTest, AReadThatAPassOvertakesIsRepeated) {
  begin_read({{one, 0}});
  finish_pass();
  settle();
  ASSERT_EQ(read_.value().batches.size(), 1u);
  const StoredBatch copy = read_->batches[0];
  EXPECT_EQ(std::tuple(copy.part, copy.offset, copy.time_ms), std::tuple(one, 1u, survivor().time_ms));
  EXPECT_EQ(read({{one, read_->partitions[0].next}}).batches.at(0).offset, 3u);
}

TEST_F(CompactedPartsTest, AnOvertakenPartitionKeepsItsOffsetWhileOthersAreServed) {
  begin_read({{one, 0}, {two, 0}});
  finish_pass();
  settle();
  EXPECT_EQ(texts_of(read_.value().batches), texts_of({model_.batches().back()}));
  EXPECT_EQ(read_->partitions[0].next, 0u);
}

TEST_F(CompactedPartsTest, ASearchGoesByTheOriginalTimesAndIsRepeatedIfAPassOvertakesIt) {
  Offset found = 0;
  partitions().find_times({{one, survivor().time_ms}}, service::own_work,
                          [&](const auto& times) { found = times.value().at(0).offset; });
  finish_pass();
  settle();
  EXPECT_EQ(found, 1u);
  EXPECT_EQ(find_time(one, 0).time_ms, survivor().time_ms);
  EXPECT_EQ(find_time(one, survivor().time_ms + 1).offset, 3u);
}

// Each of 200 fetches once read 8 MiB side by side, and no budget counted them.
TEST_F(PartitionReadsTest, OnlyAFewReadsAreAtTheDiskAtOnce) {
  model_.add_groups({{.part = 1}});
  start();
  std::vector<int> finished;
  for (int reader = 0; reader < 7; ++reader)
    partitions().read({{one, 0}}, {}, service::own_work,
                      [&finished, reader](const auto&) { finished.push_back(reader); });
  EXPECT_EQ(topic_.reads.size(), ReadBudget::reads_at_once_max);
  settle();
  EXPECT_EQ(finished, (std::vector{0, 1, 2, 3, 4, 5, 6}));
}

TEST_F(PartitionReadsTest, AReadWaitsWhileOthersHoldTheMemoryUnlessItNeedsLittleFromTheCache) {
  limits_.clients_bytes_max = 100'000;
  model_.add_groups({{.part = 1, .bytes = 50'000}});
  start();
  decide({{.part = 2, .bytes = 50'000}});
  decide({{.part = 2}});
  for (const PartitionId partition : {one, two}) {
    auto lease = read({{partition, 0}}).lease;
    EXPECT_TRUE(read({{partition, 0}}, {.is_follow_up = true}).batches.empty());
    EXPECT_TRUE(read({{partition, 0}}, {.wait_until = ReadBudget::Clock::now()}).batches.empty());
    EXPECT_EQ(read({{two, 1}}).batches.size(), 1U);
    begin_read({{partition, 0}});
    settle();
    EXPECT_FALSE(read_);
    lease.reset();
    for (io_.restart(); !read_; io_.restart()) {
      topic_.let_reads_through();
      io_.run_one();
    }
    EXPECT_EQ(read_->batches.at(0).offset, 0U);
    read_.reset();
  }
}

TEST_F(PartitionReadsTest, AReaderAtTheEndNeverTouchesTheDiskAndGetsNothingUndecided) {
  model_.add_groups({{.part = 1}, {.part = 0}, {.part = 2}});
  start();
  decide({{.part = 1}, {.part = 0}});
  model_.add_groups({{.part = 1}, {.part = 0}, {.part = 2}});
  accept(model_.last() - 1);
  begin_read({{one, 1}, {two, 1}, {messages_part, 1}, {one, 1}});
  ASSERT_TRUE(read_);
  EXPECT_EQ(texts_of(read_->batches), texts_of({model_.batches()[3], model_.batches()[4]}));
}

TEST_F(PartitionReadsTest, LeavesNothingOutThatMemoryLetsGoWhileTheDiskIsRead) {
  model_.add_groups({{.part = 1}});
  start();
  decide({{.part = 1}});
  const Index let_go = model_.last();
  begin_read({{one, 0}});
  while (engine_->cache().has(let_go)) decide({{.part = 2, .bytes = 4 * limits::mib}});
  decide({{.part = 1}});
  settle();
  EXPECT_EQ(texts_of(read_.value().batches), texts_of({model_.batches().front()}));
  EXPECT_EQ(read_->partitions[0].next, 1u);
  EXPECT_EQ(texts_of(read({{one, 1}}).batches), texts_of(model_.batches_from({{one, 1}})));
}

// The answers of a step are given before its entries are in the cache, and a front end may read as soon as it is answered.
TEST_F(PartitionReadsTest, AReadWithinAStepGetsWhatThatStepHasDecided) {
  start();
  model_.add_groups({{.part = 1}});
  {
    const auto step = engine_->step();
    accept(model_.last());
    begin_read({{one, 0}});
  }
  settle();
  EXPECT_EQ(texts_of(read_.value().batches), texts_of(model_.batches()));
}

TEST_F(PartitionReadsTest, GoesOverTheGapOfARecoveryAlsoIfNothingFollowsIt) {
  model_.add_groups({{.part = 1}, {.part = 2}});
  model_.recover();
  model_.add(AddMember{NodeId{3}, "third", "127.0.0.1:3", 0, true});
  start();
  decide({{.part = 1}});
  const service::ReadResult found = read({{one, 1}, {two, 1}});
  EXPECT_EQ(texts_of(found.batches), texts_of({model_.batches().back()}));
  EXPECT_EQ(found.partitions[1].next, state::offsets_passed_over + 1);
}

TEST_F(PartitionReadsTest, APartBeginsBehindTheBaseAndBehindItsTrim) {
  model_.add_groups({{.part = 1, .count = 3}, {.part = 0}});
  start(model_.last());
  EXPECT_EQ(partitions().span(one, service::own_work), (service::PartitionBounds{3, 3}));
  EXPECT_EQ(partitions().span(messages_part, service::own_work), (service::PartitionBounds{1, 1}));
  decide({{.part = 1, .count = 2}, {.part = 2, .count = 2}});
  const Index base = model_.last();
  decide({{.part = 2, .count = 5}});
  model_.add(TrimLog{orders(), {4, 4}});
  decide();
  EXPECT_EQ(partitions().span(one, service::own_work), (service::PartitionBounds{4, 5}));
  compact(base);
  EXPECT_EQ(partitions().span(one, service::own_work), (service::PartitionBounds{5, 5}));
  EXPECT_EQ(partitions().span(two, service::own_work), (service::PartitionBounds{4, 7}));
  const service::ReadResult found = read({{one, 4}, {two, 4}, {PartitionId{9}, 0}});
  EXPECT_EQ(found.partitions[0].error, service::ReadError::dropped);
  EXPECT_EQ(found.partitions[2].error, service::ReadError::unknown);
  EXPECT_EQ(texts_of(found.batches), texts_of({model_.batches().back()}));
  EXPECT_EQ(find_time(two, 0).offset, 4u);
}

TEST_F(PartitionReadsTest, WhatIsDroppedWhileTheDiskIsReadIsNoGap) {
  model_.add_groups({{.part = 1}});
  model_.add_groups({{.part = 1}, {.part = 2}});
  start();
  begin_read({{one, 0}, {two, 0}});
  compact(model_.last() - 1);
  settle();
  EXPECT_EQ(read_.value().partitions[0].error, service::ReadError::dropped);
  EXPECT_EQ(texts_of(read_->batches), texts_of({model_.batches().back()}));
}

TEST_F(PartitionReadsTest, APartThatCannotBeReadGetsNothingFromBehindTheDamage) {
  model_.add_groups({{.part = 1}});
  start();
  decide({{.part = 1}, {.part = 2}});
  topic_.is_damaged = true;
  const service::ReadResult found = read({{one, 0}, {two, 0}});
  EXPECT_EQ(found.partitions[0].error, service::ReadError::unreadable);
  EXPECT_EQ(found.partitions[0].next, 0u);
  EXPECT_EQ(texts_of(found.batches), texts_of({model_.batches().back()}));
  EXPECT_EQ(find_time(one, 0).error, service::ReadError::unreadable);
}

TEST_F(PartitionReadsTest, FindsTheFirstMessageOfATimeAlsoWhereClocksStepBack) {
  const auto add_at = [this](std::uint64_t time_ms) {
    model_.time_ms = time_ms - 1;
    model_.add_groups({{.part = 1}, {.part = 0}});
  };
  for (const std::uint64_t time_ms : {2'010u, 2'020u}) add_at(time_ms);
  start();
  for (const std::uint64_t time_ms : {2'015u, 2'050u, 2'030u, 2'060u}) add_at(time_ms);
  decide();
  for (const PartitionId partition : {one, messages_part}) {
    EXPECT_EQ(find_time(partition, 2'011).offset, 1u);
    EXPECT_EQ(find_time(partition, 2'030).time_ms, 2'050u);
    EXPECT_EQ(find_time(partition, 2'051).offset, 5u);
    EXPECT_EQ(find_time(partition, 2'061).offset, 6u);
    EXPECT_EQ(find_time(partition, 2'061).time_ms, std::nullopt);
    EXPECT_EQ(find_time(partition, 0).time_ms, 2'010u);
  }
  topic_.is_damaged = true;
  EXPECT_EQ(find_time(one, 0).time_ms, 2'010u) << "the oldest message is remembered";
}

TEST_F(PartitionReadsTest, AllPartsOfAClusterAreReadAndSearchedInOneRequest) {
  for (int topic = 0; topic < 39; ++topic) model_.add(SetLog{"log" + std::to_string(topic), 256});
  start();
  std::vector<service::ReadPosition> from;
  std::vector<service::TimeLookup> since;
  std::vector<LogOfParts::NewGroup> batches;
  for (auto partition = static_cast<std::uint32_t>(model_.topics().named_partitions()); partition > 0;
       --partition) {
    from.push_back({PartitionId{partition}, 0});
    since.push_back({PartitionId{partition}, 1});
    batches.push_back({.part = partition});
    if (partition % 4 == 1) model_.add_groups(std::exchange(batches, {}));
  }
  decide();
  std::vector<StoredBatch> all;
  for (service::ReadResult found = read(from); !found.batches.empty(); found = read(from)) {
    EXPECT_LE(found.batches.size(), service::ReadLimits{}.batches_max);
    all.insert(all.end(), found.batches.begin(), found.batches.end());
    for (std::size_t at = 0; at < from.size(); ++at) from[at].offset = found.partitions[at].next;
  }
  EXPECT_EQ(texts_of(all), texts_of(model_.batches()));
  std::vector<service::OffsetAndTime> times;
  partitions().find_times(since, service::own_work, [&](auto found) { times = std::move(found).value(); });
  settle();
  EXPECT_TRUE(std::ranges::equal(times, all, {}, &service::OffsetAndTime::time_ms, &StoredBatch::time_ms));
}

TEST_F(PartitionReadsTest, TheDiskIsUnreadableUntilTheStateByWhichItWasCleanedIsDecided) {
  model_.add_groups({{.part = 1}});
  start();
  begin_read({{one, 0}});
  topic_.the_archive =
      std::make_shared<storage::Manifest>(storage::Manifest{.cleaned_at = model_.batches().back().index + 1});
  settle();
  EXPECT_TRUE(read_.value().batches.empty());
  EXPECT_EQ(std::tuple(read_->partitions[0].error, read_->partitions[0].next),
            std::tuple(service::ReadError::unreadable, 0u));
  decide({{.part = 2}});
  EXPECT_EQ(read({{one, 0}}).batches.size(), 1u);
}

TEST_F(PartitionReadsTest, AWaiterIsWokenOnceAndByItsOwnPartsAlone) {
  start();
  int both = 0, other = 0, ahead = 0, gone = 0;
  auto waits_no_more = wait({{one, 0}}, gone);
  const auto waits_for_both = wait({{one, 0}, {messages_part, 0}}, both);
  const auto waits_for_other = wait({{two, 0}}, other);
  const auto waits_ahead = wait({{one, 1}}, ahead);
  decide({{.part = 1}, {.part = 0}});
  waits_no_more.reset();
  settle();
  EXPECT_EQ(std::tuple(both, other, ahead, gone), std::tuple(1, 0, 0, 0));
  decide({{.part = 1}});
  settle();
  EXPECT_EQ(std::tuple(both, other, ahead, gone), std::tuple(1, 0, 1, 0));
}

TEST_F(PartitionReadsTest, WhoWaitsForWhatIsThereIsWokenButNotWithinTheCall) {
  model_.add_groups({{.part = 1}});
  start();
  int woken = 0;
  const auto waits = wait({{two, 0}, {one, 0}}, woken);
  EXPECT_EQ(woken, 0);
  settle();
  EXPECT_EQ(woken, 1);
}

TEST_F(PartitionReadsTest, AChangeOrTheRemovalOfALogWakesItsWaitersAndTheEndWakesAll) {
  start();
  int changed = 0, removed = 0, other = 0;
  const auto waits_for_other = wait({{messages_part, 0}}, other);
  auto waits = wait({{two, 0}}, changed);
  model_.add(SetLog{"orders", 3});
  decide();
  settle();
  waits = wait({{two, 0}}, removed);
  model_.add(RemoveLog{orders()});
  decide();
  settle();
  EXPECT_EQ(std::tuple(changed, removed, other), std::tuple(1, 1, 0));
  waits = wait({{messages_part, 0}}, changed);
  member_->end();
  waits.reset();
  settle();
  EXPECT_EQ(std::tuple(changed, removed, other), std::tuple(1, 1, 1));
  waits = wait({{messages_part, 0}}, changed);
  member_.reset();
  settle();
  EXPECT_EQ(changed, 1) << "a waiter may outlive the member";
}

TEST_F(PartitionReadsTest, AGrantReadsOnlyThePartsOfItsLogs) {
  start();
  const auto grant = std::make_shared<const access::Grant>(access::Grant::read("billing read=ord").value());
  std::vector<std::optional<ErrorCode>> codes;
  const auto note = [&](const auto& answer) {
    codes.push_back(answer ? std::nullopt : std::optional(answer.error().code));
  };
  partitions().read({{one, 0}, {two, 0}}, {}, grant, note);
  partitions().read({{one, 0}, {messages_part, 0}}, {}, grant, note);
  partitions().find_times({{messages_part, 0}}, grant, note);
  EXPECT_EQ(codes,
            (std::vector<std::optional<ErrorCode>>{std::nullopt, ErrorCode::refused, ErrorCode::refused}));
  EXPECT_TRUE(partitions().span(one, grant));
  EXPECT_FALSE(partitions().span(messages_part, grant));
  EXPECT_FALSE(partitions().wait({{messages_part, 0}}, grant, [] {}));
}

class RetentionRunnerTest : public PartitionReadsTest {
 protected:
  void look(std::uint64_t now_ms) {
    if (!retention_)
      retention_.emplace(never_run_, topics_, *engine_, [this](const state::Topic& topic, const auto& done) {
        done(groups_ ? std::optional(state::job_holds(*groups_, topic.name, topic.partitions))
                     : std::nullopt);
      });
    retention_->look(now_ms);
    settle();
  }

  asio::io_context never_run_;
  std::optional<state::ConsumerGroups> groups_{std::in_place};
  std::optional<RetentionRunner> retention_;
};

TEST_F(RetentionRunnerTest, TheLeaderTrimsWhatIsOlderThanTheRetentionAndNothingElse) {
  model_.add(SetLog{"orders", 3, 5'000});
  model_.add(SetLog{"forever", 1});
  model_.time_ms = 10'000;
  model_.add_groups({{.part = 1, .count = 2}, {.part = 2}, {.part = 4}, {.part = 0}});
  model_.time_ms = 20'000;
  model_.add_groups({{.part = 1}, {.part = 3}});
  start();
  look(15'001);
  topics_.leads = false;
  look(17'000);
  EXPECT_TRUE(topics_.trims.empty());
  topics_.leads = true;
  look(18'000);
  look(18'500);
  ASSERT_EQ(topics_.trims.size(), 1u);
  EXPECT_EQ(topics_.trims[0].id, orders());
  EXPECT_EQ(topics_.trims[0].firsts, (std::vector<Offset>{2, 1, 0}));
}

TEST_F(RetentionRunnerTest, AgeDeletesNoUnfinishedJobOfATopicThatKeepsThem) {
  model_.add(RaiseLevel{state::kept_jobs_level});
  model_.add(SetLog{"orders", 3, 5'000, "share.keep.unfinished=true\n"});
  model_.time_ms = 10'000;
  model_.add_groups({{.part = 1, .count = 5}, {.part = 2, .count = 5}, {.part = 3, .count = 5}});
  start();
  const auto commit = [this](const char* group, std::uint32_t partition, Offset offset, bool is_share) {
    ASSERT_FALSE(groups_->run(
        command::CommitOffsets{group, {{PartitionId{partition}, offset}}, true, {.is_share = is_share}}));
  };
  commit("mailers", 1, 2, true);
  commit("mailers", 2, 5, true);
  commit("billing", 2, 1, false);
  look(20'001);
  ASSERT_EQ(topics_.trims.size(), 1u);
  EXPECT_EQ(topics_.trims[0].firsts, (std::vector<Offset>{2, 5, 0}))
      << "all jobs of the third partition wait";
  const auto hold = retention_->hold_of(*topics_.logs().find("orders"));
  ASSERT_TRUE(hold);
  EXPECT_EQ(hold->group, "mailers");
  EXPECT_EQ(hold->age_ms, 10'000u);

  groups_.reset();
  look(30'000);
  EXPECT_EQ(topics_.trims.size(), 1u) << "nothing is deleted while the groups are unknown";
}

TEST_F(RetentionRunnerTest, WhatOnlyThisMemberHasDroppedIsNotTrimmedForAll) {
  model_.add(SetLog{"orders", 2, 5'000});
  model_.add_groups({{.part = 1}, {.part = 2}});
  model_.add_groups({{.part = 1}});
  start(model_.last() - 1);
  look(6'000);
  EXPECT_TRUE(topics_.trims.empty());
}

TEST_F(RetentionRunnerTest, AThousandLogsTakeTurns) {
  for (std::uint32_t topic = 0; topic < 999; ++topic) {
    model_.add(SetLog{"log" + std::to_string(topic), 1, 1'000});
    model_.add_groups({{.part = 3 + topic}});
  }
  start();
  for (std::uint64_t looks = 1; topics_.trims.size() < 999; ++looks) {
    look(100'000 + 250 * looks);
    ASSERT_EQ(topics_.trims.size(), looks * RetentionRunner::topics_per_look);
  }
  std::set<TopicId> trimmed;
  for (const ChangeTopicRequest& trim : topics_.trims) trimmed.insert(trim.id);
  EXPECT_EQ(trimmed.size(), 999u);
}

}  // namespace
}  // namespace bellwether::node::member_parts_test
