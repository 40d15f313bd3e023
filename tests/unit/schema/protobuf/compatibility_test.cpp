#include "base/join.hpp"
#include "files.hpp"

namespace bellwether::schema::protobuf::compatibility_test {
namespace {

using namespace files;
using testing::HasSubstr;

struct Change {
  std::string writer;
  std::string reader;
  // This is empty for a compatible change.
  std::string cause = {};
};

std::string verdict_of(const SchemaPtr& writer, const SchemaPtr& reader) {
  return join(reader->incompatibilities_with(*writer).value(), "\n");
}

void expect_verdicts(std::string (*file_of)(const std::string&), const std::vector<Change>& changes) {
  for (const auto& [writer, reader, cause] : changes) {
    SCOPED_TRACE(writer + " becomes " + reader);
    const std::string verdict = verdict_of(parsed(file_of(writer)), parsed(file_of(reader)));
    EXPECT_EQ(verdict.empty(), cause.empty()) << verdict;
    EXPECT_THAT(verdict, HasSubstr(cause));
  }
}

const std::string types = "message A {} message B {} enum E { E0 = 0; } enum F { F0 = 0; }";
std::string fields2(const std::string& fields) { return proto2("message M {" + fields + "}" + types); }
std::string fields3(const std::string& fields) { return proto3("message M {" + fields + "}" + types); }

TEST(ProtobufCompatibility, ThePackageAndTheMessagesStay) {
  expect_verdicts(proto3,
                  {
                      {"package a; message M {}", "package b; message M {}",
                       R"(the package is "a" in the writer and "b" in the reader)"},
                      {"message M {}", "package b; message M {}", "the package"},
                      {"message M {} message N {}", "message M {}",
                       "N: the writer declares this message, and the reader does not"},
                      {"message M { message N {} }", "message M {} message N {}", "M.N: the writer declares"},
                      {"message M {}", "message N {} message M { message O {} }"},
                      {"message M { map<int32, M> m = 1; }", "message M {}"},
                      {"enum E { A = 0; B = 1; } message M {} service S {}", "message M {}"},
                  });
}

TEST(ProtobufCompatibility, AFieldStaysInItsClass) {
  const std::vector<std::vector<std::string>> classes = {
      {"int32", "int64", "uint32", "uint64", "bool", "E", "F"},
      {"sint32", "sint64"},
      {"fixed32", "sfixed32"},
      {"fixed64", "sfixed64"},
      {"string", "bytes"},
      {"float"},
      {"double"},
      {"map<int32, A>", "map<uint64, A>"},
      {"map<string, A>"},
      {"map<int32, B>"},
      {"A"},
      {"B"}};
  std::vector<std::pair<const void*, SchemaPtr>> schemas;
  for (const auto& members : classes) {
    for (const std::string& type : members) schemas.emplace_back(&members, parsed(fields3(type + " x = 1;")));
  }
  for (const auto& [writer_class, writer] : schemas) {
    for (const auto& [reader_class, reader] : schemas) {
      EXPECT_EQ(verdict_of(writer, reader).empty(), writer_class == reader_class)
          << writer->text() << reader->text();
    }
  }
}

TEST(ProtobufCompatibility, FieldsMatchByNumber) {
  expect_verdicts(fields3, {
                               {"int32 a = 1;", "string a = 1;",
                                "M.a (field 1): the type is int32 in the writer and string in the reader; "
                                "keep the type, or use a new field number"},
                               {"int32 a = 1;", "int32 b = 1; string a = 2;"},
                               {"int32 a = 1; int32 b = 2;", "int32 b = 2;"},
                               {"map<int32, A> a = 1;", "map<int32, A> b = 1;"},
                               {"map<int32, A> a = 1;",
                                "repeated AEntry a = 1; message AEntry { int32 key = 1; A value = 2; }",
                                "map<int32, message A> in the writer"},
                               // Confluent's registry overlooks these two.
                               {"int32 a = 1;", "oneof o { string a = 1; }", "the type is int32"},
                               {"oneof o { string a = 1; }", "int32 a = 1;", "the type is string"},
                           });
}

TEST(ProtobufCompatibility, ANumericFieldKeepsItsLabel) {
  expect_verdicts(fields3, {
                               // Confluent's registry accepts this change.
                               {"int32 a = 1;", "repeated int32 a = 1;",
                                "the field is optional in the writer and repeated in the reader"},
                               {"repeated double a = 1;", "optional double a = 1;", "keep the label"},
                               {"repeated E a = 1;", "E a = 1;", "keep the label"},
                               {"int32 a = 1;", "optional int32 a = 1;"},
                               {"string a = 1; repeated A b = 2;", "repeated bytes a = 1; A b = 2;"},
                               {"repeated int32 a = 1;", "repeated int32 a = 1 [packed = false];"},
                           });
}

TEST(ProtobufCompatibility, RequiredFieldsAreNeitherAddedNorRemoved) {
  expect_verdicts(fields2, {
                               {"", "required int32 a = 1;", "M.a (field 1): the reader requires this field"},
                               {"required int32 a = 1;", "", "the writer requires this field"},
                               {"optional string a = 1;", "required string a = 1;", "keep the label"},
                               {"required int32 a = 1;", "optional int32 a = 1;", "keep the label"},
                               {"required string a = 1;", "optional string a = 1;"},
                               {"required int32 a = 1;", "required int64 b = 1; optional int32 c = 2;"},
                               {"optional group G = 1 {}", "message G {} optional G g = 1;",
                                "group M.G in the writer and message M.G"},
                               {"optional group G = 1 { optional int32 a = 1; }",
                                "optional group G = 1 { optional float a = 1; }", "M.G.a"},
                           });
}

TEST(ProtobufCompatibility, OneofsLoseNoValues) {
  expect_verdicts(fields3,
                  {
                      {"oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; }",
                       "M.b (field 2): the oneof o has this field"},
                      {"oneof o { int32 a = 1; int32 b = 2; }", "oneof o { int32 a = 1; } int32 b = 2;",
                       "the oneof o has this field"},
                      {"int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }",
                       "keep the field outside the oneof"},
                      {"oneof o { int32 a = 1; } int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }",
                       "M.b (field 2): the reader's oneof o"},
                      {"optional int32 a = 1; optional int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }",
                       "outside the oneof"},
                      {"oneof o { int32 a = 1; }", "oneof o { int32 a = 1; int32 b = 2; }"},
                      {"int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }"},
                      {"oneof o { int32 a = 1; int32 b = 2; }", "oneof p { int32 a = 1; int32 b = 2; }"},
                      {"oneof o { int32 a = 1; int32 b = 2; }", "int32 a = 1;"},
                      {"optional int32 a = 1;", "optional int32 a = 2;"},
                      {"oneof _a { int32 a = 1; int32 b = 2; }", "optional int32 a = 1;"},
                  });
}

TEST(ProtobufCompatibility, RecursiveTypesAreComparedOnce) {
  expect_verdicts(proto3,
                  {
                      {"message M { N n = 1; } message N { M m = 1; }",
                       "message M { N n = 1; } message N { M m = 1; N n = 2; }"},
                      {"message M { M m = 1; int32 a = 2; }", "message M { M m = 1; float a = 2; }", "M.a"},
                  });
}

TEST(ProtobufCompatibility, MessagesAreComparedAcrossImportsAndWithoutTheirPackage) {
  const auto user = [](const std::string& package, const std::string& field, const std::string& content) {
    return parsed(proto3("import 't.proto'; message M { " + field + " t = 1; }"),
                  {{"t.proto", proto3("package " + package + "; message T {" + content + "}")}});
  };
  EXPECT_EQ(verdict_of(user("v1", "v1.T", "int32 a = 1;"), user("v2", "v2.T", "int64 a = 1;")), "");
  EXPECT_THAT(verdict_of(user("v1", "v1.T", "int32 a = 1;"), user("v2", "v2.T", "bytes a = 1;")),
              HasSubstr("v2.T.a"));
  EXPECT_THAT(
      verdict_of(user("v", "map<bool, v.T>", "int32 a = 1;"), user("v", "map<bool, v.T>", "bytes a = 1;")),
      HasSubstr("v.T.a"));
}

TEST(ProtobufCompatibility, ReportsAtMostTenIncompatibilities) {
  const SchemaPtr reader = parsed(fields3(numbered("string a# = #;", 30)));
  EXPECT_EQ(reader->incompatibilities_with(*parsed(fields3(numbered("int32 a# = #;", 30))))->size(), 10U);
}

}  // namespace
}  // namespace bellwether::schema::protobuf::compatibility_test
