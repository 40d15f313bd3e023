#include "files.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/wire.hpp"

namespace bellwether::schema::protobuf::decoder_test {
namespace {

using namespace files;
using namespace std::string_literals;
using testing::HasSubstr;

const std::string imports = R"(
  import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
  import "confluent/type/decimal.proto";)";

std::string file2(const std::string& fields) {
  return proto2("message M {" + fields + "} enum E { A = 1; B = 2; }");
}
std::string file3(const std::string& fields) {
  return proto3(imports + "message M {" + fields +
                "} enum E { A = 0; B = -1; } message N { int32 a = 1; repeated int32 b = 2; }");
}

Decoded decoded(const std::string& file, const std::string& message) {
  return parsed(file)->decode('\0' + message);
}

struct Value {
  std::string fields;
  std::string value;
  std::string json;
};

void expect_json(const std::string& file, const std::string& message, const std::string& json) {
  const Decoded result = decoded(file, message);
  EXPECT_EQ(result.error, std::nullopt) << file;
  EXPECT_EQ(result.json, json) << file;
}

// Each value is given in the text format.
void expect_values(std::string (*file_of)(const std::string&), const std::vector<Value>& cases) {
  for (const auto& [fields, value, json] : cases)
    expect_json(file_of(fields), Client(file_of(fields)).encoded(value), json);
}

void expect_bytes(std::string (*file_of)(const std::string&), const std::vector<Value>& cases) {
  for (const auto& [fields, bytes, json] : cases) expect_json(file_of(fields), bytes, json);
}

TEST(ProtobufDecoder, WritesScalarsExactly) {
  expect_values(
      file3,
      {
          {"int32 a_b = 1; sint32 b = 2; sfixed32 c = 3;", "a_b: -2147483648 b: -2147483648 c: -1",
           R"({"a_b":-2147483648,"b":-2147483648,"c":-1})"},
          {"int64 a = 1; sint64 b = 2; sfixed64 c = 3;",
           "a: 9223372036854775807 b: -9223372036854775808 c: -2",
           R"({"a":9223372036854775807,"b":-9223372036854775808,"c":-2})"},
          {"uint32 a = 1; fixed32 b = 2; uint64 c = 3; fixed64 d = 4;",
           "a: 0xffffffff b: 0xffffffff c: 0xffffffffffffffff d: 1",
           R"({"a":4294967295,"b":4294967295,"c":18446744073709551615,"d":1})"},
          {"float a = 1; double b = 2; double c = 3;", "a: 0.1 b: -1e300 c: nan",
           R"({"a":0.1,"b":-1e+300,"c":"NaN"})"},
          {"bool a = 1; string b = 2; bytes c = 3;", R"(a: true b: "é\"\033" c: "\377")",
           R"({"a":true,"b":"é\"\u001b","c":"/w=="})"},
          {"E a = 1; E b = 2; repeated E c = 3;", "a: B b: 7 c: [A, B]", R"({"a":"B","b":7,"c":["A","B"]})"},
          {"int32 b = 536870911; int32 a = 1;", "a: 1 b: 2", R"({"b":2,"a":1})"},
      });
}

TEST(ProtobufDecoder, ShowsZerosOnlyForFieldsWithoutPresence) {
  expect_values(file3, {
                           {"int32 a = 1; string b = 2; bool c = 3; E d = 4; repeated N e = 5; map<int32, N> "
                            "f = 6; bytes g = 7; float h = 8;",
                            "", R"({"a":0,"b":"","c":false,"d":"A","e":[],"f":{},"g":"","h":0})"},
                           {"optional int32 a = 1; N b = 2; oneof o { int32 c = 3; }", "", "{}"},
                           {"optional int32 a = 1; N b = 2; oneof o { int32 c = 3; }", "a: 0 b {} c: 0",
                            R"({"a":0,"b":{"a":0,"b":[]},"c":0})"},
                       });
  expect_values(file2, {{"optional int32 a = 1 [default = 5]; repeated int32 b = 2;", "", R"({"b":[]})"}});
}

