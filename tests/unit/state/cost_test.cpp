#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "base/leftovers.hpp"
#include "state/command_cost.hpp"
#include "store_samples.hpp"

namespace bellwether::cost_test {
namespace {

using namespace store_samples;

constexpr Cost small{.records = 1'000, .bytes = 100'000};

Writer with_keys(int count) {
  Writer writer;
  for (int i = 0; i < count; ++i) writer.run(put("k/" + std::to_string(i), "v"));
  return writer;
}

bool are_small(const state::Store& store, const std::vector<command::Command>& commands) {
  state::CommandCost cost(store, small);
  for (const command::Command& command : commands) cost.add(command);
  return cost.is_within_limit();
}

TEST(CommandCost, ADeletionIsAsLargeAsItsRange) {
  const Writer writer = with_keys(2'000);
  EXPECT_TRUE(are_small(writer.store, {remove(keys_with_prefix("k/19"))}));
  EXPECT_FALSE(are_small(writer.store, {remove(keys_with_prefix("k/"))}));
}

TEST(CommandCost, ACompactionIsAsLargeAsWhatItDrops) {
  const Writer writer = with_keys(2'000);
  EXPECT_TRUE(are_small(writer.store, {command::Compact{500}}));
  EXPECT_FALSE(are_small(writer.store, {command::Compact{1'500}}));
}

TEST(CommandCost, TheEndOfALeaseIsAsLargeAsItsKeys) {
  Writer writer;
  const SessionId lease = session_of(7);
  writer.run(command::Open{{.id = lease, .ttl_ms = 1'000}});
  EXPECT_TRUE(are_small(writer.store, {command::End{lease}}));
  for (int i = 0; i < 200; ++i) {
    const std::string key = std::to_string(i);
    writer.run(command::Transaction{{command::Put{.key = key, .lease = 7}}});
  }
  EXPECT_FALSE(are_small(writer.store, {command::End{lease}}));
}

TEST(CommandCost, ALockIsMoreWorkThanAPut) {
  const command::Transaction lock{{command::Acquire{"k", "v", 0, SessionId{1, 2}}}};
  EXPECT_TRUE(are_small({}, std::vector<command::Command>(100, put("k", "v"))));
  EXPECT_FALSE(are_small({}, std::vector<command::Command>(100, lock)));
}

TEST(CommandCost, ReadsCountWhatEarlierCommandsOfTheEntryWrite) {
  const std::string value(30'000, 'x');
  const command::Transaction read{{command::Read{keys_with_prefix("")}}, true};
  EXPECT_TRUE(are_small({}, {put("a", value), read}));
  EXPECT_FALSE(are_small({}, {put("a", value), read, read, read}));
}

TEST(Leftovers, ALargeStoreIsFreedInTurns) {
  int announced = 0;
  Leftovers leftovers([&] { ++announced; });
  std::vector<std::weak_ptr<const KeyRecord>> records;
  const auto alive = [&] {
    return std::ranges::count_if(records, [](const auto& one) { return !one.expired(); });
  };
  {
    const Writer writer = with_keys(20'000);
    writer.store.keys().visit_present(
        {}, [&](const KeyRecordPtr& record) { return records.push_back(record), true; });
  }
  auto before = static_cast<std::ptrdiff_t>(records.size());
  for (int turn = 0; turn < announced; ++turn) {
    EXPECT_LE(before - alive(), 2 * static_cast<std::ptrdiff_t>(Leftovers::weight_at_once));
    before = alive();
    leftovers.free_some();
  }
  EXPECT_EQ(alive(), 0);
}

TEST(History, ARevisionOfManyBlocksKeepsItsOrderThroughACompaction) {
  Writer writer = with_keys(2'500);
  writer.send(CallerId{5}, 1, {put("a", "1"), remove(keys_with_prefix("k/")), put("b", "1")});
  writer.run(command::Compact{writer.store.revision() - 2});
  std::vector<std::string> keys;
  writer.store.history().visit_after(
      0, [&](const state::Event& event) { return keys.push_back(event.after->key), true; });
  ASSERT_EQ(keys.size(), 2'501U);
  EXPECT_EQ(keys.back(), "b");
  EXPECT_TRUE(std::is_sorted(keys.begin(), keys.end() - 1));
}

}  // namespace
}  // namespace bellwether::cost_test
