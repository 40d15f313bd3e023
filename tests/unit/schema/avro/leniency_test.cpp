// The lenient parser, resolved forms and shared imports (SR7, SR13).
#include "schema/shared_imports.hpp"
#include "schemas.hpp"

namespace bellwether::schema::avro::leniency_test {
namespace {

using namespace test;

std::string lenient_form_of(const std::string& text) {
  const auto schema = parse({.text = with_quotes(text), .is_lenient = true});
  return schema ? (*schema)->canonical_form() : schema.error().what;
}

TEST(AvroLeniency, InvalidNamesAndDefaultsAreKept) {
  for (const std::string& text :
       {record("1-R", field("a b", "'int'")), enumeration("E", "'n/a'"), with_default("'string'", "null")}) {
    EXPECT_NE(refusal_of(text), "accepted");
    EXPECT_EQ(lenient_form_of(text), with_quotes(text));
  }
}

TEST(AvroLeniency, CommentsAndUnpairedSurrogatesAreAccepted) {
  EXPECT_EQ(lenient_form_of(R"(// a ' b
    {'type': /* ' */ 'int', 'a': '// \ud83d\ude00 \ud83d \udE00\\ud83d'} // c)"),
            with_quotes("{'type':'int','a':'// \U0001F600 \uFFFD \uFFFD\\\\ud83d'}"));
  EXPECT_THAT(lenient_form_of("'int' /* open"), mentions("not JSON"));
}

TEST(AvroLeniency, TheLimitsHold) {
  EXPECT_THAT(lenient_form_of("/* ' */" + std::string(200, '[') + "/* ' */"), mentions("nested deeper"));
  EXPECT_THAT(lenient_form_of(fixed(std::string(1025, 'n'), 1)), mentions("longer than 1024"));
  EXPECT_THAT(lenient_form_of(fixed(std::string(1025, 'n') + ".F", 1)), mentions("longer than 1024"));
}

TEST(AvroLeniency, AResolvedFormIsBounded) {
  const auto link = [](int at) {
    return record("T" + std::to_string(at),
                  field("f", at == 0 ? "'int'" : "'T" + std::to_string(at - 1) + "'"));
  };
  const std::string chain = "[" + list_of(300, link) + "]";
  EXPECT_EQ(parsed("'T1'", {chain})->resolved().value(), with_quotes(record("T1", field("f", link(0)))));
  EXPECT_THAT(parsed("'T299'", {chain})->resolved().error().what, mentions("nested deeper"));
  EXPECT_NE(parsed("'T299'", {chain})->outline().content, parsed("'T298'", {chain})->outline().content);
}

TEST(AvroSharing, ALargeImportIsParsedOnce) {
  const auto wide = [](const std::string& type) {
    return with_quotes(
        record("Wide", list_of(200, [&](int at) { return field("f" + std::to_string(at), type); })));
  };
  SharedImports shared;
  const auto importer = [&](const std::string& text, const std::string& import) {
    return parse({.text = with_quotes(text), .imports = {{"Wide", import}}, .shared = &shared});
  };
  const SchemaPtr first = importer(array_of("'Wide'"), wide("'null'")).value();
  const std::size_t bytes = shared.memory_bytes();
  EXPECT_GT(bytes, 10 * first->memory_bytes());
  const SchemaPtr second = importer(map_of(wide("'null'")), wide("'null'")).value();
  EXPECT_EQ(second->canonical_form(), with_quotes(map_of("'Wide'")));
  EXPECT_EQ(shared.memory_bytes(), bytes);
  EXPECT_THAT(importer(wide("'int'"), wide("'null'")).error().what, mentions("two different definitions"));
  EXPECT_THAT(*first->incompatibilities_with(*importer(array_of("'Wide'"), wide("'int'")).value()),
              testing::Not(testing::IsEmpty()));
}

}  // namespace
}  // namespace bellwether::schema::avro::leniency_test
