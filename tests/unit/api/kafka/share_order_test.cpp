// The single rules of order and rate (docs/internals/job-order.md), and their configs.
#include <gtest/gtest.h>

#include "api/kafka/share/delivery_credit.hpp"
#include "api/kafka/share/share_partition.hpp"

namespace bellwether::kafka::share_order_test {
namespace {

using Offsets = std::vector<Offset>;

constexpr LockOwner worker{JobReceipt::owner_mark | 1U};
constexpr LockOwner session{1};

class Ordered : public testing::Test {
 protected:
  // Each letter is the key of a record. A dash stands for no key, and a question mark for a removed record.
  void learn(std::string_view letters, Offset first = 0) {
    KeyRun run{first, {}};
    for (const char letter : letters) {
      run.keys.push_back(letter == '-'   ? RecordKey::none
                         : letter == '?' ? RecordKey::removed
                                         : static_cast<RecordKey>(letter));
    }
    partition_->learn(run);
  }

  Offsets take(LockOwner owner = worker) {
    partition_->unblock();
    Delivery delivery{{owner, now_ + 30'000}, 1'000};
    std::vector<AcquiredRecords> acquired;
    partition_->lock(0, 1'000, delivery, acquired);
    store();
    Offsets offsets;
    for (const AcquiredRecords& range : acquired) {
      for (std::int64_t offset = range.first_offset; offset <= range.last_offset; ++offset)
        offsets.push_back(static_cast<Offset>(offset));
    }
    return offsets;
  }

  std::optional<ReceiptRefusal> settle(Offset offset, AcknowledgeType type) {
    const auto refusal = partition_->settle(offset, type, {worker, now_ + 30'000});
    store();
    return refusal;
  }

  void store() {
    stored_ = partition_->begin_write();
    partition_->end_write();
  }
  void pass(std::uint64_t ms) {
    partition_->expire(now_ += ms);
    store();
  }
  void fail_over(std::uint64_t waited_ms = 0) {
    const Offset start = partition_->start();
    partition_->abandon();
    partition_ = std::make_unique<SharePartition>(settings_, ledger_, start, stored_, waited_ms);
    pass(0);
  }

  ShareSettings settings_{"share.order=key\nshare.partition.max.record.locks=100\n"};
  LockLedger ledger_;
  std::unique_ptr<SharePartition> partition_ = std::make_unique<SharePartition>(settings_, ledger_, 0, "");
  std::string stored_;
  std::uint64_t now_ = 1;
};

TEST_F(Ordered, OnlyTheFirstRecordOfEachKeyAndKeylessRecordsAreDelivered) {
  EXPECT_EQ(take(), Offsets());
  learn("aab--ba");
  EXPECT_EQ(take(), (Offsets{0, 2, 3, 4}));
  settle(0, AcknowledgeType::accept);
  settle(2, AcknowledgeType::release);
  EXPECT_EQ(take(), (Offsets{1, 2}));
}

TEST_F(Ordered, AFailedJobHoldsItsKeyUntilItsDeadLetterIsWritten) {
  settings_.dead_letter_topic = "letters";
  learn("aa");
  take();
  settle(0, AcknowledgeType::reject);
  EXPECT_EQ(take(), Offsets());
  partition_->finish_failed(partition_->failed(), true);
  EXPECT_EQ(take(), Offsets{1});
}

TEST_F(Ordered, BlockedJobsThatFillTheWindowStopThePartition) {
  settings_.counts_unfinished = true;
  learn(std::string(100, 'a') + "b");
  EXPECT_EQ(take(), Offsets{0});
  EXPECT_EQ(partition_->available(101).count, 0U);
  settle(0, AcknowledgeType::accept);
  learn("b", 100);
  EXPECT_EQ(take(), (Offsets{1, 100}));
}

TEST_F(Ordered, ANewLeaderWaitsOneLockForDeliveredJobsAndPassesThemWithOtherKeys) {
  learn("aba");
  take();
  fail_over(10'000);
  learn("abac");
  EXPECT_EQ(take(), Offsets{3});
  settle(1, AcknowledgeType::accept);
  pass(20'000);
  EXPECT_EQ(take(), Offsets());
  pass(500);
  EXPECT_EQ(take(), Offsets{0});
}

TEST_F(Ordered, FailoversUseUpOnlyTheFirstAttempt) {
  for (int count = 0; count < 10; ++count) {
    learn("a");
    ASSERT_EQ(take(), Offsets{0});
    fail_over(60'000);
  }
  EXPECT_EQ(state::ShareWindow::decode(stored_).runs.at(0).record.attempts, 1);
}

TEST_F(Ordered, AJobThatNoWorkerHasBegunIsStoredWithoutAnAttempt) {
  learn("a");
  take();
  partition_->take_change();
  partition_->unlock(0, worker);
  EXPECT_TRUE(partition_->take_change());
  EXPECT_EQ(partition_->begin_write(), "");
}

TEST_F(Ordered, ARunningJobWhoseKeyWasCompactedAwayBlocksAllKeys) {
  learn("a");
  take();
  fail_over();
  partition_->skip(0, 1);
  learn("a-", 1);
  EXPECT_EQ(take(), Offsets{2});
  settle(0, AcknowledgeType::accept);
  EXPECT_EQ(take(), Offsets{1});
}

TEST_F(Ordered, AReceiptFromBeforeAResetLocksNoBlockedJob) {
  EXPECT_EQ(settle(1, AcknowledgeType::renew), ReceiptRefusal::not_delivered);
  learn("aa");
  EXPECT_EQ(settle(1, AcknowledgeType::renew), ReceiptRefusal::not_delivered);
  EXPECT_EQ(settle(0, AcknowledgeType::renew), std::nullopt);
}

TEST_F(Ordered, TheExpiredLockOfADisconnectedWorkerIsNoOverrun) {
  learn("a");
  take(session);
  partition_->disconnect_all({session});
  EXPECT_EQ(take(), Offsets());
  pass(30'000);
  EXPECT_EQ(partition_->take_overruns(), 0U);
  EXPECT_EQ(take(), Offsets{0});
}

std::uint64_t delivered_in_an_hour(std::uint64_t per_hour, std::uint64_t step_ms) {
  DeliveryCredit credit(per_hour, 0);
  std::uint64_t delivered = 0;
  for (std::uint64_t now = 0; now <= 3'600'000; now += step_ms) {
    credit.grow(now);
    delivered += credit.jobs();
    credit.spend(credit.jobs());
  }
  return delivered;
}

TEST(DeliveryCredit, ABusyGroupGetsItsWholeRateEvenIfTheClockIsSlow) {
  for (const std::uint64_t per_hour : {1ULL, 60ULL, 7'200ULL, 3'600'000ULL, 3'600'000'000ULL}) {
    for (const std::uint64_t step_ms : {200U, 225U, 500U})
      EXPECT_EQ(delivered_in_an_hour(per_hour, step_ms), 1 + per_hour) << step_ms;
  }
}

TEST(DeliveryCredit, AnIdleGroupSavesOneJobAndAFifthOfASecond) {
  DeliveryCredit credit(100 * 3'600, 0);
  EXPECT_EQ(credit.jobs(), 1U);
  credit.grow(UINT64_MAX / 2);
  EXPECT_EQ(credit.jobs(), 21U);
  credit.set_rate(1, UINT64_MAX / 2);
  EXPECT_EQ(credit.jobs(), 1U);
}

TEST(DeliveryCredit, AGroupThatIsLoadedAgainKeepsItsDebt) {
  DeliveryCredit dropped(60, 1'000);
  dropped.spend(1);
  DeliveryCredit loaded(60, 2'000, dropped.whole_at());
  loaded.grow(60'999);
  EXPECT_EQ(loaded.jobs(), 0U);
  loaded.grow(61'000);
  EXPECT_EQ(loaded.jobs(), 1U);
}

TEST(OrderConfigs, ARateIsAWholeNumberWithAUnit) {
  for (const char* rate : {"0/s", "10", "/s", "1.5/s", "-1/s", "1/d", "1000001/s", "60000001/m", "1/ss",
                           "18446744073709551617/h"})
    EXPECT_FALSE(group_config_edit(delivery_rate_config, rate)) << rate;
  for (const auto& [rate, per_hour] : {std::pair{"1/h", 1U}, {"5/m", 300U}, {"1000000/s", 3'600'000'000U}})
    EXPECT_EQ(ShareSettings(group_config_edit(delivery_rate_config, rate).value()).attempts_per_hour,
              per_hour);
}

}  // namespace
}  // namespace bellwether::kafka::share_order_test
