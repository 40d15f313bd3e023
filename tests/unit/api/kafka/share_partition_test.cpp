// The rules of one partition in a share group (docs/internals/share-groups.md).
#include "api/kafka/share/share_partition.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "protocol/job_calls.hpp"

namespace bellwether::kafka::share_partition_test {
namespace {

using enum AcknowledgeType;

constexpr RecordLock ann{LockOwner{1}, 100};
constexpr RecordLock bob{LockOwner{2}, 200};
constexpr RecordLock by_http{LockOwner{JobReceipt::owner_mark | 1U}, 100};
constexpr RecordLock other_by_http{LockOwner{JobReceipt::owner_mark | 2U}, 300};
constexpr Offset after_restore = 250'000'000'000'000;

AcknowledgementBatch range(std::int64_t first, std::int64_t last, const std::vector<AcknowledgeType>& types) {
  std::string bytes;
  for (const AcknowledgeType type : types) bytes += static_cast<char>(type);
  return {first, last, Bytes::of(bytes)};
}

struct SharePartitionRules : testing::Test {
  // Returns the locked ranges as "FIRST-LAST#ATTEMPT". The batches lie between the bounds.
  std::string deliver(const std::vector<Offset>& bounds, Delivery delivery = {ann, 500}) {
    std::vector<AcquiredRecords> acquired;
    for (std::size_t at = 1; at < bounds.size(); ++at)
      partition.lock(bounds[at - 1], bounds[at], delivery, acquired);
    std::string text;
    for (const auto& [first, last, count] : acquired)
      text += (text.empty() ? "" : " ") + std::to_string(first) + "-" + std::to_string(last) + "#" +
              std::to_string(count);
    return text;
  }
  Code acknowledge(std::int64_t first, std::int64_t last, AcknowledgeType type,
                   const RecordLock& lock = ann) {
    return partition.acknowledge(std::vector{range(first, last, {type})}, lock);
  }
  std::string store() {
    std::string metadata = partition.begin_write();
    partition.end_write();
    return metadata;
  }
  void crash() {
    partition.release_all({ann.owner});
    store();
  }

