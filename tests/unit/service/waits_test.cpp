#include "service/waits.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace bellwether::service::waits_test {
namespace {

using namespace std::chrono_literals;

TEST(Waits, TheLimitLiesBetweenAnElectionAndTheShortestSession) {
  EXPECT_EQ(Waits::limit_for(10s, 100ms), 5s);
  EXPECT_EQ(Waits::limit_for(1h, 100ms), 5s);
  EXPECT_EQ(Waits::limit_for(3s, 100ms), 1500ms);
  EXPECT_EQ(Waits::limit_for(10s, 1s), 8s);
}

TEST(Waits, ManyRequestsEndInTurnsAndLeaveNothingBehind) {
  Waits waits;
  std::vector<Subscription> requests(1'000);
  for (Subscription& request : requests)
    request = waits.add([&request](const ErrorAnswer&) { request.reset(); });
  EXPECT_FALSE(waits.observe(Contact::kept, {}));
  ASSERT_TRUE(waits.observe(Contact::no_leader, {}));
  ASSERT_TRUE(waits.notify_some());
  EXPECT_GT(waits.size(), 900U);
  while (waits.notify_some()) continue;
  EXPECT_EQ(waits.size(), 0U);
}

TEST(Waits, ALaterRequestEndsInTheNextRoundUnlessTheClusterIsBack) {
  Waits waits;
  int told = 0;
  const auto told_after = [&](Contact contact, std::chrono::seconds time) {
    waits.observe(contact, Waits::Time(time));
    waits.notify_some();
    return told;
  };
  told_after(Contact::no_leader, 0s);
  const Subscription request = waits.add([&told](const ErrorAnswer&) { ++told; });
  EXPECT_EQ(told_after(Contact::no_leader, 4s), 0);
  EXPECT_EQ(told_after(Contact::no_leader, 5s), 1);
  EXPECT_EQ(told_after(Contact::kept, 10s), 1);
}

}  // namespace
}  // namespace bellwether::service::waits_test