TEST(ProtobufDecoder, WritesMapsGroupsAndExtensions) {
  expect_values(file3, {
                           {"map<string, E> m = 1;", "m { key: 'b' value: B } m { key: 'a' }",
                            R"({"m":{"a":"A","b":"B"}})"},
                           {"map<sint64, N> m = 1;", "m { key: 10 value { a: 1 } } m { key: -2 }",
                            R"({"m":{"-2":{"a":0,"b":[]},"10":{"a":1,"b":[]}}})"},
                           {"map<bool, bytes> m = 1; map<fixed32, int32> n = 2;",
                            "m { key: true value: 'a' } n { key: 4294967295 }",
                            R"({"m":{"true":"YQ=="},"n":{"4294967295":0}})"},
                       });
  expect_values(file2, {
                           {"repeated group G = 1 { optional group H = 1 { optional int32 a = 1; } }",
                            "G { H { a: 1 } } G {}", R"({"g":[{"h":{"a":1}},{}]})"},
                           {"extensions 1; extend M { repeated E e = 1; } optional int32 a = 2;",
                            "[M.e]: B a: 1", R"({"a":1,"[M.e]":["B"]})"},
                       });
}

TEST(ProtobufDecoder, WritesWellKnownTypesAsPlainValues) {
  expect_values(file3,
                {
                    {"repeated google.protobuf.Timestamp t = 1;",
                     "t { seconds: 1709208000 nanos: 250000000 } t { seconds: -1 } t { nanos: -1 }",
                     R"({"t":["2024-02-29T12:00:00.250Z","1969-12-31T23:59:59Z",{"seconds":0,"nanos":-1}]})"},
                    {"repeated confluent.type.Decimal d = 1;",
                     R"(d { value: "\x30\x39" scale: 2 } d { value: "\xff" scale: 3 } d {})",
                     R"({"d":[123.45,-0.001,0]})"},
                    {"google.protobuf.Int64Value a = 1; google.protobuf.StringValue b = 2; "
                     "google.protobuf.BoolValue c = 3;",
                     "a { value: -5 } b {}", R"({"a":-5,"b":""})"},
                    {"google.protobuf.Any a = 1;", "a { type_url: 'x/N' value: '\\010\\001' }",
                     R"({"a":{"type_url":"x/N","value":"CAE="}})"},
                });
  expect_json(proto3("package google.protobuf; message Timestamp { string seconds = 1; }"), "",
              R"({"seconds":""})");
  expect_json(proto3("package google.protobuf; message BoolValue {}"), "", "{}");
}

TEST(ProtobufDecoder, ReadsEveryEncodingThatADeserializerReads) {
  expect_bytes(
      file3,
      {
          // The last scalar counts, and messages are merged.
          {"int32 a = 1;", "\x08\x01\x08\x02", R"({"a":2})"},
          {"N n = 1;", "\x0a\x04\x08\x01\x10\x01\x0a\x02\x10\x02", R"({"n":{"a":1,"b":[1,2]}})"},
          // Packed and plain values mix, also with other fields in between.
          {"repeated int32 a = 1; int32 b = 2;", "\x08\x01\x10\x09\x0a\x02\x02\x03\x08\x04",
           R"({"a":[1,2,3,4],"b":9})"},
          {"repeated fixed32 a = 1;", "\x0a\x08\x01\0\0\0\x02\0\0\0"s, R"({"a":[1,2]})"},
          // Another member of a oneof clears what came before it.
          {"oneof o { N n = 1; int32 i = 2; }", "\x0a\x02\x08\x01\x10\x05", R"({"i":5})"},
          {"oneof o { N n = 1; int32 i = 2; }", "\x0a\x02\x08\x01\x10\x05\x0a\x02\x10\x02\x0a\x02\x10\x03",
           R"({"n":{"a":0,"b":[2,3]}})"},
          // A later entry replaces one with the same key, and an entry may lack either part.
          {"map<int32, N> m = 1;", "\x0a\x06\x08\x01\x12\x02\x08\x07\x0a\x02\x08\x01\x0a\0"s,
           R"({"m":{"0":{"a":0,"b":[]},"1":{"a":0,"b":[]}}})"},
          // Unknown fields of each wire type are skipped, and so is a known field with another wire type.
          {"int32 a = 1;",
           "\x10\x01\x19"
           "12345678\x22\x01x\x2b\x33\x34\x2c\x35"
           "1234\x0d"
           "1234\x08\x03",
           R"({"a":3})"},
          {"int32 a = 1; bool b = 2;", "\x08\x81\x80\x80\x80\x10\x10\x80\x02", R"({"a":1,"b":true})"},
      });
  expect_bytes(file2, {{"optional E a = 1; repeated E b = 2;", "\x08\x02\x08\x09\x12\x02\x09\x01",
                        R"({"a":"B","b":["A"]})"}});
}

