#include "files.hpp"

namespace bellwether::schema::protobuf::canonical_form_test {
namespace {

using namespace files;
using testing::HasSubstr;
using testing::Not;

const std::string order = R"(
  // Comments do not count.
  syntax = "proto3";
  package shop;
  import "google/protobuf/timestamp.proto";
  import "confluent/meta.proto";
  import public "confluent/type/decimal.proto";
  option go_package = "shop/v1";
  option java_package = "com.shop";
  message Order {
    message Line { sint32 count = 1 [json_name = "n"]; }
    enum State { option allow_alias = true; NEW = 0; PAID = 2; SETTLED = 2 [deprecated = true]; reserved 5 to 7; }
    oneof payment { string iban = 7; bytes card = 6; }
    int64 order_id = 1 [json_name = "orderId"];
    repeated Line lines = 2;
    optional State state = 3;
    map<string, double> prices = 4;
    google.protobuf.Timestamp at = 5 [(confluent.field_meta) = {
      tags: ["PII", "Zoë"] params: [{key: "b", value: "2"}, {key: "a", value: "1"}] doc: "when\n"
    }, deprecated = true];
    reserved 20 to 29, 9;
    reserved "old", "gone";
  }
  service Shop { rpc Watch(Order) returns (stream Order.Line) { option idempotency_level = NO_SIDE_EFFECTS; } }
)";

const std::string legacy = R"(
  message Legacy {
    required string name = 1 [default = "a\"\001\377"];
    optional bytes raw = 2 [default = "\0é"];
    optional float ratio = 3 [default = 0.1];
    optional double huge = 4 [default = 123456789012345678901.0];
    optional double low = 5 [default = -inf];
    optional int32 mask = 6 [default = -0x10];
    repeated group Item = 7 { repeated int32 sizes = 1 [packed = true]; }
    extensions 100 to max;
  }
  extend Legacy { optional bool flag = 101 [default = true]; optional Legacy next = 100; }
)";

