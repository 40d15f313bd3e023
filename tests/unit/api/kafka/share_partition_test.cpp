// The rules of one partition in a share group (docs/internals/share-groups.md).
#include "api/kafka/share/share_partition.hpp"

#include <gtest/gtest.h>

#include <random>

namespace bellwether::kafka::share_partition_test {
namespace {

using enum AcknowledgeType;

constexpr RecordLock ann{LockOwner{1}, 100};
constexpr RecordLock bob{LockOwner{2}, 200};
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
  SharePartition partition{settings, 0, {}};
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

  SharePartition next(settings, partition.start(), store());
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
