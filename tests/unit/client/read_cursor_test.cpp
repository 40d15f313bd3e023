#include "client/read_cursor.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::client::read_cursor_test {
namespace {

using testing::ElementsAre;

constexpr TopicId orders{7};

LogMessages runs(std::vector<MessageRun> all) { return {std::move(all), {}}; }

TEST(LogReading, GoesOnByOffsetsAndByTheIdOnceItKnowsAPlace) {
  ReadCursor reading(
      {.log = "orders", .from = ReadFrom{ReadFrom::Kind::last, 10}, .reader = "billing", .limit = 10});
  EXPECT_TRUE(reading.request().from.has_value());
  reading.on_place({orders, {5, 0}});
  ASSERT_TRUE(reading.on_messages(runs({{1, 0, 2}, {0, 5, 1}, {1, 2, 3}})));
  const ReadRequest& request = reading.request();
  EXPECT_THAT(request.offsets, ElementsAre(6, 5));
  EXPECT_EQ(request.log_id, orders);
  EXPECT_EQ(request.limit, 4U);
  EXPECT_FALSE(request.from.has_value());
  EXPECT_EQ(request.reader, "");
  ASSERT_TRUE(reading.on_messages(runs({{0, 6, 4}})));
  EXPECT_TRUE(reading.has_reached_limit());
}

TEST(LogReading, NoPlaceTakesItBack) {
  ReadCursor reading({.log = "orders"});
  reading.on_place({orders, {5, 9, 1}});
  reading.on_place({orders, {8, 2}});
  EXPECT_THAT(reading.next(), ElementsAre(8, 9, 1));
}

TEST(LogReading, TakesNewPartsAndOffsetsThatWereLeftOut) {
  ReadCursor reading({.log = "orders"});
  reading.on_place({orders, {5}});
  ASSERT_TRUE(reading.on_messages(runs({{2, 0, 1}, {0, 1'000'005, 1}})));
  EXPECT_THAT(reading.next(), ElementsAre(1'000'006, 0, 1));
}

TEST(LogReading, RefusesWhatHasComeBefore) {
  ReadCursor reading({.log = "orders"});
  EXPECT_FALSE(reading.on_messages(runs({{0, 0, 1}}))) << "no place has come";
  reading.on_place({orders, {5, 0}});
  const auto taken = reading.on_messages(runs({{1, 0, 1}, {0, 4, 2}}));
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().what, "sent offset 4 of partition 0 where 5 comes next");
  EXPECT_THAT(reading.next(), ElementsAre(5, 0));
}

TEST(LogReading, OfOnePartHasOneOffset) {
  ReadCursor reading({.log = "orders", .part = 3});
  reading.on_place({orders, {5}});
  ASSERT_TRUE(reading.on_messages(runs({{3, 5, 2}})));
  EXPECT_THAT(reading.next(), ElementsAre(7));
  EXPECT_FALSE(reading.on_messages(runs({{0, 7, 1}})));
}

}  // namespace
}  // namespace bellwether::client::read_cursor_test
