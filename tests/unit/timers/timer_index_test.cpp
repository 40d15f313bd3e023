#include "timers/timer_index.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace bellwether::timers::timer_index_test {
namespace {

using Key = std::pair<std::uint64_t, Offset>;

// Few distinct hashes make long runs in the table, which also wrap around its end.
TEST(TimerIndex, EqualsASortedMapAfterAnyChanges) {
  std::mt19937_64 random(1);
  TimerIndex index;
  std::map<std::uint64_t, Key> model;
  for (Offset offset = 0; offset < 40'000; ++offset) {
    const std::uint64_t number = random() % 600;
    const IdHash id{number, ~(number % 50)};
    const bool shrinks = offset / 5'000 % 2 == 1;
    if (random() % 100 < (shrinks ? 99U : 20U)) {
      index.erase(id);
      model.erase(number);
    } else {
      const std::uint64_t due_ms = random() % 64;
      index.put({id, offset, due_ms & Timer::due_ms_max, 0});
      model[number] = {due_ms, offset};
    }
    ASSERT_EQ(index.size(), model.size());
    ASSERT_EQ(index.find(id) != nullptr, model.contains(number));
    if (offset % 100 != 0) continue;
    std::vector<Key> expected;
    for (const auto& [known, key] : model) {
      expected.push_back(key);
      ASSERT_EQ(index.find({known, ~(known % 50)})->offset, key.second);
    }
    std::ranges::sort(expected);
    std::vector<Key> visited;
    index.visit_in_order([&](const Timer& timer) {
      visited.emplace_back(std::uint64_t{timer.due_ms}, timer.offset);
      return true;
    });
    ASSERT_EQ(visited, expected);
  }
}

TEST(TimerIndex, AMillionTimersTakeUnder60Megabytes) {
  TimerIndex index;
  for (Offset offset = 0; offset < 1'000'000; ++offset)
    index.put({IdHash::of(std::to_string(offset), 7), offset, 0, 0});
  EXPECT_EQ(index.size(), 1'000'000U);
  EXPECT_LT(index.memory_bytes(), 60'000'000U);
}

}  // namespace
}  // namespace bellwether::timers::timer_index_test