TEST(ProtobufDecoder, FindsTheMessageByItsPositions) {
  const SchemaPtr schema = parsed(proto3(R"(
    message A { int32 a = 1; }
    message B { message C { int32 c = 1; } message D { int32 d = 1; } map<int32, int32> m = 2; })"));
  EXPECT_EQ(schema->decode("\0\x08\x01"s).json, R"({"a":1})");
  EXPECT_EQ(schema->decode("\x02\0\x08\x01"s).json, R"({"a":1})");
  EXPECT_EQ(schema->decode("\x02\x02").json, R"({"m":{}})");
  EXPECT_EQ(schema->decode("\x04\x02\0\x08\x01"s).json, R"({"c":1})");
  EXPECT_EQ(schema->decode("\x04\x02\x02\x08\x01").json, R"({"d":1})");
  EXPECT_EQ(schema->decode("").error, "the value lacks the position of its message");
  EXPECT_EQ(schema->decode("\x01").error, "the position of the message has a negative length");
  EXPECT_EQ(schema->decode("\x04\x02").error, "the value ends within the position of its message");
  EXPECT_EQ(schema->decode("\x02\x04").error, "the schema has no message at position 2");
  EXPECT_EQ(schema->decode("\x04\x02\x01").error, "B has no message at position -1");
  EXPECT_EQ(parsed("enum E { A = 1; }")->decode("\0"s).error, "the schema has no message at position 0");
}

TEST(ProtobufDecoder, ReturnsAnErrorBesideTheTextSoFar) {
  const std::string file = file3("int32 a = 1; N n = 2; repeated fixed32 f = 3; map<int32, int32> m = 4;");
  const std::tuple<std::string, std::string, std::string> cases[] = {
      {"\x08\x07\x12\x05\x08", R"({"a":7)", "M: the data ends in the middle of a field"},
      {"\x08\x07\x12\x03\x08\x01\x10", R"({"a":7,"n":{"a":1)", "N: the data ends in the middle of a field"},
      {"\x1a\x05\x01\0\0\0\0"s, R"({"f":[1])", "M: the data ends in the middle of a field"},
      {"\x22\x01\x08", R"({"a":0,"f":[],"m":{)", "M.m: the data ends in the middle of a field"},
      {"\x08\x07\0"s, R"({"a":7)", "M: 0 is not the tag of a field"},
      {"\x0f", "{", "M: 15 is not the tag of a field"},
      {"\x08" + std::string(10, '\x80') + "\x01", "{", "M: a varint has more than 10 bytes"},
      {"\x0c", "{", "M: a group ends that has not begun"},
      {"\x0b\x14", "{", "M: a group ends that has not begun"},
      {"\x0b", "{", "M: the data ends in the middle of a field"},
      {"\x12" + std::string(9, '\xff') + "\x01", "{", "M: the data ends in the middle of a field"},
  };
  for (const auto& [message, json, error] : cases) {
    const Decoded result = decoded(file, message);
    EXPECT_EQ(result.json, json);
    EXPECT_EQ(result.error, error);
  }
}

std::string delimited(const std::string& bytes) {
  std::string wire;
  append_record(wire, {.number = 1, .type = WireType::delimited, .bytes = bytes});
  return wire;
}

TEST(ProtobufDecoder, StopsAtADepthOf256) {
  const std::string file = proto3("message M { M m = 1; }");
  std::string message;
  for (int depth = 1; depth < 256; ++depth) message = delimited(message);
  EXPECT_EQ(decoded(file, message).error, std::nullopt);
  EXPECT_EQ(decoded(file, delimited(message)).error, "the value is nested deeper than 256 levels");
  EXPECT_EQ(decoded(file, std::string(500'000, '\x13')).error, "M: groups are nested deeper than 256 levels");
}

TEST(ProtobufDecoder, StopsAfterAMillionSteps) {
  const std::string error = "the value takes more than 1000000 steps";
  EXPECT_EQ(decoded(proto3("message M {}"), repeated("\x08\x01", 1'000'001)).error, error);
  EXPECT_EQ(
      decoded(proto3("message M { repeated bool b = 1; }"), delimited(std::string(1'000'001, '\1'))).error,
      error);
  const std::string wide = "message M { repeated N n = 1; } message N {" + numbered("N n# = #;", 4000) + "}";
  EXPECT_EQ(decoded(proto3(wide), repeated(delimited(""), 1000)).error, error);
}

TEST(ProtobufDecoder, StopsAfterAMebibyteOfOutput) {
  const std::string file = proto3("message M { repeated M m = 1; int32 " + std::string(500, 'a') + " = 2; }");
  const Decoded result = decoded(file, repeated(delimited(""), 3000));
  EXPECT_THAT(result.error.value_or(""), HasSubstr("more than 1048576 bytes"));
  EXPECT_LE(result.json.size(), limits::output_bytes_max);
}

}  // namespace
}  // namespace bellwether::schema::protobuf::decoder_test
