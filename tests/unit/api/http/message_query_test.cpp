#include "api/native/message_query.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::http::message_query_test {
namespace {

constexpr std::uint64_t now_ms = 1'797'588'000'000;  // 2026-12-18T10:00Z

MessageQuery query_of(std::string_view query, std::vector<Header> headers = {}) {
  Request request;
  request.headers = std::move(headers);
  const auto read = read_message_query(request, query, now_ms);
  EXPECT_TRUE(std::holds_alternative<MessageQuery>(read)) << query;
  return std::get<MessageQuery>(read);
}

bool is_refused(std::string_view query, std::vector<Header> headers = {}) {
  Request request;
  request.headers = std::move(headers);
  return std::holds_alternative<Refusal>(read_message_query(request, query, now_ms));
}

const Header events{"accept", "text/event-stream"};

TEST(MessageQuery, WithoutAWordIsAllThatThereIs) {
  const auto asked = query_of("");
  EXPECT_EQ(asked.tail.from, ReadFrom{});
  EXPECT_EQ(asked.tail.limit, std::nullopt);
  EXPECT_FALSE(asked.tail.follow);
  EXPECT_FALSE(asked.as_events);
}

TEST(MessageQuery, SaysWhereFromHowManyAndWhetherToStay) {
  const auto asked = query_of("offset=12&limit=3&follow=true");
  EXPECT_EQ(asked.tail.from.value, 12U);
  EXPECT_EQ(asked.tail.limit, 3U);
  EXPECT_TRUE(asked.tail.follow);
}

TEST(MessageQuery, MayBeginAtTheLastMessagesOrAtTheEnd) {
  EXPECT_EQ(query_of("offset=-10").tail.from, (ReadFrom{ReadFrom::Kind::last, 10}));
  EXPECT_EQ(query_of("offset=%2D10").tail.from, (ReadFrom{ReadFrom::Kind::last, 10}));
  EXPECT_EQ(query_of("offset=latest").tail.from, (ReadFrom{ReadFrom::Kind::end, 0}));
}

TEST(MessageQuery, MayBeginAtATime) {
  const auto time_of = [](std::string_view query) {
    const ReadFrom from = query_of(query).tail.from;
    EXPECT_EQ(from.kind, ReadFrom::Kind::time) << query;
    return from.value;
  };
  for (const char* query : {"since=2026-12-18T10:00Z", "since=2026-12-18T10%3A00Z",
                            "since=2026-12-18T11:00+01:00", "since=2026-12-18T11%3A00%2B01%3A00"})
    EXPECT_EQ(time_of(query), now_ms) << query;
  EXPECT_EQ(time_of("since=10m"), now_ms - 600'000);
  EXPECT_EQ(time_of("since=10+minutes"), now_ms - 600'000);
  EXPECT_EQ(time_of("since=2026-12-18+10:00"), now_ms) << "a blank, as forms send it, and UTC";
  EXPECT_EQ(time_of("since=2026-12-18T10:00:00.000Z"), now_ms) << "as answers have it";
}

TEST(MessageQuery, ATimeAndAnOffsetAreOneTooMany) { EXPECT_TRUE(is_refused("offset=3&since=10m")); }

TEST(MessageQuery, EventsFollowUnlessToldNotTo) {
  EXPECT_TRUE(query_of("", {events}).tail.follow);
  EXPECT_FALSE(query_of("follow=false", {events}).tail.follow);
}

TEST(MessageQuery, TheLastEventBeatsTheBeginning) {
  EXPECT_EQ(query_of("offset=3", {events, {"last-event-id", "41"}}).tail.from.value, 42U);
  EXPECT_EQ(query_of("offset=latest", {events, {"last-event-id", "41"}}).tail.from, ReadFrom{.value = 42});
  EXPECT_EQ(query_of("since=10m", {events, {"last-event-id", "-1"}}).tail.from, ReadFrom{})
      << "nothing was there yet";
  EXPECT_EQ(query_of("offset=3", {{"last-event-id", "41"}}).tail.from.value, 3U) << "these are no events";
}

TEST(MessageQuery, WhatIsNoNumberIsRefused) {
  for (const char* query :
       {"offset=", "offset", "offset=--1", "offset=1x", "since=", "since=10", "since=yesterday",
        "since=18.12.2026", "offset=99999999999999999999", "limit=many"}) {
    EXPECT_TRUE(is_refused(query)) << query;
  }
  EXPECT_TRUE(is_refused("", {events, {"last-event-id", "18446744073709551615"}}));
  EXPECT_TRUE(is_refused("", {events, {"last-event-id", "x"}}));
}

}  // namespace
}  // namespace bellwether::http::message_query_test
