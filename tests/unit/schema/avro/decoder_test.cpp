#include <limits>

#include "schemas.hpp"

namespace bellwether::schema::avro::test::decoder_test {

using namespace std::string_literals;

struct Case {
  std::string type;
  std::string payload;
  std::string json;
  // This is part of the error, or empty if there is none.
  std::string error = {};
};

void check(const std::vector<Case>& cases) {
  for (const Case& test : cases) {
    SCOPED_TRACE(test.type + " " + testing::PrintToString(test.payload.substr(0, 40)));
    const Decoded decoded = parsed(test.type)->decode(test.payload);
    EXPECT_EQ(decoded.json, with_quotes(test.json));
    if (test.error.empty()) {
      EXPECT_EQ(decoded.error, std::nullopt);
    } else {
      EXPECT_THAT(decoded.error, testing::Optional(mentions(test.error)));
    }
  }
}

constexpr std::int64_t lowest = std::numeric_limits<std::int64_t>::min();
const std::string pair = record("R", field("a", "'long'") + "," + field("b", "'string'"));

std::string logical(const std::string& type, const std::string& name, const std::string& more = "") {
  return "{'type':'" + type + "','logicalType':'" + name + "'" + more + "}";
}

TEST(AvroDecoder, DecodesEveryKind) {
  check({
      {"'null'", "", "null"},
      {"'boolean'", "\1", "true"},
      {"'int'", "\x7F", "-64"},
      {"'int'", "\x80\x01", "64"},
      {"'long'", std::string(9, '\xFF') + "\1", "-9223372036854775808"},
      {"'float'", "\xCD\xCC\xCC\x3D", "0.1"},
      {"'double'", "\0\0\0\0\0\0\xF8\xBF"s, "-1.5"},
      {"'double'", "\0\0\0\0\0\0\xF8\x7F"s, "'NaN'"},
      {"'string'", with_length("é\n\xFF"), "'é\\n\uFFFD'"},
      {"['bytes']", zigzag(0) + with_length("abc"), "'YWJj'"},
      {fixed("F", 3), "abc", "'YWJj'"},
      {enumeration("E", "'A','B'"), "\2", "'B'"},
      {pair, "\x36\6foo", "{'a':27,'b':'foo'}"},
      {"['null'," + pair + "]", "\2\x36\0"s, "{'a':27,'b':''}"},
      {"['null','string']", "\0"s, "null"},
      {array_of("'long'"), "\0"s, "[]"},
      {array_of("'long'"), "\4\6\x36\2\1\0"s, "[3,27,-1]"},
      {array_of("'null'"), "\4\0"s, "[null,null]"},
      {map_of("'int'"), "\4\2x\2\2y\4\0"s, "{'x':1,'y':2}"},
      {record("N", field("n", "['null','N']")), "\2\2\0"s, "{'n':{'n':{'n':null}}}"},
  });
}

TEST(AvroDecoder, ReadsTheSizeAfterANegativeCount) {
  check({
      {array_of("'long'"), zigzag(-2) + with_length("\2\4") + "\2\6\0"s, "[1,2,3]"},
      {map_of("'int'"), zigzag(-1) + with_length("\2x\2") + "\0"s, "{'x':1}"},
      {array_of("'long'"), zigzag(lowest) + "\2\2", "[1", "ends too early"},
  });
}

TEST(AvroDecoder, TakesTheWholePayloadIfTheSchemaIsBytes) {
  check({
      {"'bytes'", "abc", "'YWJj'"},
      {"'bytes'", "", "''"},
      {logical("bytes", "decimal", ",'precision':5,'scale':2"), "\x30\x39", "123.45"},
  });
}

TEST(AvroDecoder, ShowsLogicalTypes) {
  check({
      {array_of(logical("bytes", "decimal", ",'precision':5")), "\2\4\xCF\xC7\0"s, "[-12345]"},
      {fixed("F", 3, ",'logicalType':'decimal','precision':5,'scale':3"), "\xFF\xFF\xFE", "-0.002"},
      {logical("bytes", "big-decimal"), with_length("\x30\x39") + zigzag(3), "12.345"},
      {logical("string", "uuid"), with_length("any"), "'any'"},
      {fixed("F", 16, ",'logicalType':'uuid'"), "0123456789:;<=>?", "'30313233-3435-3637-3839-3a3b3c3d3e3f'"},
      {logical("int", "date"), zigzag(19'782), "'2024-02-29'"},
      {logical("int", "time-millis"), zigzag(3'723'004), "'01:02:03.004'"},
      {logical("long", "time-micros"), zigzag(1), "'00:00:00.000001'"},
      {logical("long", "timestamp-millis"), zigzag(-1), "'1969-12-31T23:59:59.999Z'"},
      {logical("long", "timestamp-micros"), zigzag(1'709'208'000'000'000), "'2024-02-29T12:00:00Z'"},
      {logical("long", "timestamp-nanos"), zigzag(lowest), "'1677-09-21T00:12:43.145224192Z'"},
      {logical("long", "local-timestamp-millis"), zigzag(1), "'1970-01-01T00:00:00.001'"},
      {logical("long", "local-timestamp-micros"), zigzag(1), "'1970-01-01T00:00:00.000001'"},
      {logical("long", "local-timestamp-nanos"), zigzag(1), "'1970-01-01T00:00:00.000000001'"},
  });
}

TEST(AvroDecoder, ShowsThePlainValueIfALogicalTypeDoesNotApply) {
  check({
      {logical("long", "unknown"), "\2", "1"},
      {logical("long", "date"), "\2", "1"},
      {logical("int", "date"), zigzag(3'000'000), "3000000"},
      {logical("int", "time-millis"), zigzag(-1), "-1"},
      {logical("long", "timestamp-millis"), zigzag(lowest), "-9223372036854775808"},
      {logical("bytes", "decimal"), "abc", "'YWJj'"},
      {logical("bytes", "decimal", ",'precision':1,'scale':2"), "abc", "'YWJj'"},
      {logical("bytes", "decimal", ",'precision':9,'scale':-1"), "abc", "'YWJj'"},
      {logical("bytes", "decimal", ",'precision':9"), std::string(600, '\x55'),
       "'" + std::string(800, 'V') + "'"},
      {logical("bytes", "big-decimal"), "abc", "'YWJj'"},
      {fixed("F", 3, ",'logicalType':'uuid'"), "abc", "'YWJj'"},
  });
}

TEST(AvroDecoder, ReturnsTheTextSoFarBesideAnError) {
  check({
      {pair, "\x36\6fo", "{'a':27,'b':", "field b: the payload ends too early (at byte 2)"},
      {pair, "\x36\6foo!", "{'a':27,'b':'foo'}",
       "the value ends here, but the payload has 6 bytes (at byte 5)"},
      {"'boolean'", "\2", "", "neither 0 nor 1"},
      {"'int'", zigzag(std::int64_t{1} << 31), "", "2147483648 is out of range for an int"},
      {"'long'", "\x80", "", "ends too early"},
      {"'long'", std::string(9, '\xFF') + "\2", "", "exceeds 64 bits"},
      {"'long'", std::string(20, '\x80'), "", "exceeds 64 bits"},
      {"'double'", "1234567", "", "ends too early"},
      {"'string'", zigzag(-1), "", "the length -1 is negative"},
      {"'string'", zigzag(-(lowest + 1)), "", "ends too early"},
      {fixed("F", 2'147'483'647), "a", "", "ends too early"},
      {enumeration("E", "'A'"), zigzag(1), "", "the enum 'E' has no position 1"},
      {"['null']", zigzag(-1), "", "the union has no position -1"},
      {map_of("'int'"), "\2", "{", "ends too early"},
  });
}

}  // namespace bellwether::schema::avro::test::decoder_test
