#include "records/timer_records.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "protocol/timer_topics.hpp"
#include "records/builder.hpp"
#include "records/digest.hpp"
#include "records/unpacked.hpp"

namespace bellwether::records::timer_records_test {
namespace {

constexpr std::uint64_t new_year_2030_ms = 1'893'456'000'000;

Bytes batch_with(const Message& message) {
  BatchBuilder builder;
  builder.add(message);
  return std::move(builder).finish();
}

TimerCheck check(const Message& message, bool expects_timers = true) {
  const Bytes batch = batch_with(message);
  TimerCheck timers{.expects_timers = expects_timers};
  EXPECT_TRUE(check_messages(batch.span(), *read_header(batch.span()), nullptr, nullptr, &timers));
  return timers;
}

TEST(DueTime, IsRfc3339WithAZoneOrMilliseconds) {
  for (const char* text :
       {"1893456000000", "2030-01-01T00:00:00Z", "2030-01-01t00:00z", "2030-01-01 05:30:00+05:30",
        "2029-12-31T16:00:00.000-08:00", "2029-12-31T23:59:59.9990001Z", "2029-12-31T23:59:60Z"})
    EXPECT_EQ(parse_due_time(text), new_year_2030_ms) << text;
  EXPECT_EQ(parse_due_time("2030-01-01T00:00:00.5Z"), new_year_2030_ms + 500);
  EXPECT_EQ(parse_due_time("2001-01-01T00:00:00Z"), due_ms_min);
  EXPECT_EQ(parse_due_time("2100-12-31T23:59:59.999Z"), due_ms_end - 1);
}

TEST(DueTime, RefusesOtherUnitsAndLocalTimes) {
  for (const char* text :
       {"", "1893456000", "1893456000000000", "-1893456000000", "1893456000000 ", "15m", "2030-01-01",
        "2030-01-01T00:00:00", "2030-02-30T00:00Z", "2030-01-01T24:00Z", "2030-1-1T00:00Z",
        "2030-01-01T00:00:00.Z", "2030-01-01T00:00+0100", "2030-01-01T00:00Zx", "2000-12-31T23:59Z",
        "2101-01-01T00:00Z", "99999999999999999999999"})
    EXPECT_EQ(parse_due_time(text), std::nullopt) << text;
}

TEST(TimerCheck, NamesTheRuleThatARecordViolates) {
  const Header due{due_header, "1893456000000"};
  const std::string long_id(256, 'x');
  const std::string large(timer_bytes_max, 'x');
  EXPECT_EQ(check({"id", "job", {due}}).problem, "");
  EXPECT_EQ(check({"id", "job", {{due_header, "soon"}, due}}).problem, "");
  EXPECT_EQ(check({"id", "job", {due, {due_header, std::nullopt}}}).problem, due_time_rule);
  EXPECT_NE(check({"id", "job"}).problem, "");
  EXPECT_EQ(check({std::nullopt, "job", {due}}).problem, timer_id_rule);
  EXPECT_EQ(check({"", std::nullopt}).problem, timer_id_rule);
  EXPECT_EQ(check({long_id, "job", {due}}).problem, timer_id_rule);
  EXPECT_EQ(check({"id", large, {due}}).problem, timer_size_rule);
  EXPECT_TRUE(check({"id", std::nullopt}).only_cancels);
  EXPECT_FALSE(check({"id", "", {due}}).only_cancels);
}

TEST(TimerCheck, FindsADueTimeInAnyTopic) {
  EXPECT_TRUE(check({std::nullopt, "job", {{due_header, std::nullopt}}}, false).has_due_header);
  EXPECT_FALSE(check({"id", "job", {{"bellwether-ate", "1"}}}, false).has_due_header);
}

TEST(TimerDigest, CoversADelayInsteadOfItsTime) {
  const auto digest = [](const char* due, OptionalBytes delay) {
    Message timer{"id", "job", {{due_header, due}}};
    if (delay) timer.headers.push_back({delay_header, delay});
    return digest_of_batch(batch_with(timer), 1);
  };
  EXPECT_EQ(digest("1", "5m"), digest("2", "5m"));
  EXPECT_NE(digest("1", "5m"), digest("1", "6m"));
  EXPECT_NE(digest("1", std::nullopt), digest("2", std::nullopt));
}

TEST(TimerTopics, TheLastEditOfTheConfigCounts) {
  EXPECT_TRUE(enables_timers("timers.enable=false\ntimers.enable=TRUE\n"));
  EXPECT_FALSE(enables_timers("timers.enable=true\ntimers.enable\n"));
  EXPECT_EQ(target_of_timers("emails.timers"), "emails");
  for (const char* name : {"emails", ".timers", "emails.timers.timers"})
    EXPECT_EQ(target_of_timers(name), "");
}

}  // namespace
}  // namespace bellwether::records::timer_records_test