  ShareSettings settings;
  LockLedger ledger;
  SharePartition partition{settings, ledger, 0, {}};
};

TEST_F(SharePartitionRules, OnlyTheStrictModeAndTheWindowSplitABatch) {
  settings.window = 100;
  EXPECT_EQ(deliver({0, 10, 20}, {ann, 3, false}), "0-2#1");
  EXPECT_EQ(deliver({0, 10, 20}, {bob, 3}), "3-9#1");
  EXPECT_EQ(deliver({10, 150}), "10-99#1");
  EXPECT_EQ(acknowledge(10, 99, accept), Code::none);
  EXPECT_EQ(partition.available(150).count, 0U);
  EXPECT_EQ(acknowledge(0, 2, accept), Code::none);
  EXPECT_EQ(deliver({10, 150}), "100-102#1");
}

TEST_F(SharePartitionRules, AWindowOfUnfinishedRecordsPassesAStuckOneAndAReadCoversOneStretch) {
  settings.counts_unfinished = true;
  settings.window = 100;
  EXPECT_EQ(deliver({0, 1}, {bob, 1}), "0-0#1");
  for (std::int64_t first = 1; first < 9'901; first += 99) {
    EXPECT_EQ(deliver({0, 20'000}), std::to_string(first) + "-" + std::to_string(first + 98) + "#1");
    EXPECT_EQ(acknowledge(first, first + 98, accept), Code::none);
  }
  EXPECT_EQ(partition.available(20'000, 5).stretch, 5U);
  acknowledge(0, 0, release, bob);
  store();
  const auto [first, count, stretch, needs_keys] = partition.available(20'000, 5);
  EXPECT_EQ(std::tuple(partition.start(), first, count, stretch), std::tuple(0U, 0U, 1U, 1U));
}

TEST_F(SharePartitionRules, ADelayReplacesOneBackOffAndAgesIgnoreRenewals) {
  settings.backoff_ms = settings.backoff_ms_max = 10;
  deliver({0, 3}, {{by_http.owner, 5'000, 40}, 3});
  partition.settle(0, release, by_http, 600);
  partition.settle(1, release, by_http, 0);
  partition.settle(2, renew, {by_http.owner, 9'000, 90});
  store();
  partition.expire(100);
  partition.expire(699);
  const auto pending = partition.pending(699, 20);
  ASSERT_EQ(pending.size(), 2U);
  EXPECT_EQ(std::tuple(pending[0].is_locked, pending[0].age_ms, pending[1].is_locked, pending[1].age_ms),
            std::tuple(false, 599U, true, 659U));
  EXPECT_EQ(deliver({0, 3}, {{bob.owner, 5'000}, 3}), "1-1#2");
  partition.expire(700);
  EXPECT_EQ(deliver({0, 3}), "0-0#2");
  acknowledge(0, 0, release);
  store();
  partition.expire(700);
  partition.expire(710);
  EXPECT_EQ(deliver({0, 3}), "0-0#3");
}

TEST_F(SharePartitionRules, AnUnstartedRecordWaitsForItsDelayAndLosesNoAttempt) {
  deliver({0, 1}, {by_http, 1});
  partition.unlock(0, by_http.owner, 600);
  partition.expire(100);
  partition.expire(699);
  EXPECT_EQ(deliver({0, 1}), "");
  partition.expire(700);
  EXPECT_EQ(deliver({0, 1}), "0-0#1");
}

TEST_F(SharePartitionRules, AGroupThatRetriesDropsOnlyRejectedRecords) {
  settings.retries_failed = true;
  settings.attempts = 2;
  EXPECT_EQ(deliver({0, 2}), "0-1#1");
  acknowledge(1, 1, reject);
  crash();
  EXPECT_EQ(deliver({0, 2}), "0-0#2");
  crash();
  partition.expire(0);
  partition.expire(999);
  EXPECT_EQ(deliver({0, 2}), "") << "a repeat waits even without a back-off";
  partition.expire(1'000);
  EXPECT_EQ(deliver({0, 2}), "0-0#2");
  settings.dead_letter_topic = "missing";
  crash();
  partition.finish_failed(partition.failed(), false);
  store();
  partition.expire(1'000);
  partition.expire(2'000);
  EXPECT_EQ(deliver({0, 2}), "0-0#2") << "the record has got no letter";
  EXPECT_EQ(partition.totals(), (state::ShareTotals{.skipped = 1}));
}

TEST_F(SharePartitionRules, RepeatsTakeTurnsWithEachOtherAndWithNewRecords) {
  settings.retries_failed = true;
  settings.attempts = 2;
  deliver({0, 3});
  crash();
  std::string order;
  for (int count = 0; count < 8; ++count) {
    partition.plan_repeats(5);
    const Offset offset = partition.available(5).first;
    EXPECT_THAT(deliver({0, 5}, {by_http, 1, false}), testing::StartsWith(std::to_string(offset)));
    order += std::to_string(offset);
    partition.settle(offset, offset < 3 ? release : accept, by_http, 0);
    store();
  }
  EXPECT_EQ(order, "03142012");
}

TEST_F(SharePartitionRules, ALoadedRecordWaitsOnlyForTheRestOfItsBackOff) {
  settings.backoff_ms = settings.backoff_ms_max = 500;
  deliver({0, 1});
  acknowledge(0, 0, release);
  const std::string metadata = store();
  EXPECT_EQ(SharePartition(settings, ledger, 0, metadata, 500).available(1).count, 1U);
  SharePartition loaded(settings, ledger, 0, metadata, 400);
  loaded.expire(1'000);
  loaded.expire(1'099);
  EXPECT_EQ(loaded.available(1).count, 0U);
  loaded.expire(1'100);
  EXPECT_EQ(loaded.available(1).count, 1U);
}

TEST_F(SharePartitionRules, ADeliveryCostsNoWrite) {
  deliver({0, 10});
  EXPECT_FALSE(partition.take_change());
  EXPECT_EQ(store(), "");
}

TEST_F(SharePartitionRules, AReleasedRecordWaitsForItsOwnWrite) {
  deliver({0, 2});
  acknowledge(0, 0, release);
  partition.begin_write();
  acknowledge(1, 1, release);
  EXPECT_EQ(deliver({0, 2}), "");
  partition.end_write();
  EXPECT_EQ(deliver({0, 2}), "0-0#2");
}

TEST_F(SharePartitionRules, ARecordThatCrashesItsWorkersFailsNoOthers) {
  for (const char* expected : {"0-15#1", "0-15#2", "0-15#3"}) {
    EXPECT_EQ(deliver({0, 16}), expected);
    crash();
  }
  EXPECT_EQ(deliver({0, 16, 20}, {ann, 500, true, 1}), "");
  for (const char* expected : {"0-7#4", "0-0#5"}) {
    EXPECT_EQ(deliver({0, 16, 20}), expected);
    crash();
  }
  EXPECT_EQ(partition.start(), 1U);
  EXPECT_EQ(partition.totals().skipped, 1U);
}

TEST_F(SharePartitionRules, AWorkerThatFetchesAheadGetsNoLastAttemptAndNothingBesideOne) {
  for (int attempt = 1; attempt < settings.attempts; ++attempt) {
    deliver({0, 1});
    crash();
  }
  EXPECT_EQ(deliver({1, 2}), "1-1#1");
  EXPECT_EQ(deliver({0, 1}), "");
  acknowledge(1, 1, accept);
  EXPECT_EQ(deliver({0, 1}), "0-0#5");
  EXPECT_EQ(deliver({2, 3}), "");
  EXPECT_EQ(deliver({2, 3}, {bob, 500}), "2-2#1");
}

TEST_F(SharePartitionRules, TheBackOffDoublesUpToItsMaximumWhileOtherRecordsGoOn) {
  settings.backoff_ms = 10;
  settings.backoff_ms_max = 35;
  std::uint64_t now = 1;
  Offset fresh = 1;
  deliver({0, 1});
  for (const std::uint64_t wait : {10U, 20U, 35U, 35U}) {
    acknowledge(0, 0, release);
    store();
    partition.expire(now);
    partition.expire((now += wait) - 1);
    EXPECT_EQ(deliver({0, fresh + 1}), std::to_string(fresh) + "-" + std::to_string(fresh) + "#1");
    acknowledge(static_cast<std::int64_t>(fresh), static_cast<std::int64_t>(fresh), accept);
    EXPECT_FALSE(ledger.is_empty());
    partition.expire(now);
    EXPECT_EQ(deliver({0, 1}), "0-0#" + std::to_string(++fresh));
  }
  acknowledge(0, 0, release);
  EXPECT_EQ(partition.totals().skipped, 1U);
  EXPECT_TRUE(ledger.is_empty());
}

TEST_F(SharePartitionRules, ANewLeaderBeginsTheBackOffAgain) {
  settings.backoff_ms = 10;
  deliver({0, 1});
  crash();
  LockLedger next_ledger;
  SharePartition next(settings, next_ledger, 0, store());
  for (const auto& [now, available] : {std::pair(500U, 0U), {509U, 0U}, {510U, 1U}}) {
    next.expire(now);
    EXPECT_EQ(next.available(1).count, available);
  }
}

TEST_F(SharePartitionRules, TheWorkerLimitSplitsABatchAndCountsAllPartitions) {
  settings.worker_locks_max = 3;
  SharePartition other(settings, ledger, 0, {});
  Delivery delivery{ann, 1, false};
  std::vector<AcquiredRecords> acquired;
  other.lock(0, 10, delivery, acquired);
  EXPECT_EQ(deliver({0, 10}), "0-1#1");
  EXPECT_EQ(deliver({0, 10}), "");
  EXPECT_EQ(deliver({0, 10}, {bob, 1}), "2-2#1");
  acknowledge(0, 0, accept);
  EXPECT_EQ(deliver({0, 10}), "3-3#1");
}

TEST_F(SharePartitionRules, AReceiptAppliesToItsOwnLock) {
  deliver({0, 4}, {by_http, 4});
  for (const auto& [offset, type] : {std::pair(0U, accept), {1U, reject}, {2U, release}, {3U, renew}})
    EXPECT_EQ(partition.settle(offset, type, {by_http.owner, 200}), std::nullopt);
  store();
  partition.expire(199);
  EXPECT_EQ(std::tuple(partition.start(), partition.totals().skipped, deliver({0, 4})),
            std::tuple(2U, 1U, "2-2#2"));
}

TEST_F(SharePartitionRules, AReceiptOutlivesAFailover) {
  for (const auto& [offset, type] : {std::pair(0U, accept), {1U, reject}, {2U, release}, {3U, renew}})
    EXPECT_EQ(partition.settle(offset, type, by_http), std::nullopt);
  store();
  EXPECT_EQ(std::tuple(partition.start(), partition.totals().skipped, deliver({0, 4})),
            std::tuple(2U, 1U, "2-2#1"));
  EXPECT_EQ(partition.settle(settings.window + 2, accept, by_http), ReceiptRefusal::not_delivered);
}

TEST_F(SharePartitionRules, AReceiptChangesNeitherAnotherWorkersJobNorAFinishedOne) {
  settings.dead_letter_topic = "letters";
  deliver({0, 4}, {other_by_http, 4});
  for (const auto& [offset, type] : {std::pair(0U, accept), {2U, accept}, {3U, reject}})
    partition.settle(offset, type, other_by_http);
  const std::string before = store();
  for (const AcknowledgeType type : {accept, reject, release, renew}) {
    EXPECT_EQ(partition.settle(1, type, by_http), ReceiptRefusal::locked_by_another);
    for (const Offset finished : {0U, 2U, 3U}) {
      EXPECT_EQ(partition.settle(finished, type, by_http),
                type == renew ? std::optional(ReceiptRefusal::finished) : std::nullopt);
    }
  }
  EXPECT_EQ(std::tuple(store(), partition.locked()), std::tuple(before, 1U));
}

TEST_F(SharePartitionRules, ALockCountsAsOverrunOnlyIfItsWorkerIsKnownToLive) {
  deliver({0, 1});
  deliver({1, 2}, {by_http, 1});
  partition.expire(100);
  EXPECT_EQ(partition.take_overruns(), 1U);
  partition.settle(1, accept, by_http);
  EXPECT_EQ(partition.take_overruns(), 1U);
}

TEST(JobReceipts, OnlyTheVeryTextIsReadAndOnlyForItsGroupAndTopic) {
  const JobReceipt receipt{PartitionId{7}, after_restore, JobReceipt::owner_mark | 5U};
  const std::string text = receipt.text("mailers");
  EXPECT_EQ(JobReceipt::read(text, "mailers"), receipt);
  EXPECT_EQ(JobReceipt::read(text, "billing"), std::nullopt);
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = text[at] == '0' ? '1' : '0';
    EXPECT_EQ(JobReceipt::read(changed, "mailers"), std::nullopt);
    EXPECT_EQ(JobReceipt::read(text.substr(0, at), "mailers"), std::nullopt);
  }
  const JobReceipt of_a_session{PartitionId{7}, 0, 1};
  EXPECT_EQ(JobReceipt::read(of_a_session.text("mailers"), "mailers"), std::nullopt);
}

TEST_F(SharePartitionRules, ARenewalPostponesTheExpiryUnlessItIsTurnedOff) {
  deliver({0, 2});
  EXPECT_EQ(acknowledge(1, 1, renew, {ann.owner, 300}), Code::none);
  partition.expire(299);
  store();
  EXPECT_EQ(acknowledge(0, 0, accept), Code::invalid_record_state);
  EXPECT_EQ(deliver({0, 2}, {bob, 9}), "0-0#2");
  settings.allows_renewal = false;
  EXPECT_EQ(acknowledge(1, 1, renew), Code::invalid_record_state);
  partition.expire(300);
  EXPECT_EQ(partition.locked(), 0U);
}

TEST_F(SharePartitionRules, TheRecordsAfterAGapWaitForThoseBeforeIt) {
  deliver({0, 1});
  partition.skip(1, after_restore);
  EXPECT_EQ(deliver({after_restore, after_restore + 1}), "");
  acknowledge(0, 0, accept);
  partition.skip(partition.available(after_restore + 1).first, after_restore);
  EXPECT_EQ(partition.start(), after_restore);
  deliver({after_restore, after_restore + 1});
  EXPECT_EQ(acknowledge(0, INT64_MAX, accept), Code::invalid_request);
  EXPECT_EQ(acknowledge(0, after_restore, accept), Code::none);
}

TEST_F(SharePartitionRules, AFailedRecordOutlivesRetentionAndAFailover) {
  const auto count = [](Offset first, Offset end) { return end - first; };
  settings.dead_letter_topic = "letters";
  deliver({0, 3});
  crash();
  deliver({0, 3});
  acknowledge(1, 1, reject);
  EXPECT_TRUE(partition.failed().empty());
  partition.lose_before(10, count);
  EXPECT_EQ(acknowledge(2, 2, accept), Code::none);

  SharePartition next(settings, ledger, partition.start(), store());
  const auto failed = next.failed();
  ASSERT_EQ(failed.size(), 1U);
  EXPECT_EQ(std::tuple(failed[0].offset, failed[0].state, failed[0].attempts),
            std::tuple(1U, FailedRecord::State::rejected, 2));
  next.finish_failed(failed, true);
  next.lose_before(10, count);
  EXPECT_EQ(next.start(), 10U);
  EXPECT_EQ(next.totals(), (state::ShareTotals{.dead_letters = 1, .lost = 9}));
}

TEST(ShareAcknowledgements, MalformedOnesAreRecognized) {
  const std::vector<std::vector<AcknowledgementBatch>> malformed{
      {range(-1, 0, {accept})},
      {range(2, 1, {accept})},
      {range(0, 0, {})},
      {range(0, 2, {accept, accept})},
      {range(0, 0, {AcknowledgeType{5}})},
      {range(0, 0, {renew})},
      {range(0, 1, {accept}), range(1, 2, {accept})}};
  for (const auto& batches : malformed) EXPECT_FALSE(are_well_formed(batches, false));
  EXPECT_TRUE(are_well_formed(std::vector{range(0, 1, {gap, renew}), range(2, INT64_MAX, {reject})}, true));
}

TEST_F(SharePartitionRules, RandomAcknowledgementsApplyWholeOrNotAtAll) {
  std::seed_seq seed{1};
  std::mt19937 random(seed);
  const auto pick = [&](unsigned count) { return static_cast<std::int64_t>(random() % count); };
  settings.window = 12;
  std::map<Code, int> outcomes;
  for (int step = 0; step < 20'000; ++step) {
    deliver({0, after_restore}, {pick(2) == 0 ? ann : bob, 3, false});
    std::vector<AcknowledgementBatch> batches;
    for (std::int64_t left = pick(3); left >= 0; --left) {
      const std::int64_t first = static_cast<std::int64_t>(partition.start()) + pick(16) - 2;
      batches.push_back(range(first, pick(20) == 0 ? INT64_MAX : first + pick(4) - 1,
                              std::vector(1 + random() % 2, static_cast<AcknowledgeType>(pick(6)))));
    }
    if (!are_well_formed(batches, true)) continue;
    const auto before = std::tuple(partition.start(), partition.locked(), store());
    const Code code = partition.acknowledge(batches, pick(2) == 0 ? ann : bob);
    ++outcomes[code];
    ASSERT_TRUE(code == Code::none || before == std::tuple(partition.start(), partition.locked(), store()));
  }
  EXPECT_EQ(outcomes.size(), 3U);
  EXPECT_GT(partition.start(), settings.window);
}

}  // namespace
}  // namespace bellwether::kafka::share_partition_test
