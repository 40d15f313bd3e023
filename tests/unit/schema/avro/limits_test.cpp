// No schema or value may exhaust the stack, the memory or a worker's time (SR12).
#include "schema/limits.hpp"

#include "schemas.hpp"

namespace bellwether::schema::avro::test::limits_test {

std::string name_at(int number) { return "T" + std::to_string(number); }

std::string nested_arrays(int depth) {
  std::string type = "'int'";
  for (int level = 0; level < depth; ++level) type = array_of(type);
  return type;
}

// Returns a flat union of records, each of which has `width` fields of the record before it.
std::string chain(int length, int width, const std::string& more = "") {
  return "[" +
         list_of(length,
                 [&](int link) {
                   return record(name_at(link), list_of(link > 0 ? width : 0, [&](int at) {
                                   return field(name_at(at), "'" + name_at(link - 1) + "'", more);
                                 }));
                 }) +
         "]";
}

TEST(AvroLimits, JsonIsNestedAtMost128Deep) {
  const SchemaPtr deepest = parsed(nested_arrays(128));
  EXPECT_THAT(deepest->incompatibilities_with(*deepest).value(), testing::IsEmpty());
  EXPECT_THAT(refusal_of(nested_arrays(129)), mentions("nested deeper than 128"));
  EXPECT_THAT(refusal_of("'int'", {std::string(100'000, '[')}), mentions("nested deeper than 128"));
}

TEST(AvroLimits, ANameHasAtMost1024Bytes) {
  const std::string longest(limits::avro_name_bytes_max, 'a');
  EXPECT_EQ(refusal_of(record(longest + "." + longest, field(longest, "'int'"))), "accepted");
  for (const std::string& text : {record(longest + "a", ""), record(longest + "a.R", ""),
                                  record("R", field("f", "'int'", ",'aliases':['" + longest + "a']"))}) {
    EXPECT_THAT(refusal_of(text), mentions("...' is longer than 1024 bytes"));
  }
}

TEST(AvroLimits, TheCanonicalFormMustFitToo) {
  const std::string numbers = list_of(110'000, [](int) { return "1e6"; });
  EXPECT_THAT(refusal_of("{'type':'int','x':[" + numbers + "]}"), mentions("in canonical form"));
}

TEST(AvroLimits, ALongChainOfNamesIsParsedButNotFollowed) {
  const SchemaPtr schema = parsed("'T9999'", {chain(10'000, 1)});
  EXPECT_THAT(schema->incompatibilities_with(*schema).error().what, mentions("nested deeper than 256"));
  EXPECT_THAT(schema->decode("").error, testing::Optional(mentions("nested deeper than 256")));
  EXPECT_THAT(refusal_of(chain(10'000, 1, ",'default':{}")), mentions("nested deeper than 256"));
}

TEST(AvroLimits, TypesThatDoubleAtEachLevelAreComparedOnce) {
  const SchemaPtr schema = parsed("'T99'", {chain(100, 2)});
  EXPECT_THAT(schema->incompatibilities_with(*schema).value(), testing::IsEmpty());
  const Decoded decoded = schema->decode("");
  EXPECT_LE(decoded.json.size(), limits::output_bytes_max);
  EXPECT_THAT(decoded.error, testing::Optional(mentions("more than 1048576 bytes")));
}

TEST(AvroLimits, TheCheckOfDefaultsIsBounded) {
  EXPECT_THAT(refusal_of(chain(100, 2, ",'default':{}")), mentions("more than 1000000 steps"));
  EXPECT_THAT(refusal_of(with_default("'R'", "{}")), mentions("nested deeper than 256"));
}

TEST(AvroLimits, WideUnionsTakeLinearTime) {
  for (const std::string suffix : {"", ".Value"}) {
    const SchemaPtr schema =
        parsed("[" + list_of(5'000, [&](int at) { return fixed(name_at(at) + suffix, at); }) + "]");
    EXPECT_THAT(schema->incompatibilities_with(*schema).value(), testing::IsEmpty());
  }
}

TEST(AvroLimits, AComparisonHasAMillionSteps) {
  const auto namesakes = [](const std::string& prefix) {
    return parsed("[" + list_of(2'000, [&](int at) { return fixed(prefix + name_at(at) + ".F", at); }) + "]");
  };
  const auto verdict = namesakes("a")->incompatibilities_with(*namesakes("b"));
  ASSERT_FALSE(verdict);
  EXPECT_THAT(verdict.error().what, mentions("more than 1000000 steps"));
}

TEST(AvroLimits, AValueIsNestedAtMost256Deep) {
  const SchemaPtr list = parsed(record("N", field("n", "['null','N']")));
  EXPECT_EQ(list->decode(std::string(255, '\2') + '\0').error, std::nullopt);
  const Decoded decoded = list->decode(std::string(256, '\2') + '\0');
  EXPECT_THAT(decoded.error,
              testing::Optional(mentions("field ...n.n.n.n.n.n.n.n.n.n: the value is nested deeper")));
}

TEST(AvroLimits, AHugeCountOfEmptyItemsEnds) {
  for (const std::string& items : {std::string("'null'"), record("R", ""), fixed("F", 0)}) {
    const Decoded decoded = parsed(array_of(items))->decode(zigzag(std::int64_t{1} << 62));
    EXPECT_LE(decoded.json.size(), limits::output_bytes_max);
    EXPECT_THAT(decoded.error, testing::Optional(mentions("more than 1048576 bytes")));
  }
}

}  // namespace bellwether::schema::avro::test::limits_test
