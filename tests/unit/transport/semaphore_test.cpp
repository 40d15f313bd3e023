#include "transport/semaphore.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::transport::semaphore_test {

TEST(Semaphore, GrantsInOrderAndSkipsCancelledWaiters) {
  Semaphore semaphore(10);
  std::string granted;
  auto first = semaphore.try_acquire(10);
  auto huge = semaphore.acquire(50, [&] { granted += 'h'; });
  auto cancelled = semaphore.acquire(1, [&] { granted += 'c'; });
  const auto small = semaphore.acquire(1, [&] { granted += 's'; });
  cancelled.reset();
  first.resize(9);
  EXPECT_EQ(granted, "h");
  EXPECT_TRUE(small.is_waiting());
  huge = {};
  EXPECT_EQ(granted, "hs");
  EXPECT_EQ(semaphore.used(), 10u);
  EXPECT_FALSE(semaphore.try_acquire(1));
}

TEST(Semaphore, ACallbackMayReleaseItsPermitAfterTheSemaphoreIsGone) {
  Semaphore::Permit first, second, third;
  {
    Semaphore semaphore(1);
    first = semaphore.force(1);
    second = semaphore.acquire(1, [&] { second.reset(); });
    third = semaphore.acquire(1, [] {});
  }
  first.reset();
  EXPECT_FALSE(second);
  EXPECT_TRUE(third);
}

}  // namespace bellwether::transport::semaphore_test
