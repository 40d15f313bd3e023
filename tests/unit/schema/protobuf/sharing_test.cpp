// Files share their large imports, and no result depends on that (SR13).
#include "files.hpp"
#include "schema/shared_imports.hpp"

namespace bellwether::schema::protobuf::sharing_test {
namespace {

using namespace files;
using namespace std::string_literals;

const std::string padding = numbered("message Padding# { optional string text = 1; }", 100);

class ProtobufSharing : public testing::Test {
 protected:
  // Returns null if the text is refused.
  SchemaPtr parsed_both_ways(const std::string& text, const Imports& imports) {
    const auto alone = try_parse(text, imports);
    const auto sharing =
        parse({.format = Format::protobuf, .text = text, .imports = imports, .shared = &shared});
    const auto outcome = [](const auto& schema) {
      return schema ? (*schema)->canonical_form() : schema.error().what;
    };
    EXPECT_EQ(outcome(sharing), outcome(alone));
    return sharing.value_or(nullptr);
  }

  SharedImports shared;
};

TEST_F(ProtobufSharing, ALargeImportIsParsedOnceAndGoesWithItsLastImporter) {
  const Import common{"common", padding};
  SchemaPtr first = parsed_both_ways(R"(import "common"; message A { optional Padding1 p = 1; })", {common});
  const std::size_t bytes = shared.memory_bytes();
  EXPECT_GT(bytes, 10 * first->memory_bytes());
  SchemaPtr second =
      parsed_both_ways(R"(import "b"; import "google/protobuf/any.proto"; message A { optional B b = 1; })",
                       {common, {"b", R"(import "common"; message B { optional Padding2 p = 1; })"}});
  first.reset();
  EXPECT_EQ(shared.memory_bytes(), bytes);
  EXPECT_EQ(second->decode("\0\12\5\12\3\12\1x"s).json, R"({"b":{"p":{"text":"x"}}})");
  second.reset();
  EXPECT_EQ(shared.memory_bytes(), 0U);
}

TEST_F(ProtobufSharing, ALayerFitsOnlyIfAllItsFilesAreTheSame) {
  const std::string text = R"(import "common"; message A { optional C c = 1; })";
  const Import common{
      "common",
      R"(import "google/type/date.proto"; message C { optional google.type.Date d = 1; })" + padding};
  const auto with_date = [&](const std::string& field) {
    return Imports{
        {"google/type/date.proto", "package google.type; message Date { optional int32 " + field + " = 1; }"},
        common};
  };
  const std::string value = "\0\12\4\12\2\10\7"s;
  const SchemaPtr built_in = parsed_both_ways(text, {common}), one = parsed_both_ways(text, with_date("one"));
  EXPECT_EQ(one->decode(value).json, R"({"c":{"d":{"one":7}}})");
  EXPECT_EQ(parsed_both_ways(text, with_date("two"))->decode(value).json, R"({"c":{"d":{"two":7}}})");
}

TEST_F(ProtobufSharing, AnImporterExtendsASharedTypeOnlyForItself) {
  const Imports imports = {{"common", "message C { extensions 1 to 9; }" + padding}};
  const std::string text = R"(import "common"; message A { optional C c = 1; })";
  const SchemaPtr extending = parsed_both_ways(text + "extend C { optional int32 x = 1; }", imports);
  EXPECT_EQ(extending->decode("\0\12\2\10\7"s).json, R"({"c":{"[x]":7}})");
  EXPECT_EQ(parsed_both_ways(text, imports)->decode("\0\12\2\10\7"s).json, R"({"c":{}})");
}

TEST_F(ProtobufSharing, ConflictsAndUnusedReferencesGetTheVerdictOfASinglePool) {
  const auto option = [](const std::string& name) {
    return R"(import "google/protobuf/descriptor.proto"; extend google.protobuf.FileOptions { optional int32 )" +
           name + " = 5000; }";
  };
  const Import common{"common", option("large") + padding};
  EXPECT_FALSE(parsed_both_ways(R"(import "common"; message Padding1 {})", {common}));
  EXPECT_TRUE(parsed_both_ways("message Padding1 {}", {common}));
  EXPECT_FALSE(parsed_both_ways("option (large) = 1;", {common}));
  EXPECT_TRUE(parsed_both_ways("message A {}", {{"broken", padding + "message {"}}));
  EXPECT_TRUE(parsed_both_ways(R"(import "a"; import "common"; option (small) = 1;)",
                               {{"a", option("small")}, common}));
  const SchemaPtr kept = parsed_both_ways(R"(import "common";)", {common});
  EXPECT_FALSE(parsed_both_ways(R"(import "common";)" + numbered("message M# {}", 1901), {common}));
}

}  // namespace
}  // namespace bellwether::schema::protobuf::sharing_test