const Imports rules = {{"rules.proto", proto2(R"(
  package rules;
  import "google/protobuf/descriptor.proto";
  enum Level { LOW = 1; HIGH = -2; }
  message Rule {
    optional int32 i32 = 1; optional sint64 s64 = 2; optional uint64 u64 = 3; optional sfixed32 f32 = 4;
    optional float real = 5; optional double precise = 6; optional bool flag = 7; optional bytes raw = 8;
    optional Level level = 9; optional Rule inner = 10; repeated sint32 packed = 11 [packed = true];
    oneof choice { string text = 12; Rule rule = 13; }
    optional group Block = 14 { optional int32 size = 1; }
    map<int32, Rule> by_id = 15;
    extensions 100 to 199;
  }
  extend Rule { optional string note = 100; }
  extend google.protobuf.FieldOptions {
    optional Rule rule = 50001; repeated string label = 50000; optional double weight = 50002; optional Level level = 50003;
  }
  extend google.protobuf.OneofOptions { optional bool exactly_one = 50000; }
  extend google.protobuf.ExtensionRangeOptions { optional int32 owner = 50000; })")}};

std::string with_options(const std::string& options) {
  return proto3("import \"rules.proto\"; message M { int32 a = 1 [" + options + "]; }");
}

// The fingerprints of stored schemas depend on these two forms, so they must never change.
TEST(ProtobufForm, IsPinnedForProto3) {
  EXPECT_EQ(form_of(order),
            R"(proto3 [java_package = "com.shop", go_package = "shop/v1"]
package shop
import public "confluent/type/decimal.proto"
import "google/protobuf/timestamp.proto"
message Order
field 1 int64 order_id
field 2 repeated .shop.Order.Line lines
field 3 optional .shop.Order.State state
field 4 repeated .shop.Order.PricesEntry prices
field 5 .google.protobuf.Timestamp at [deprecated = true, (confluent.field_meta) = { doc: "when\n", )"
            R"(params: { key: "a", value: "1" }, params: { key: "b", value: "2" }, tags: "PII", tags: "Zoë" }]
field 6 bytes card in payment
field 7 string iban in payment
oneof payment
reserved 9 to 9
reserved 20 to 29
reserved "gone"
reserved "old"
message Line
field 1 sint32 count [json_name = "n"]
end
message PricesEntry [map_entry = true]
field 1 string key
field 2 double value
end
enum State [allow_alias = true]
value 0 NEW
value 2 PAID
value 2 SETTLED [deprecated = true]
reserved 5 to 7
end
end
service Shop
rpc Watch .shop.Order stream .shop.Order.Line [idempotency_level = NO_SIDE_EFFECTS]
end
)");
}

TEST(ProtobufForm, IsPinnedForProto2) {
  EXPECT_EQ(form_of(legacy), R"(proto2
message Legacy
field 1 required string name [default = "a\"\001\377"]
field 2 bytes raw [default = "\000\303\251"]
field 3 float ratio [default = 0.1]
field 4 double huge [default = 1.2345678901234568e+20]
field 5 double low [default = -inf]
field 6 int32 mask [default = -16]
field 7 repeated group .Legacy.Item item
extensions 100 to 536870911
message Item
field 1 repeated int32 sizes [packed = true]
end
end
extend .Legacy 100 .Legacy next
extend .Legacy 101 bool flag [default = true]
)");
}

TEST(ProtobufForm, IsPinnedForTheValuesOfOptions) {
  EXPECT_THAT(
      form_of(with_options(
                  R"((rules.rule) = { [rules.note]: "n" Block { size: 1 } level: HIGH real: 0.1 precise: -inf
                                      inner {} raw: "\xff" flag: t by_id { key: 1 } by_id { key: -1 } }, (rules.label) = "x")"),
              rules),
      HasSubstr(
          R"([(rules.label) = "x", (rules.rule) = { real: 0.1, precise: -1e999, flag: true, raw: "\377", )"
          R"(level: HIGH, inner: {}, Block: { size: 1 }, by_id: { key: -1, value: {} }, )"
          R"(by_id: { key: 1, value: {} }, [rules.note]: "n" }])"));
}

void expect_one_form(const std::string& text, const Imports& imports = {}) {
  SCOPED_TRACE(text);
  const SchemaPtr schema = parsed(text, imports);
  const Client client(text, imports);
  EXPECT_EQ(schema->text(), text);
  for (const std::string& descriptor :
       {client.descriptor(), client.descriptor(true), *schema->serialized()}) {
    const SchemaPtr uploaded = parsed(descriptor, imports);
    EXPECT_EQ(uploaded->canonical_form(), schema->canonical_form());
    EXPECT_EQ(form_of(Client(uploaded->text(), imports).descriptor(), imports), schema->canonical_form());
  }
}

TEST(ProtobufForm, IsTheSameForTextAndDescriptors) {
  expect_one_form(order);
  expect_one_form(legacy);
  expect_one_form(proto2(R"(import "rules.proto";
    message M { oneof o { option (rules.exactly_one) = true; int32 a = 1; } extensions 5, 7 to 9 [(rules.owner) = 3]; })"),
                  rules);
  expect_one_form(proto3(R"(package io.confluent.examples; import "confluent/meta.proto";
    message M { option (.confluent.message_meta).doc = "shadowed"; })"));
  expect_one_form(proto3(R"(package own; import "google/protobuf/descriptor.proto";
    message M { option (tag) = 1; extend google.protobuf.FieldOptions { optional M m = 5000; } int32 a = 1 [(m).a = 2]; }
    extend google.protobuf.MessageOptions { int32 tag = 5000; })"));
}

TEST(ProtobufForm, EncodesCustomOptionsAsTheCompilerDoes) {
  for (
      const char* options : {
          R"((rules.label) = "b", (rules.weight) = 1, (rules.label) = "a", (rules.level) = HIGH)",
          R"((rules.weight) = -2.5e-7)",
          R"((rules.rule) = {})",
          R"((rules.rule).inner.i32 = -1, (rules.rule).flag = false, (rules.rule).inner.(rules.note) = "n")",
          R"((rules.rule) = { i32: -2147483648 s64: -9223372036854775808, u64: 0xffffffffffffffff; f32: -017 })",
          R"((rules.rule) = { real: 16777217 precise: 100000000000000000000 inner < real: nan precise: -0.0 > })",
          R"((rules.rule) = { real: -inf raw: 'a' "\x00\377" level: -2 flag: True })",
          R"((rules.rule) = { packed: [3, -1] packed: 2 packed: [] rule { text: "\u00e9" } })",
          R"((rules.rule).packed = 1, (rules.rule).packed = -1)",
          R"((rules.rule) = { Block { size: 1 } by_id: [{ key: 2 value { i32: 1 } }, { key: 1 }] [rules.note]: "" })",
      }) {
    expect_one_form(with_options(options), rules);
  }
}

TEST(ProtobufForm, IgnoresWhatClientsSpellDifferently) {
  const std::pair<std::string, std::string> cases[] = {
      {"message M { int32 a = 1; int32 b = 2; }", "/* c */ message M{int32 b=2;int32 a=0x1;};"},
      {"package p; message M { M m = 1; }", "package p; message M { .p.M m = 1; }"},
      {"message M { int32 a_b = 1; }", R"(message M { int32 a_b = 1 [json_name = "aB"]; })"},
      {"message M { oneof x { int32 a = 1; } oneof y { int32 b = 2; } }",
       "message M { oneof y { int32 b = 2; } oneof x { int32 a = 1; } }"},
      {R"(import "google/type/date.proto"; import "google/type/money.proto";)",
       R"(import "google/type/money.proto"; import "google/type/date.proto";)"},
      {R"(option java_package = "a"; option deprecated = true;)",
       R"(option deprecated = true; option java_package = "a";)"},
      // Java prints a map in this way.
      {"message M { map<string, M> m = 1; }",
       "message M { repeated .M.MEntry m = 1; message MEntry { option map_entry = true; string key = 1; .M "
       "value = 2; } }"},
      {R"(option (confluent.file_meta) = { doc: "" tags: "t" };)",
       R"(option (confluent.file_meta).doc = ""; option (confluent.file_meta).tags = "t";)"},
      // Confluent's registry takes these options without their import.
      {R"(option (confluent.file_meta).doc = "d";)",
       R"(import "confluent/meta.proto"; option (confluent.file_meta).doc = "d";)"},
  };
  for (const auto& [one, other] : cases) EXPECT_EQ(form_of(proto3(one)), form_of(proto3(other))) << one;
  EXPECT_EQ(form_of("message M {}"), form_of("\xEF\xBB\xBF" + proto2("message M {}")));
}

TEST(ProtobufForm, TellsDifferentFilesApart) {
  const std::pair<std::string, std::string> cases[] = {
      {"message A {} message B {}", "message B {} message A {}"},
      {"message M { int32 a = 1; }", "message M { optional int32 a = 1; }"},
      {"message M { optional int32 a = 1; }", "message M { oneof _a { int32 a = 1; } }"},
      {"message M { int32 a = 1; }", R"(message M { int32 a = 1 [json_name = "A"]; })"},
      {R"(option (confluent.file_meta) = { tags: ["a", "b"] };)",
       R"(option (confluent.file_meta) = { tags: ["b", "a"] };)"},
      {R"(import "google/type/date.proto";)", R"(import public "google/type/date.proto";)"},
  };
  for (const auto& [one, other] : cases) EXPECT_NE(form_of(proto3(one)), form_of(proto3(other))) << one;
  EXPECT_NE(form_of(proto2("message M {}")), form_of(proto3("message M {}")));
}

TEST(ProtobufForm, KnowsStandardOptionsThatAreNewerThanTheLibrary) {
  const SchemaPtr schema = parsed(proto3("message M { string secret = 1 [debug_redact = true]; }"));
  EXPECT_THAT(schema->canonical_form(), HasSubstr("secret [debug_redact = true]"));
  EXPECT_EQ(form_of(*schema->serialized()), schema->canonical_form());
}

TEST(ProtobufForm, LeavesOutOptionsThatGeneratedCodeLacks) {
  const std::string form = form_of(proto2(R"(import "google/protobuf/descriptor.proto";
    extend google.protobuf.FileOptions { optional int32 lint = 5000 [retention = RETENTION_SOURCE]; }
    option (lint) = 77;
    message M { extensions 1 to 9 [verification = UNVERIFIED]; })"));
  EXPECT_THAT(form, Not(HasSubstr("77")));
  EXPECT_THAT(form, Not(HasSubstr("UNVERIFIED")));
}

TEST(ProtobufForm, LeavesOutOptionsThatNothingDeclares) {
  pb::FileDescriptorProto file = descriptor_in(Client("message M {}").descriptor());
  pb::FileOptions& options = *file.mutable_options();
  options.GetReflection()->MutableUnknownFields(&options)->AddVarint(77'777, 1);
  EXPECT_EQ(form_of(to_base64(file.SerializeAsString())), form_of("message M {}"));
}

}  // namespace
}  // namespace bellwether::schema::protobuf::canonical_form_test
