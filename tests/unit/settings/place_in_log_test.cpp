#include "settings/place_in_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <ctime>
#include <string>

namespace bellwether::settings::place_in_log_test {
namespace {

using testing::HasSubstr;
using Kind = ReadFrom::Kind;

constexpr TimePoint now{std::chrono::milliseconds(1'766'316'600'500)};  // 2025-12-21T11:30:00.500Z

class PlaceInLog : public testing::Test {
 protected:
  PlaceInLog() { set_zone("CET-1CEST,M3.5.0,M10.5.0/3"); }
  ~PlaceInLog() override { set_zone("UTC0"); }

  static void set_zone(const char* zone) {
    ::setenv("TZ", zone, 1);
    ::tzset();
  }
};

TEST_F(PlaceInLog, IsAnOffsetTheLastOnesOrTheEnd) {
  EXPECT_EQ(read_from("17"), (ReadFrom{Kind::offset, 17}));
  EXPECT_EQ(read_from("017"), (ReadFrom{Kind::offset, 17}));
  EXPECT_EQ(read_from("-10"), (ReadFrom{Kind::last, 10}));
  EXPECT_EQ(read_from("-0"), (ReadFrom{Kind::end, 0}));
  EXPECT_EQ(read_from("Latest"), (ReadFrom{Kind::end, 0}));
  for (const char* typed : {"", "-", "ten", "10m", "--5", "start", "end"})
    EXPECT_THAT(read_from(typed).error().what,
                HasSubstr("write an offset, -10 for the last ten messages, earliest or latest"))
        << typed;
}

TEST_F(PlaceInLog, CountsFromTheEndAsTailDoes) {
  EXPECT_EQ(read_last("20"), (ReadFrom{Kind::last, 20}));
  EXPECT_EQ(read_last("-20"), (ReadFrom{Kind::last, 20}));
  EXPECT_EQ(read_last("0"), (ReadFrom{Kind::end, 0}));
  EXPECT_THAT(read_last("+20").error().what, HasSubstr("--from begins at an offset"));
  EXPECT_FALSE(read_last("end"));
}

TEST_F(PlaceInLog, MayBeATime) {
  const struct {
    const char* typed;
    std::uint64_t means_ms;
  } rows[] = {
      {"10m", 1'766'316'000'500},
      {"2 hours ago", 1'766'309'400'500},
      {"99999999d", 0},
      {"2026-12-18T10:00Z", 1'797'588'000'000},
      {"2026-12-18t10:00z", 1'797'588'000'000},
      {"2026-12-18 10:00 UTC", 1'797'588'000'000},
      {"2026-12-18T10:00:07.250Z", 1'797'588'007'250},
      {"2026-12-18T11:00+01:00", 1'797'588'000'000},
      {"2026-12-18 11:00 +0100", 1'797'588'000'000},
      {"2026-12-18T06:30-03:30", 1'797'588'000'000},
      {"2026-12-18T11:00", 1'797'588'000'000},
      {"2026-12-18 11:00", 1'797'588'000'000},
      {"2026-12-18", 1'797'548'400'000},
      {"2026-07-01 12:00", 1'782'900'000'000},
  };
  for (const auto& row : rows) {
    const auto place = read_since(row.typed, now);
    ASSERT_TRUE(place) << row.typed << ": " << place.error().what;
    EXPECT_EQ(*place, (ReadFrom{Kind::time, row.means_ms})) << row.typed;
  }
}

TEST_F(PlaceInLog, IsNoTimeThatCanBeReadInTwoWaysOrNone) {
  const struct {
    const char* typed;
    const char* says;
  } rows[] = {
      {"2026-10-25 02:30", "occurred twice"},
      {"2026-03-29 02:30", "does not exist in this time zone"},
      {"2026-02-30", "is not a time"},
      {"2026-13-01", "is not a time"},
      {"2026-12-18T25:00", "is not a time"},
      {"2026-12-18T10:00 CET", "is not a time"},
      {"18.12.2026", "is not a time; write it as 10m (that long ago), 2026-12-18"},
      {"12/18/2026", "is not a time"},
      {"10", "is not a time"},
      {"", "is not a time"},
  };
  for (const auto& row : rows)
    EXPECT_THAT(read_since(row.typed, now).error().what, HasSubstr(row.says)) << row.typed;
  EXPECT_TRUE(read_since("2026-10-25T02:30+01:00", now));
}

}  // namespace
}  // namespace bellwether::settings::place_in_log_test
