#include "state/partition_holds.hpp"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace bellwether::state {
namespace {

using Model = std::map<PartitionHolds::Key, std::uint64_t>;

constexpr std::uint32_t partitions = 12;
constexpr Offset offsets = 100;

std::vector<Model::value_type> listed(const PartitionHolds& holds) {
  std::vector<Model::value_type> all;
  for (std::uint32_t id = 0; id < partitions; ++id) {
    holds.visit(PartitionId{id}, [&](std::uint64_t producer, Offset first) {
      all.emplace_back(PartitionHolds::Key{PartitionId{id}, first}, producer);
      return true;
    });
  }
  return all;
}

TEST(PartitionHolds, agree_with_a_map_while_they_grow_and_shrink_and_leave_their_copies_alone) {
  std::mt19937_64 random(1);
  PartitionHolds holds;
  Model model;
  for (const unsigned puts_of_ten : {9U, 0U, 5U, 10U, 1U, 0U, 7U}) {
    const PartitionHolds copy = holds;
    const std::vector<Model::value_type> before(model.begin(), model.end());
    for (std::uint64_t step = 0; step < 10'000; ++step) {
      const PartitionHolds::Key key{PartitionId{static_cast<std::uint32_t>(random() % partitions)},
                                    random() % offsets};
      if (random() % 10 < puts_of_ten) {
        holds.put(key, step);
        model[key] = step;
      } else {
        ASSERT_EQ(holds.erase(key), model.erase(key) == 1);
      }
      if (step % 100 != 0) continue;
      ASSERT_EQ(listed(holds), std::vector(model.begin(), model.end()));
    }
    EXPECT_EQ(listed(copy), before);
  }
}

TEST(PartitionHolds, are_visited_only_until_the_visitor_has_enough) {
  PartitionHolds holds;
  for (Offset first = 200; first > 0; --first) holds.put({PartitionId{3}, first}, 1000 + first);
  std::vector<std::uint64_t> producers;
  holds.visit(PartitionId{3}, [&producers](std::uint64_t producer, Offset first) {
    producers.push_back(producer);
    return first < 2;
  });
  EXPECT_EQ(producers, (std::vector<std::uint64_t>{1001, 1002}));
}

}  // namespace
}  // namespace bellwether::state
