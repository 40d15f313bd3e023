// With --quiet, a producer whose token was revoked shipped nothing and said nothing.
#include "producer/stall_watch.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace bellwether::producer::stall_watch_test {
namespace {

using Lines = std::vector<std::string>;

class Stalls : public testing::Test {
 protected:
  void tick(int count, bool has_work = true) {
    for (; count > 0; --count) note(watch_.on_tick(has_work, now_ += std::chrono::seconds(1)));
  }
  void wait(const std::string& reason) { note(watch_.on_waiting(reason, now_)); }
  void acknowledge() { note(watch_.on_acknowledged(now_)); }
  void note(const std::optional<std::string>& line) {
    if (line) lines_.push_back(*line);
  }

  StallWatch watch_;
  StallWatch::TimePoint now_;
  Lines lines_;
};

TEST_F(Stalls, AreReportedAfterTenSecondsWithTheLatestReasonAndWhenTheyEnd) {
  wait("the connection was closed");
  tick(1);
  wait("the token was revoked");
  tick(9);
  EXPECT_EQ(lines_, Lines());
  tick(51);
  acknowledge();
  acknowledge();
  EXPECT_EQ(lines_, Lines({"nothing has been shipped for 10 s: the token was revoked",
                           "shipping has resumed after 60 s"}));
}

TEST_F(Stalls, DoNotIncludeFailoversHoweverManyThereAre) {
  for (int failover = 0; failover < 5; ++failover) {
    wait("an election is in progress");
    tick(9);
    acknowledge();
  }
  EXPECT_EQ(lines_, Lines());
}

TEST_F(Stalls, BeginOnlyWhenThereIsSomethingToShip) {
  wait("no majority");
  tick(100, false);
  tick(10);
  EXPECT_EQ(lines_, Lines());
  tick(1);
  EXPECT_EQ(lines_, Lines({"nothing has been shipped for 10 s: no majority"}));
}

TEST_F(Stalls, ReportEachReasonOnceWhateverItsAddressesAndNumbers) {
  wait("alpha:8001: no answer within 1000 ms");
  tick(11);
  for (int round = 0; round < 3; ++round) {
    wait("beta:8001 has only " + std::to_string(round) + " MiB free");
    wait("[::1]:8002: no answer within 3000 ms");
    tick(1);
  }
  EXPECT_EQ(lines_, Lines({"nothing has been shipped for 10 s: alpha:8001: no answer within 1000 ms",
                           "nothing has been shipped for 10 s: beta:8001 has only 0 MiB free"}));
}

TEST_F(Stalls, ReportTheSameReasonAgainAfterAnAcknowledgement) {
  for (int stall = 0; stall < 2; ++stall) {
    wait("the disk is full");
    tick(11);
    acknowledge();
  }
  ASSERT_EQ(lines_.size(), 4U);
  EXPECT_EQ(lines_[0], lines_[2]);
}

TEST_F(Stalls, DoNotBlameAReasonFromBeforeTheLastAcknowledgement) {
  wait("the disk is full");
  acknowledge();
  tick(11);
  EXPECT_EQ(lines_, Lines({"nothing has been shipped for 10 s: the cluster has not responded"}));
}

// A file's lines do not wait for the cluster between the registration and the first batch.
TEST_F(Stalls, EndOnlyWithAnAcknowledgement) {
  wait("no majority");
  tick(11);
  tick(1, false);
  tick(20);
  acknowledge();
  EXPECT_EQ(lines_,
            Lines({"nothing has been shipped for 10 s: no majority", "shipping has resumed after 31 s"}));
}

TEST_F(Stalls, ReportALimitedNumberOfReasons) {
  tick(11);
  for (std::size_t length = 1; length < 1000; ++length) wait(std::string(length, 'x'));
  EXPECT_EQ(lines_.size(), StallWatch::reasons_max);
}

}  // namespace
}  // namespace bellwether::producer::stall_watch_test
