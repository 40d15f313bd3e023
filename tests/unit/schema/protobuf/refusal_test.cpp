#include "files.hpp"

namespace bellwether::schema::protobuf::refusal_test {
namespace {

using namespace files;
using testing::HasSubstr;

struct Refusal {
  std::string source;
  std::string cause;
};

void expect_refusals(const std::vector<Refusal>& cases, const Imports& imports = {}) {
  for (const auto& [source, cause] : cases)
    EXPECT_THAT(refusal_of(source, imports), HasSubstr(cause)) << source;
}

TEST(ProtobufRefusal, NamesThePlaceAndTheCauseInAText) {
  expect_refusals({
      {" \n", "the schema is empty"},
      {"not a schema", "line 1, column 1: Expected top-level statement"},
      {"syntax = \"proto3\";\nmessage M {\n  int32 a;\n}", "line 3, column 10: Missing field number"},
      {"syntax = \"proto4\";", "Unrecognized syntax"},
      {"message M { optional int32 a = 1 [default = \"x]; }", "Unexpected end of string"},
      {"message M {}}", "\"}\" closes nothing"},
      {"message M { map<int32, int32 a = 1; }", "expected \">\""},
      {proto3("package p; message M { N n = 1; }"), "p.M.n: \"N\" is not defined"},
      {proto3("message M { int32 a = 1; int32 b = 1; }"), "M.b: Field number 1 has already been used"},
      {proto3("message M { required int32 a = 1; }"), "Required fields are not allowed"},
      {proto3("message M { reserved 1 to 5, 5; }"), "M: the range 5 to 5 overlaps another"},
      {proto2("enum E { A = 0; reserved 5 to 2; }"), "E: the range 5 to 2 ends before it begins"},
      {proto3("message M { repeated string a = 1 [packed = true]; }"), "packed"},
  });
}

// Confluent's registry refuses them too.
TEST(ProtobufRefusal, EditionsAreNotSupported) {
  expect_refusals({
      {"edition = \"2023\"; message M {}", "editions are not supported"},
      {handmade(R"(name: "a" syntax: "editions")"), "\"editions\" is not supported"},
  });
}

TEST(ProtobufRefusal, AnOptionMustFitItsDeclaration) {
  const Imports imports = {{"o.proto", proto2(R"(import "google/protobuf/descriptor.proto";
    enum E { A = 1; }
    message O { optional int32 n = 1; optional E e = 2; repeated O all = 3; optional uint32 u = 4; }
    extend google.protobuf.FileOptions { optional O o = 5000; }
    extend google.protobuf.FieldOptions { optional int32 of_field = 5000; })")}};
  const auto with = [](const std::string& option) {
    return proto3("import \"o.proto\"; option " + option + ";");
  };
  expect_refusals(
      {
          {with("nope = 1"), "the file: option nope: unknown"},
          {with("(nope) = 1"), "option (nope): unknown; import the file that declares it"},
          {with("(of_field) = 1"), "it extends google.protobuf.FieldOptions"},
          {with("java_package = 1"), "the value of java_package is not a valid string"},
          {with("deprecated = 1"), "must be true or false"},
          {with("deprecated = true; option deprecated = true"), "it is set twice"},
          {with("(o) = 1"), "the value of o is not a valid message"},
          {with("(o).n = 2147483648"), "not a valid int32"},
          {with("(o).n = {}"), "not a valid int32"},
          {with("(o).u = -1"), "not a valid uint32"},
          {with("(o).e = 1"), "must be a name of E"},
          {with("(o).n.x = 1"), "n is not a singular message"},
          {with("(o).all.n = 1"), "all is not a singular message"},
          {with("(o) = { e: 2 }"), "not a valid enum"},
          {with("(o) = { x: 1 }"), "O has no field \"x\""},
          {with("(o) = { [o]: {} }"), "O has no field \"o\""},
          {with("(o) = { n 1 }"), "expected \":\" instead of \"1\""},
          {with("(o) = { n: }"), "expected a value"},
          {with("(o) = { n: -x }"), "expected a number"},
          {with("(o) = { all: [{} {}] }"), "expected \",\""},
          {proto3("message M { int32 a = 1 [nope = 1]; }"), "M.a: option nope"},
      },
      imports);
}

TEST(ProtobufRefusal, ADescriptorMustBeOneThatACompilerWrites) {
  const std::string group =
      R"(field { name: "g" number: 1 label: LABEL_OPTIONAL type: TYPE_GROUP type_name: ".G" })";
  pb::FileDescriptorProto malformed = descriptor_in(handmade(R"(name: "a")"));
  pb::FileOptions& options = *malformed.mutable_options();
  options.GetReflection()->MutableUnknownFields(&options)->AddLengthDelimited(1088, "\x0a\x05");
  expect_refusals({
      {"nonsense", "neither the text of a Protobuf file nor a FileDescriptorProto"},
      {to_base64("\xf8\x07\x01"), "neither the text"},
      {handmade(R"(message_type { name: "M" options { uninterpreted_option { identifier_value: "x" } } })"),
       "M: the descriptor has an uninterpreted_option"},
      {handmade(R"(message_type { name: "M } message N {" })"), "is not a valid identifier"},
      {handmade(R"(message_type { name: "1M" })"), "printed as text, the schema is invalid"},
      {handmade(R"(message_type { name: "G" } message_type { name: "M" )" + group + "}"),
       "no .proto file compiles to this descriptor"},
      {handmade(
           R"(message_type { name: "M" field { name: "a" number: 1 type: TYPE_INT32 oneof_index: 7 } })"),
       "out of range"},
      {handmade(R"(name: "a" public_dependency: 0)"), "more public or weak imports than imports"},
      {to_base64(malformed.SerializeAsString()), "an option is malformed"},
  });
}

TEST(ProtobufRefusal, QuotesLittleOfTheInputAndOnlyPrintably) {
  const std::string refusal = refusal_of("syntax = \"\\033\\377" + std::string(100'000, 'x') + "\";");
  EXPECT_LT(refusal.size(), 400U);
  EXPECT_THAT(refusal, HasSubstr("\\x1B\\xFF"));
}

TEST(ProtobufRefusal, TheLibraryLogsNothing) {
  testing::internal::CaptureStderr();
  EXPECT_EQ(refusal_of("message without_syntax { optional string S = 1 [default = \"\\377\"]; }"),
            "accepted");
  EXPECT_EQ(refusal_of(to_base64("\x0a\x01\xff")), "accepted");
  EXPECT_NE(refusal_of("message M { optional N n = 1; }"), "accepted");
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
}

}  // namespace
}  // namespace bellwether::schema::protobuf::refusal_test
