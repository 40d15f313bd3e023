// No verdict depends on a check of libprotobuf's that does not affect the wire format (SR10).
#include "files.hpp"
#include "schema/protobuf/disguise.hpp"

namespace bellwether::schema::protobuf::leniency_test {
namespace {

using namespace files;
using namespace std::string_literals;
using testing::HasSubstr;

// Also checks that the descriptor, and the text that is printed for it, are the same schema.
std::string decoded(const std::string& text, const std::string& payload, const Imports& imports = {}) {
  const SchemaPtr schema = parsed(text, imports);
  EXPECT_FALSE(is_disguised(schema->canonical_form()));
  EXPECT_FALSE(is_disguised(*from_base64(*schema->serialized())));
  const SchemaPtr printed = parsed(*schema->serialized(), imports);
  EXPECT_EQ(printed->canonical_form(), schema->canonical_form());
  EXPECT_THAT(*printed->incompatibilities_with(*schema), testing::IsEmpty());
  const Decoded value = printed->decode(payload);
  return value.error.value_or(value.json);
}

TEST(ProtobufLeniency, FieldsMayDifferOnlyInCaseOrUnderscores) {
  EXPECT_EQ(
      decoded(proto3("message M { int32 sku = 1; int32 _sku = 2; optional int32 s_ku = 3; int32 SKU = 4; }"),
              "\0\20\7"s),
      R"({"sku":0,"_sku":7,"SKU":0})");
  EXPECT_THAT(refusal_of(proto3("message M { int32 a = 1; int32 _a = 2; int32 a = 3; }")),
              HasSubstr("\"a\" is already defined"));
}

TEST(ProtobufLeniency, AFieldMayHaveTheNameOfAType) {
  EXPECT_EQ(decoded(proto3("message M { message Part {} Part Part = 1; }"), "\0\12\0"s), R"({"Part":{}})");
}

TEST(ProtobufLeniency, TheValuesOfEnumsMayResembleEachOther) {
  EXPECT_EQ(
      decoded(proto3("message M { Size s = 1; } enum Size { SIZE_BIG = 0; BIG = 1; Big = 2; }"), "\0\10\1"s),
      R"({"s":"BIG"})");
  EXPECT_EQ(
      decoded(
          proto2(
              "message M { optional B b = 1 [default = NONE]; } enum A { NONE = 0; } enum B { NONE = 1; }"),
          "\0\10\1"s),
      R"({"b":"NONE"})");
  EXPECT_EQ(decoded(proto3(R"(import "a"; message M { B b = 1; } enum B { NONE = 0; })"), "\0"s,
                    {{"a", "enum A { NONE = 0; }"}}),
            R"({"b":"NONE"})");
  EXPECT_THAT(refusal_of("enum A { X = 0; X = 1; }"), HasSubstr("already defined"));
}

TEST(ProtobufLeniency, AliasesNeedNotAgreeWithTheirOption) {
  EXPECT_THAT(form_of("enum A { option allow_alias = true; X = 0; }"),
              HasSubstr("enum A [allow_alias = true]"));
  EXPECT_THAT(form_of("enum A { X = 0; Y = 0; }"), HasSubstr("enum A\n"));
}

TEST(ProtobufLeniency, AnImportMayBeListedTwice) {
  const Imports imports = {{"a", "message A {}"}, {"b", "message B {}"}};
  EXPECT_EQ(form_of(R"(import "a"; import "a"; import public "b";)", imports),
            form_of(R"(import "a"; import public "b";)", imports));
}

TEST(ProtobufLeniency, AnEntryTypeMayHaveAnyNameAndKeepsItsPosition) {
  const std::string text = proto3(R"(message M { repeated stockEntry stock = 1;
    message stockEntry { option map_entry = true; string key = 1; int32 value = 2; } message N { int32 n = 1; } })");
  EXPECT_EQ(decoded(text, "\0\12\5\12\1k\20\7"s), R"({"stock":{"k":7}})");
  EXPECT_EQ(decoded(text, "\4\0\2\10\7"s), R"({"n":7})");
  const SchemaPtr by_hand =
      parsed(proto3("message M { map<string, int32> stock = 1; message N { int32 n = 1; } }"));
  EXPECT_THAT(*parsed(text)->incompatibilities_with(*by_hand), testing::IsEmpty());
  EXPECT_THAT(*by_hand->incompatibilities_with(*parsed(text)), testing::IsEmpty());
  EXPECT_THAT(refusal_of(proto3("message M { map<float, int32> m = 1; }")), HasSubstr("Key in map fields"));
}

TEST(ProtobufLeniency, NamesMayHaveHyphens) {
  const std::string text = proto3(R"(package db-1.2024.shop; // a-b
    message order-row { .db-1.2024.shop.state-x in-state = 1 [json_name = "a-b"]; map<string, int32> by-day = 2; }
    enum state-x { not-set = 0; gone = -1; })");
  EXPECT_EQ(decoded(text, "\0"s), R"({"in-state":"not-set","by-day":{}})");
  EXPECT_EQ(descriptor_in(*parsed(text)->serialized()).package(), "db-1.2024.shop");
  EXPECT_THAT(*parsed(proto3("package a-b;"))->incompatibilities_with(*parsed(proto3("package c-d;"))),
              testing::ElementsAre(HasSubstr(R"("c-d" in the writer and "a-b")")));
  EXPECT_THAT(refusal_of("message a-b { optional c-d e = 1; }"), HasSubstr(R"(a-b.e: "c-d" is not defined)"));
  EXPECT_THAT(refusal_of("message " + std::string(disguise_mark) + "H {}"), HasSubstr("is reserved"));
}

TEST(ProtobufLeniency, TheOptionsOfEditionsInANewerDescriptorProtoAreLeftOut) {
  EXPECT_EQ(
      form_of(R"(message F { optional int32 a = 1 [edition_defaults = { edition: EDITION_2023, value: "1" },
                                                         feature_support = { edition_introduced: EDITION_2023 }]; })"),
      form_of("message F { optional int32 a = 1; }"));
}

TEST(ProtobufLeniency, TheLimitsHoldForALenientParse) {
  const auto refusal = [](const std::string& text) {
    const auto schema = parse({.format = Format::protobuf, .text = text, .is_lenient = true});
    return schema ? "accepted" : schema.error().what;
  };
  EXPECT_THAT(refusal(repeated("message a-b {", 40) + repeated("}", 40)), HasSubstr("nested deeper"));
  EXPECT_THAT(refusal("option (a) = " + repeated("[", 40) + repeated("]", 40) + ";"),
              HasSubstr("nested deeper"));
  EXPECT_THAT(refusal(numbered("message a-# {}", 2001)), HasSubstr("2000 messages"));
  EXPECT_THAT(refusal(numbered("import \"#\";", 201)), HasSubstr("is not built in"));
  EXPECT_THAT(refusal(repeated("option (a) = 1;", 25'000)), HasSubstr("steps"));
}

}  // namespace
}  // namespace bellwether::schema::protobuf::leniency_test
