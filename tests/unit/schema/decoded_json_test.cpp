#include "schema/decoded_json.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <tuple>
#include <vector>

#include "schema/limits.hpp"

namespace bellwether::schema::decoded_json_test {

using namespace std::string_literals;

TEST(DecodedJson, SeparatesItemsAndMembers) {
  DecodedJson out;
  out.open_object();
  out.key("a");
  out.open_array();
  out.null();
  out.open_object();
  out.close_object();
  out.boolean(true);
  out.integer(std::numeric_limits<std::int64_t>::min());
  out.unsigned_integer(std::numeric_limits<std::uint64_t>::max());
  out.close_array();
  out.key("b");
  out.bytes("\xFF\0"s);
  out.close_object();
  const Decoded decoded = out.finish();
  EXPECT_EQ(decoded.json, R"({"a":[null,{},true,-9223372036854775808,18446744073709551615],"b":"/wA="})");
  EXPECT_EQ(decoded.error, std::nullopt);
}

TEST(DecodedJson, EscapesControlCharactersAndReplacesInvalidUtf8) {
  DecodedJson out;
  out.string("\"\\\n\r\t\0\x1B\x7F\xC2\x9B é€ \xFF\xED\xA0\x80\xE2\x82"s);
  EXPECT_EQ(out.finish().json, R"("\"\\\n\r\t\u0000\u001b\u007f\u009b é€ )"
                               "\uFFFD\uFFFD\uFFFD\uFFFD\uFFFD\uFFFD\"");
}

TEST(DecodedJson, WritesTheShortestNumberOfEachWidth) {
  DecodedJson out;
  out.number(0.1F);
  out.number(double{0.1F});
  out.number(-std::numeric_limits<double>::min());
  out.number(std::numeric_limits<float>::quiet_NaN());
  out.number(std::numeric_limits<double>::infinity());
  out.number(-std::numeric_limits<float>::infinity());
  EXPECT_EQ(out.finish().json,
            R"(0.1,0.10000000149011612,-2.2250738585072014e-308,"NaN","Infinity","-Infinity")");
}

TEST(DecodedJson, WritesDecimalsExactly) {
  const std::vector<std::tuple<std::string, std::int32_t, std::string>> cases = {
      {"", 0, "0"},
      {"\0"s, 2, "0.00"},
      {"\x30\x39", 2, "123.45"},
      {"\x30\x39", 5, "0.12345"},
      {"\xCF\xC7", 7, "-0.0012345"},
      {"\xFF", 0, "-1"},
      {"\x80", 0, "-128"},
      {"\0\x80"s, 0, "128"},
      {"\xFF\0"s, 0, "-256"},
      {"\x3B\x9A\xCA\0"s, 0, "1000000000"},
      {"\xC4\x65\x36\0"s, 0, "-1000000000"},
      {"\x7F" + std::string(15, '\xFF'), 0, "170141183460469231731687303715884105727"},
      {"\x80" + std::string(15, '\0'), 38, "-1.70141183460469231731687303715884105728"},
      {std::string(100'000, '\xFF'), 1, "-0.1"},
      {"\x07", -3, "7e3"},
      {"\x07", std::numeric_limits<std::int32_t>::max(), "7e-2147483647"},
      {"\x07", std::numeric_limits<std::int32_t>::min(), "7e2147483648"},
  };
  for (const auto& [unscaled, scale, expected] : cases) {
    DecodedJson out;
    EXPECT_TRUE(out.decimal(unscaled, scale));
    EXPECT_EQ(out.finish().json, expected);
  }
}

TEST(DecodedJson, WritesDatesAndTimes) {
  DecodedJson out;
  EXPECT_TRUE(out.timestamp(1'709'208'000, 250'000'000));
  EXPECT_TRUE(out.timestamp(-1, 1, DecodedJson::Zone::local));
  EXPECT_TRUE(out.timestamp(-62'167'219'200, 0));
  EXPECT_TRUE(out.timestamp(253'402'300'799, 10'000));
  EXPECT_TRUE(out.date(-1));
  EXPECT_TRUE(out.time_of_day(3'723, 0));
  EXPECT_EQ(out.finish().json,
            R"("2024-02-29T12:00:00.250Z","1969-12-31T23:59:59.000000001","0000-01-01T00:00:00Z",)"
            R"("9999-12-31T23:59:59.000010Z","1969-12-31","01:02:03")");
}

TEST(DecodedJson, WritesNothingForAValueWithoutItsForm) {
  DecodedJson out;
  EXPECT_FALSE(out.decimal(std::string(DecodedJson::decimal_bytes_max + 1, '\1'), 0));
  EXPECT_FALSE(out.timestamp(-62'167'219'201, 0));
  EXPECT_FALSE(out.timestamp(253'402'300'800, 0));
  EXPECT_FALSE(out.timestamp(std::numeric_limits<std::int64_t>::min(), 0));
  EXPECT_FALSE(out.timestamp(0, -1));
  EXPECT_FALSE(out.timestamp(0, 1'000'000'000));
  EXPECT_FALSE(out.date(std::numeric_limits<std::int64_t>::max()));
  EXPECT_FALSE(out.time_of_day(86'400, 0));
  EXPECT_EQ(out.finish().json, "");
}

TEST(DecodedJson, DropsAllFromTheFirstTokenThatDoesNotFit) {
  DecodedJson exact;
  exact.string(std::string(limits::output_bytes_max - 2, 'a'));
  EXPECT_FALSE(exact.is_full());

  DecodedJson out;
  out.open_array();
  out.integer(1);
  out.string(std::string(limits::output_bytes_max / 2, '\n'));
  EXPECT_TRUE(out.is_full());
  out.close_array();
  const Decoded decoded = out.finish("a later error");
  EXPECT_EQ(decoded.json, "[1");
  EXPECT_EQ(decoded.error, "the value has more than 1048576 bytes as JSON");
}

}  // namespace bellwether::schema::decoded_json_test
