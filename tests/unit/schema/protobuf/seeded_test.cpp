#include <random>

#include "files.hpp"

namespace bellwether::schema::protobuf::seeded_test {
namespace {

using namespace files;

// This class writes valid files that mix everything whose position or printing is delicate.
class RandomFile {
 public:
  explicit RandomFile(unsigned seed) : random_(seed), is_proto3_(seed % 2 == 0) {}

  std::string text() {
    std::string body =
        "package p.q; import 'confluent/meta.proto'; message Root {" + members(0) + "} enum Kind { K = 0; }";
    for (unsigned count = below(3); count > 0; --count) body += message(0);
    return is_proto3_ ? proto3(body) : proto2(body);
  }

 private:
  unsigned below(unsigned count) { return static_cast<unsigned>(random_() % count); }
  std::string fresh() { return std::to_string(++names_); }
  std::string pick(const std::vector<std::string>& choices) { return choices[random_() % choices.size()]; }

  std::string message(int depth) {
    const std::string head = "message M" + fresh();
    return head + " {" + members(depth + 1) + "}";
  }

  std::string members(int depth) {
    std::string body;
    for (unsigned count = depth > 3 ? 0 : below(7); count > 0; --count) body += member(depth);
    return body;
  }

  std::string member(int depth) {
    const std::string number = fresh();
    switch (below(7)) {
      case 0:
        return message(depth);
      case 1:
        return "map<string, " + type() + "> map_" + number + " = " + number + ";";
      case 2: {
        const std::string first = field(depth);
        return "oneof o" + number + " {" + first + field(depth) + "}";
      }
      case 3:
        return "reserved " + number + "; enum E" + number + " { V" + number + " = 0; }";
      default: {
        const std::string label = pick({"repeated ", "optional ", is_proto3_ ? "" : "required "});
        return label + field(depth);
      }
    }
  }

  std::string field(int depth) {
    const std::string number = fresh();
    const std::string options = pick({"", "", " [deprecated = true]", " [json_name = 'j\\t" + number + "']",
                                      " [(confluent.field_meta) = { params { key: 'k' } tags: ['a', ''] }]"});
    if (is_proto3_ || below(4) > 0) return type() + " f_" + number + " = " + number + options + ";";
    return "group G" + number + " = " + number + options + " {" + members(depth + 1) + "}";
  }

  std::string type() {
    return pick({"int32", "sint64", "fixed32", "double", "bool", "bytes", "Kind", "Root", "q.Root"});
  }

  std::mt19937 random_;
  bool is_proto3_;
  unsigned names_ = 0;
};

std::string positions_in(const pb::RepeatedPtrField<pb::DescriptorProto>& messages) {
  std::string tree;
  for (const auto& message : messages)
    tree += message.name() + "(" + positions_in(message.nested_type()) + ")";
  return tree;
}

std::string positions_in(const std::string& descriptor) {
  return positions_in(descriptor_in(descriptor).message_type());
}

void expect_round_trips(const SchemaPtr& schema) {
  for (const std::string& returned : {schema->text(), *schema->serialized()}) {
    const SchemaPtr reread = parsed(returned);
    EXPECT_EQ(reread->canonical_form(), schema->canonical_form());
    EXPECT_EQ(positions_in(*reread->serialized()), positions_in(*schema->serialized()));
    EXPECT_THAT(reread->incompatibilities_with(*schema).value(), testing::IsEmpty());
  }
}

std::string damaged(std::string bytes, std::mt19937& random) {
  const std::size_t at = random() % bytes.size();
  const std::size_t from = random() % bytes.size();
  const std::size_t length = random() % 12;
  switch (random() % 4) {
    case 0:
      return bytes.erase(at, length);
    case 1:
      return bytes.insert(at, bytes.substr(from, length));
    case 2:
      return bytes.replace(at, 1, 1, static_cast<char>(length));
    default:
      return bytes.replace(at, 1, 1, bytes[from]);
  }
}

TEST(ProtobufSeeded, WhatIsReturnedParsesToTheSameFormAndPositions) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    const std::string text = RandomFile(seed).text();
    SCOPED_TRACE(text);
    const std::string descriptor = Client(text).descriptor(seed % 3 == 0);
    expect_round_trips(parsed(text));
    expect_round_trips(parsed(descriptor));
    expect_round_trips(parsed(descriptor, {}, true));
    EXPECT_EQ(positions_in(*parsed(descriptor)->serialized()), positions_in(descriptor));
    EXPECT_EQ(parsed(descriptor, {}, true)->normalized_form(), form_of(text));
    EXPECT_EQ(parsed(parsed(descriptor)->text(), {}, true)->canonical_form(), form_of(text));
    EXPECT_EQ(parsed(descriptor)->outline().content, parsed(text)->outline().content);
  }
}

