#include "base/join.hpp"
#include "files.hpp"

namespace bellwether::schema::protobuf::positions_test {
namespace {

using namespace files;

const std::string map_first = proto3("message M { map<string, int32> m = 1; message A {} message B {} }");
const std::string entry_first = proto3(R"(message M {
  repeated MEntry m = 1;
  message MEntry { option map_entry = true; string key = 1; int32 value = 2; }
  message A {}
  message B {}
})");

std::string nested_in(const SchemaPtr& schema) {
  return join(descriptor_in(*schema->serialized()).message_type(0).nested_type(), " ",
              [](const pb::DescriptorProto& type) { return type.name(); });
}

TEST(ProtobufPositions, TheEntriesOfMapFieldsFollowTheMessagesThatTheTextSpellsOut) {
  const SchemaPtr schema = parsed(map_first);
  EXPECT_EQ(nested_in(schema), "A B MEntry");
  EXPECT_EQ(schema->text(), map_first);
}

TEST(ProtobufPositions, DescriptorsAndSpelledOutEntriesKeepTheirOrder) {
  for (const std::string& source : {Client(map_first).descriptor(), entry_first}) {
    const SchemaPtr schema = parsed(source);
    EXPECT_EQ(nested_in(schema), "MEntry A B");
    EXPECT_EQ(nested_in(parsed(schema->text())), "MEntry A B");
    EXPECT_NE(schema->canonical_form(), form_of(map_first));
  }
}

TEST(ProtobufPositions, NormalizeDoesNotReorderADescriptor) {
  const SchemaPtr schema = parsed(Client(map_first).descriptor(), {}, true);
  EXPECT_EQ(nested_in(parsed(schema->text())), "MEntry A B");
  EXPECT_EQ(schema->normalized_form(), form_of(map_first));
}

// The value has the number 7 in the field `field`.
std::string decoded_at(const std::string& source, char position, int field) {
  const Decoded value = parsed(source)->decode(
      std::string{4, 0, static_cast<char>(2 * position), static_cast<char>(8 * field), 7});
  return value.error.value_or(value.json);
}

TEST(ProtobufPositions, AValueThatClientsNameDifferentlyIsDecodedOnlyIfOneTypeFits) {
  const std::string text = proto3(R"(message M { map<string, int32> m = 1;
    message A { int32 a = 1; optional int32 only_a = 2; } message B { int32 b = 1; optional int32 only_b = 3; } })");
  EXPECT_EQ(decoded_at(text, 0, 1), R"({"a":7})");
  EXPECT_THAT(decoded_at(text, 1, 1), testing::HasSubstr("may be M.A or M.B"));
  EXPECT_EQ(decoded_at(text, 1, 2), R"({"a":0,"only_a":7})");
  EXPECT_EQ(decoded_at(text, 1, 3), R"({"b":0,"only_b":7})");
  EXPECT_THAT(decoded_at(text, 1, 4), testing::HasSubstr("may be M.A or M.B"));
  EXPECT_EQ(decoded_at(text, 2, 1), R"({"b":7})");
  EXPECT_EQ(decoded_at(text, 3, 1), "M has no message at position 3");

  const std::string descriptor = Client(text).descriptor();
  EXPECT_EQ(decoded_at(descriptor, 0, 1), "M has no message at position 0");
  EXPECT_EQ(decoded_at(descriptor, 1, 1), R"({"a":7})");
}

// Go prints the fields before the nested messages, wherever the file has declared them.
TEST(ProtobufPositions, AClientMayCountAnyNumberOfTheMapsBeforeAMessage) {
  const std::string text = proto3(R"(message M { map<string, int32> m = 1; map<string, int32> n = 2;
    message A { int32 a = 1; } message B { int32 b = 2; } message C { int32 c = 3; } })");
  EXPECT_EQ(decoded_at(text, 2, 2), R"({"b":7})");
}

TEST(ProtobufPositions, MapsAfterTheNestedMessagesLeaveNoDoubt) {
  const std::string text =
      proto3("message M { message A { int32 a = 1; } message B { int32 b = 1; } map<string, int32> m = 1; }");
  for (const std::string& source :
       {text, Client(text).descriptor(), parsed(Client(text).descriptor())->text()}) {
    EXPECT_EQ(decoded_at(source, 1, 1), R"({"b":7})");
    EXPECT_EQ(decoded_at(source, 2, 1), "M has no message at position 2");
  }
}

TEST(ProtobufPositions, NormalizeMovesAllEntriesOfAText) {
  for (const std::string& source : {entry_first, map_first}) {
    const SchemaPtr schema = parsed(source, {}, true);
    EXPECT_EQ(schema->canonical_form(), form_of(map_first));
    EXPECT_EQ(nested_in(parsed(schema->text())), "A B MEntry");
  }
}

// Confluent's registry also sorts and reformats a normalized schema.
TEST(ProtobufPositions, NormalizeHasNoOtherEffect) {
  const std::string text =
      proto3("message B { int32 y = 2; int32 x = 1; map<int32, B> m = 3; } /* c */ message A {}");
  EXPECT_EQ(parsed(text, {}, true)->text(), text);
  EXPECT_EQ(parsed(text, {}, true)->canonical_form(), form_of(text));
}

TEST(ProtobufPositions, ADescriptorIsPrintedWithItsEntriesAsMessages) {
  EXPECT_EQ(parsed(Client(map_first).descriptor())->text(), R"(syntax = "proto3";

message M {
  repeated .M.MEntry m = 1;
  message MEntry {
    option map_entry = true;
    string key = 1;
    int32 value = 2;
  }
  message A {
  }
  message B {
  }
}
)");
}

TEST(ProtobufPositions, PrintedGroupsKeepTheirPlaces) {
  const Client client(proto2(R"(
    message M {
      message A {}
      optional group B = 9 { optional group Inner = 1 {} }
      extend M { optional group C = 100 {} }
      message D {}
      oneof o { int32 x = 1; group E = 2 {} group F = 3 {} }
      message G {}
      extensions 100 to 101;
    }
    extend M { repeated group H = 101 {} }
    message I {})"));
  const SchemaPtr reread = parsed(parsed(client.descriptor())->text());
  EXPECT_EQ(nested_in(reread), "A B C D E F G");
  EXPECT_EQ(descriptor_in(*reread->serialized()).message_type(1).name(), "H");
}

}  // namespace
}  // namespace bellwether::schema::protobuf::positions_test
