#include "state/keys.hpp"

#include <gtest/gtest.h>

#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "state/producers.hpp"

namespace bellwether::state::keys_test {
namespace {

PlacedKey placed(std::uint64_t number) {
  return {.key = {.high = 1, .low = number}, .index = number, .offset = 10 * number, .count = 2};
}

TEST(Keys, RememberWhereEachWasPlaced) {
  Keys keys(3);
  for (std::uint64_t number = 1; number <= 3; ++number) keys.place(placed(number));
  ASSERT_NE(keys.find(placed(2).key), nullptr);
  EXPECT_EQ(*keys.find(placed(2).key), placed(2));
  EXPECT_EQ(keys.find(placed(4).key), nullptr);
}

TEST(Keys, TheOldestGivesWayToTheNewest) {
  Keys keys(3);
  for (std::uint64_t number = 1; number <= 5; ++number) keys.place(placed(number));
  EXPECT_EQ(keys.size(), 3u);
  EXPECT_EQ(keys.find(placed(2).key), nullptr);
  for (std::uint64_t number = 3; number <= 5; ++number)
    EXPECT_EQ(*keys.find(placed(number).key), placed(number));
  keys.place(placed(2));  // as a new one
  EXPECT_EQ(*keys.find(placed(2).key), placed(2));
}

TEST(Keys, TheNameOfAnAppendBecomesTheSameKeyEverywhere) {
  EXPECT_EQ(key_of(""), no_key);
  EXPECT_EQ(key_of("order-17"), key_of(std::string("order-") + "17"));
  EXPECT_NE(key_of("order-17"), key_of("order-18"));
  const AppendKey fixed{0x2e75e6f9518966ca, 0x271e642269e49478};  // in every log that was ever written
  EXPECT_EQ(key_of("order-17").high, fixed.high);
  EXPECT_EQ(key_of("order-17").low, fixed.low);
}

// A snapshot of everything that the tables may hold has to fit the limit of one.
TEST(Keys, FullTablesFitASnapshot) {
  const ProducerLimits limits;
  FieldWriter out;
  Keys keys(limits.keys_max);
  for (std::uint64_t number = 1; number <= limits.keys_max; ++number) keys.place(placed(number));
  keys.encode(out, false, true);
  constexpr std::size_t bytes_of_a_producer = 28, bytes_of_a_group = 20;
  constexpr std::size_t bytes_of_a_member =
      19 + bellwether::limits::token_bytes_max + bellwether::limits::address_bytes_max;
  EXPECT_LT(out.bytes().size() + limits.producers_max * bytes_of_a_producer +
                limits.groups_max * bytes_of_a_group + bellwether::limits::members_max * bytes_of_a_member,
            8 * bellwether::limits::mib)
      << "they are encoded between two heartbeats";
}

}  // namespace
}  // namespace bellwether::state::keys_test