TEST(ProtobufSeeded, ADamagedFileIsRefusedOrStillRoundTrips) {
  std::mt19937 random(1);
  int accepted = 0;
  int refused = 0;
  for (unsigned seed = 0; seed < 40; ++seed) {
    const std::string text = RandomFile(seed).text();
    const std::string descriptor = *from_base64(Client(text).descriptor());
    for (int round = 0; round < 40; ++round) {
      const std::string source =
          round % 2 == 0 ? damaged(text, random) : to_base64(damaged(descriptor, random));
      SCOPED_TRACE(source);
      const auto schema = try_parse(source);
      ++(schema ? accepted : refused);
      if (schema) {
        expect_round_trips(*schema);
      } else {
        EXPECT_THAT(schema.error().what, testing::Not(testing::HasSubstr("libprotobuf cannot")));
      }
    }
  }
  EXPECT_GT(accepted, 100);
  EXPECT_GT(refused, 100);
}

// The library's parser is the judge. Our JSON of a damaged value has to equal our JSON of the library's tidy
// encoding of it.
TEST(ProtobufSeeded, DamagedValuesDecodeAsTheLibraryReadsThem) {
  const std::string text = proto2(R"(message M {
    optional int32 a = 1; repeated sint32 b = 2 [packed = true]; optional M m = 3; map<int32, M> map = 4;
    oneof o { M x = 5; bytes y = 6; E e = 7; } repeated group G = 8 { optional fixed32 f = 1; } repeated E all = 9;
    enum E { A = 1; B = 2; } })");
  const Client client(text);
  const SchemaPtr schema = parsed(text);
  const std::string value = client.encoded(
      "a: 5 b: [1, -2, 300] m { y: 'ab' m { e: B } } map { key: 1 value { a: 1 } } x { all: [A, B] G { f: 7 "
      "} } G {}");
  pb::DynamicMessageFactory factory;
  const std::unique_ptr<pb::Message> message(factory.GetPrototype(client.file().message_type(0))->New());
  std::mt19937 random(2);
  int readable = 0;
  for (int round = 0; round < 3000; ++round) {
    const std::string bytes =
        round % 3 == 0 ? value.substr(0, random() % value.size()) : damaged(value + value, random);
    SCOPED_TRACE(to_base64(bytes));
    const Decoded decoded = schema->decode('\0' + bytes);
    if (message->ParseFromString(bytes)) {
      ++readable;
      EXPECT_EQ(decoded.error, std::nullopt);
      EXPECT_EQ(decoded.json, schema->decode('\0' + message->SerializeAsString()).json);
    } else if (round % 3 == 0) {
      EXPECT_NE(decoded.error, std::nullopt);
    }
  }
  EXPECT_GT(readable, 300);
}

TEST(ProtobufSeeded, RandomBytesGetAnError) {
  std::mt19937 random(3);
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::string bytes(200, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random());
    EXPECT_NE(parsed(RandomFile(seed).text())->decode('\0' + bytes).error, std::nullopt) << seed;
  }
}

}  // namespace
}  // namespace bellwether::schema::protobuf::seeded_test
