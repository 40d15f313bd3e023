#include "files.hpp"

namespace bellwether::schema::protobuf::limits_test {
namespace {

using namespace files;
using testing::HasSubstr;

std::string nested_option(std::size_t depth) {
  return proto3(R"(import "google/protobuf/descriptor.proto"; message O { O o = 1; }
                   extend google.protobuf.FileOptions { O o = 5000; } option (o) = {)" +
                repeated("o <", depth - 1) + repeated(">", depth - 1) + "};");
}

TEST(ProtobufLimits, BracketsNest32Deep) {
  EXPECT_EQ(refusal_of(nested_option(32)), "accepted");
  for (const std::string& text :
       {nested_option(33), repeated("message M {", 50'000), "option x = {" + repeated("[", 99)}) {
    EXPECT_THAT(refusal_of(text), HasSubstr("brackets are nested deeper than 32 levels"));
  }
  // Stray closers must not make room for more openers.
  EXPECT_THAT(refusal_of("option x = {" + repeated("a { >", 50'000)), HasSubstr("expected \"}\""));
  EXPECT_EQ(refusal_of("// " + repeated("{", 99) + "\noption java_package = \"" + repeated("{", 99) + "\";"),
            "accepted");
}

TEST(ProtobufLimits, TheMessagesOfADescriptorNestNoDeeper) {
  const auto nested = [](std::size_t depth) {
    return handmade("message_type { name: 'M' " + repeated("nested_type { name: 'M' ", depth - 1) +
                    repeated("}", depth));
  };
  EXPECT_EQ(refusal_of(nested(31)), "accepted");
  EXPECT_THAT(refusal_of(nested(33)), HasSubstr("messages are nested deeper than 32 levels"));
}

TEST(ProtobufLimits, ADottedNameHas32Components) {
  const std::string longest = repeated("a.", 31) + "a";
  EXPECT_EQ(refusal_of("package " + longest + ";"), "accepted");
  EXPECT_EQ(refusal_of("package " + repeated("a.", 30) + "a; message a { optional ." + longest + " x = 1; }"),
            "accepted");
  for (const std::string& source :
       {"package a." + longest + ";", "option (a)" + repeated(".(a)", 100'000) + " = 1;",
        handmade("package: 'a." + longest + "'")}) {
    EXPECT_THAT(refusal_of(source), HasSubstr("a name has more than 32 components"));
  }
}

TEST(ProtobufLimits, AFullNameHas512Bytes) {
  const std::string package = "package " + std::string(508, 'p') + ";";
  EXPECT_EQ(refusal_of(package + "message M { optional int32 a = 1; }"), "accepted");
  for (const std::string& source : {
           package + "message M { optional int32 ab = 1; }",
           "extend " + std::string(513, 'M') + " { optional int32 a = 1; }",
           "import \"" + std::string(513, 'p') + "\";",
           handmade("message_type { name: '" + std::string(513, 'M') + "' }"),
           handmade("message_type { name: 'M' field { name: 'a' type_name: '" + std::string(513, 'M') +
                    "' } }"),
       }) {
    EXPECT_THAT(refusal_of(source), HasSubstr("more than 512 bytes"));
  }
}

TEST(ProtobufLimits, ASchemaAndItsReferencesHave2000Messages) {
  const Imports imports = {{"a.proto", numbered("message A# {}", 1000)}};
  const std::string text =
      R"(import "a.proto"; import "google/type/date.proto";)" + numbered("message B# {}", 1000);
  EXPECT_EQ(refusal_of(text, imports), "accepted");
  EXPECT_THAT(refusal_of(text + "message C {}", imports), HasSubstr("more than 2000 messages"));
  EXPECT_THAT(refusal_of(handmade(numbered("message_type { name: 'M#' }", 2001))),
              HasSubstr("more than 2000 messages"));
}

TEST(ProtobufLimits, ATypeHas1000Ranges) {
  const std::string ranges = numbered("reserved #;", 1000);
  EXPECT_EQ(refusal_of("message M {" + ranges + "} enum E { A = 0;" + ranges + "}"), "accepted");
  EXPECT_THAT(refusal_of("message M {" + ranges + "extensions 5000; }"),
              HasSubstr("M: the type has more than 1000 ranges"));
  EXPECT_THAT(refusal_of("enum E { A = 0;" + ranges + "reserved 5000; }"),
              HasSubstr("more than 1000 ranges"));
}

TEST(ProtobufLimits, DeclarationsAreCountedBeforeTheParserStoresThem) {
  const std::string too_many = "more than 100000 declarations";
  EXPECT_THAT(refusal_of("message M { reserved 1" + repeated(",1", 100'000) + "; }"), HasSubstr(too_many));
  EXPECT_THAT(refusal_of(repeated("option a" + repeated(".a", 31) + "=1;", 4000)), HasSubstr(too_many));
  EXPECT_THAT(refusal_of(to_base64("\x0a\x01x" + repeated({"\x3a\0", 2}, 100'000))), HasSubstr(too_many));
  EXPECT_THAT(refusal_of(repeated("message M {", 30) + repeated("option a=1;", 10'000)), HasSubstr(too_many));
  // The parser would copy the option for each range.
  EXPECT_THAT(refusal_of("message M { extensions " + numbered("#,", 999) + "1000 [x = '" +
                         std::string(400'000, 'x') + "']; }"),
              HasSubstr(too_many));
}

TEST(ProtobufLimits, FullNamesHave8MiBInAll) {
  const std::string name(500, 'N');
  EXPECT_THAT(refusal_of("package " + name + "; enum E {" + numbered("A#=#;", 17'000) + "}"),
              HasSubstr("more than 8388608 bytes of full names"));
  EXPECT_THAT(
      refusal_of("import 'a.proto'; extend " + name + " {" + numbered("optional int32 a#=#;", 17'000) + "}",
                 {{"a.proto", "message " + name + " { extensions 1 to max; }"}}),
      HasSubstr("more than 8388608 bytes of full names"));
}

// The parser would take cubic time for each of these, to find distinct names of oneofs.
TEST(ProtobufLimits, EqualOptionalFieldsAreRefusedAtOnce) {
  EXPECT_THAT(refusal_of(proto3("message M {" + repeated("optional M a=1;", 50'000) + "}")),
              HasSubstr("\"a\" is already defined"));
  EXPECT_THAT(refusal_of(proto3("message M {" + repeated("optional;", 50'000) + "}")),
              HasSubstr("Expected type name"));
}

TEST(ProtobufLimits, OptionsTakeAMillionSteps) {
  const std::string name(500, 'n');
  pb::FileDescriptorProto file =
      descriptor_in(Client(proto2("import 'google/protobuf/descriptor.proto'; extend "
                                  "google.protobuf.FileOptions { repeated int32 " +
                                  name + " = 5000; }"))
                        .descriptor());
  pb::FileOptions& options = *file.mutable_options();
  options.GetReflection()->MutableUnknownFields(&options)->AddLengthDelimited(5000,
                                                                              std::string(50'000, '\1'));
  EXPECT_THAT(refusal_of(to_base64(file.SerializeAsString())),
              HasSubstr("options takes more than 1000000 steps"));
}

TEST(ProtobufLimits, ADescriptorsTextMustFitTheLimitToo) {
  const std::string text =
      proto3("package " + std::string(400, 'p') + "; message M {" + numbered("M a#=#;", 3000) + "}");
  const std::string descriptor =
      handmade("package: '" + std::string(400, 'p') + "' message_type { name: 'M' " +
               numbered("field { name: 'a#' number: # type_name: 'M' }", 3000) + "}");
  EXPECT_EQ(refusal_of(text), "accepted");
  EXPECT_THAT(refusal_of(descriptor), HasSubstr("printed as text, the schema and its references have"));
}

TEST(ProtobufLimits, ALongChainOfMessagesIsComparedWithoutRecursion) {
  std::string chain = "message M2000 { int32 n = 1; }";
  for (int i = 1999; i > 0; --i)
    chain += "message M" + std::to_string(i) + " { M" + std::to_string(i + 1) + " m = 1; }";
  const SchemaPtr schema = parsed(proto3(chain));
  EXPECT_THAT(schema->incompatibilities_with(*schema).value(), testing::IsEmpty());
}

TEST(ProtobufLimits, AComparisonTakesAMillionSteps) {
  // Each of 40 packages has a message T, and the root pairs each of the reader's with each of the writer's.
  constexpr int packages = 40;
  Imports imports;
  std::string head = proto3(numbered("import 'p#';", packages)) + "message M {";
  std::string reader = head;
  std::string writer = head;
  for (int i = 1; i <= packages; ++i) {
    const std::string package = "p" + std::to_string(i);
    imports.push_back(
        {package, proto3("package " + package + "; message T {" + numbered("int32 a#=#;", 320) + "}")});
    for (int j = 1; j <= packages; ++j) {
      const std::string field =
          ".T f" + std::to_string(i * 100 + j) + "=" + std::to_string(i * 100 + j) + ";";
      reader += package + field;
      writer += "p" + std::to_string(j) + field;
    }
  }
  const auto result = parsed(reader + "}", imports)->incompatibilities_with(*parsed(writer + "}", imports));
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().what, "the comparison takes more than 1000000 steps");
}

}  // namespace
}  // namespace bellwether::schema::protobuf::limits_test
