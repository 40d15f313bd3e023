#include "settings/amount.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "settings/number.hpp"

namespace bellwether::settings::amount_test {
namespace {

using testing::HasSubstr;
using namespace std::chrono_literals;

TEST(NumbersAsTyped, AreDecimal) {
  const struct {
    const char* typed;
    std::uint64_t means;
  } rows[] = {{"10", 10},      {"010", 10},     {"+5", 5},
              {" 7 ", 7},      {"\"7\"", 7},    {"1_000_000", 1'000'000},
              {"1 000", 1000}, {"1'000", 1000}, {"18446744073709551615", 18446744073709551615U}};
  for (const auto& row : rows) {
    const auto number = read_whole_number(row.typed);
    ASSERT_TRUE(number) << row.typed << ": " << number.error().what;
    EXPECT_EQ(*number, row.means) << row.typed;
  }
}

TEST(NumbersAsTyped, AreRefusedWhereTheyAreNone) {
  const struct {
    const char* typed;
    const char* says;
  } rows[] = {{"-1", "'-1' is negative"},
              {"1,000", "may separate thousands or begin a fraction"},
              {"18446744073709551616", "is too large"},
              {"0x10", "is not a whole number"},
              {"1.5", "is not a whole number"},
              {"ten", "is not a whole number"},
              {"", "'' is not a whole number"},
              {"5 6x", "is not a whole number"}};
  for (const auto& row : rows)
    EXPECT_THAT(read_whole_number(row.typed).error().what, HasSubstr(row.says)) << row.typed;
  for (const char* typed : {"inf", "nan", "", "0,5"}) EXPECT_FALSE(read_number(typed)) << typed;
}

TEST(DurationsAsTyped, HaveUnits) {
  const struct {
    const char* typed;
    std::chrono::nanoseconds means;
  } rows[] = {{"3s", 3s},          {"100ms", 100ms},
              {"100 ms", 100ms},   {"7 days", 168h},
              {"7d", 168h},        {"7D", 168h},
              {"1.5h", 90min},     {"1h30m", 90min},
              {"1h 30min", 90min}, {"1 week", 168h},
              {"250µs", 250us},    {"0.1s", 100ms},
              {"5 Minutes", 5min}, {"100 seconds", 100s},
              {"0s", 0s},          {"99999999999d", std::chrono::nanoseconds::max()}};
  for (const auto& row : rows) {
    const auto length = read_duration(row.typed);
    ASSERT_TRUE(length) << row.typed << ": " << length.error().what;
    EXPECT_EQ(*length, row.means) << row.typed;
  }
}

TEST(DurationsAsTyped, CountBareNumbersInTheUnitOfTheirFlag) {
  EXPECT_EQ(read_duration("100", 1ms), 100ms);
  EXPECT_EQ(read_duration("0.5", 1s), 500ms);
  EXPECT_EQ(read_duration("1e-3", 1s), 1ms);
  EXPECT_EQ(read_duration("2m", 1s), 120s) << "the unit that is there counts";
}

TEST(DurationsAsTyped, AreRefusedWithTheCure) {
  const struct {
    const char* typed;
    const char* says;
  } rows[] = {{"7", "'7' has no unit; write it as 90s, 30m, 12h or 7d"},
              {"1h30", "has no unit"},
              {"5M", "may be minutes or months"},
              {"2 months", "is not a duration; write it as"},
              {"7x", "is not a duration"},
              {"s", "is not a duration"},
              {"", "is not a duration"},
              {"-5s", "is negative"},
              {"1,5h", "has a comma"}};
  for (const auto& row : rows)
    EXPECT_THAT(read_duration(row.typed).error().what, HasSubstr(row.says)) << row.typed;
}

TEST(SizesAsTyped, ArePowersOf1024) {
  const struct {
    const char* typed;
    std::uint64_t means;
  } rows[] = {{"10G", 10ULL << 30},
              {"10 GB", 10ULL << 30},
              {"10gb", 10ULL << 30},
              {"10GiB", 10ULL << 30},
              {"500M", 500ULL << 20},
              {"2T", 2ULL << 40},
              {"1.5K", 1536},
              {"100", 100},
              {"100B", 100},
              {"100 bytes", 100},
              {"0", 0}};
  for (const auto& row : rows) {
    const auto size = read_size(row.typed);
    ASSERT_TRUE(size) << row.typed << ": " << size.error().what;
    EXPECT_EQ(*size, row.means) << row.typed;
  }
  for (const char* typed : {"", "G", "10X", "10Gx", "1.5", "1G2M", "10ib", "99999999999T"})
    EXPECT_THAT(read_size(typed).error().what, HasSubstr("is not a size; write it as 500M, 10G or 2T"))
        << typed;
  EXPECT_THAT(read_size("-1").error().what, HasSubstr("is negative"));
}

}  // namespace
}  // namespace bellwether::settings::amount_test
