#include "node/reading/read_budget.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace bellwether::node::read_budget_test {
namespace {

constexpr std::size_t mib = 1024 * 1024;

class ReadBudgetTest : public testing::Test {
 protected:
  // Returns the lease of a read that has returned so many bytes.
  std::shared_ptr<ReadBudget::Lease> finished_read(std::size_t bytes) {
    auto lease = budget_->begin_read(bytes);
    lease->resize(bytes);
    budget_->end_read();
    return lease;
  }
  void wait(char name, bool is_gone = false) {
    budget_->wait({[this, name] { turns_ += name; }, [is_gone] { return is_gone; }}, now_);
  }

  asio::io_context io_;
  ReadBudget::Clock::time_point now_;
  const std::shared_ptr<ReadBudget> budget_ =
      std::make_shared<ReadBudget>(io_, 64 * mib, [this] { return now_; });
  std::string turns_;
};

TEST_F(ReadBudgetTest, AReadCountsBeforeItBeginsAndUntilItsLeaseEnds) {
  auto lease = budget_->begin_read(mib);
  EXPECT_EQ(budget_->used_bytes(), mib);
  lease->resize(100);
  budget_->end_read();
  EXPECT_EQ(budget_->used_bytes(), 100U);
  lease.reset();
  EXPECT_EQ(budget_->used_bytes(), 0U);
}

TEST_F(ReadBudgetTest, ReadsGetSmallerAsTheBudgetFillsAndAsOthersWait) {
  EXPECT_EQ(budget_->begin_read(100 * mib)->bytes(), 8 * mib);
  const auto half = finished_read(32 * mib);
  EXPECT_EQ(budget_->begin_read(100 * mib)->bytes(), 4 * mib);
  for (int waiter = 0; waiter < 8; ++waiter) wait('a');
  EXPECT_EQ(budget_->begin_read(100 * mib)->bytes(), 2 * mib);
  half->resize(64 * mib - 1);
  EXPECT_EQ(budget_->begin_read(100 * mib)->bytes(), ReadBudget::lease_bytes_min);
}

TEST_F(ReadBudgetTest, WaitersGoOnInTheirOrderWhenMemoryIsReleased) {
  auto all = finished_read(64 * mib);
  wait('a');
  wait('b', true);
  wait('c');
  io_.run_one();
  EXPECT_EQ(turns_, "");
  all.reset();
  io_.run();
  EXPECT_EQ(turns_, "ac");
}

TEST_F(ReadBudgetTest, AClientThatAsksAgainKeepsItsPlace) {
  wait('a');
  budget_->wait({[this] { turns_ += 'b'; }}, now_ - std::chrono::seconds(1));
  io_.run();
  EXPECT_EQ(turns_, "ba");
}

TEST_F(ReadBudgetTest, WaitersLeaveAFullBudgetWhenTheirTimeIsOverOrTheyAreGone) {
  const auto all = finished_read(64 * mib);
  wait('a', true);
  budget_->wait({[this] { turns_ += 'b'; }, {}, now_ + std::chrono::seconds(1)}, now_);
  now_ += std::chrono::seconds(1);
  io_.run();
  EXPECT_EQ(turns_, "b");
  EXPECT_FALSE(budget_->has_waiters());
}

TEST_F(ReadBudgetTest, ClientsThatTakeNothingHoldUpOthersForTwoPeriodsAtMost) {
  auto stalled = finished_read(64 * mib);
  now_ += ReadBudget::lease_period;
  EXPECT_FALSE(budget_->has_room());
  now_ += ReadBudget::lease_period;
  EXPECT_TRUE(budget_->has_room());
  stalled.reset();
  EXPECT_EQ(budget_->used_bytes(), 0U);
}

}  // namespace
}  // namespace bellwether::node::read_budget_test
