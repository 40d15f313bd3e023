// The registry's own limits (SR12).
#include "api/registry/limits.hpp"

#include "api/registry/keys.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/usage_meter.hpp"
#include "fixture.hpp"
#include "schema/limits.hpp"

namespace bellwether::registry::limits_test {
namespace {

constexpr std::size_t mib = std::size_t{1} << 20;

class Limits : public RegistryTest {
 protected:
  void put_key(const std::string& key, const std::string& value) {
    node.keys.run(command::Transaction{{command::Put{.key = key, .value = value}}}, [](const auto&) {});
  }
  // A JSON Schema without blanks is stored as it is.
  static json schema_of_bytes(std::size_t bytes) {
    return {{"schemaType", "JSON"}, {"schema", R"({"title":")" + std::string(bytes - 12, 't') + "\"}"}};
  }
};

TEST_F(Limits, ASubjectHas512Bytes) {
  EXPECT_EQ(add(std::string(512, 's'), avro_record("1")).code(), 200);
  EXPECT_EQ(add(std::string(513, 's'), avro_record("1")).code(), 42208);
  EXPECT_EQ(add("%C3%A4", avro_record("1")).code(), 200);
  EXPECT_EQ(add("%C2%85", avro_record("1")).code(), 42208);
}

TEST_F(Limits, ASchemaWithItsReferencesHasOneMebibyteInAnyMode) {
  const std::string by_id = "/schemas/ids/" + std::to_string(add("a", schema_of_bytes(mib)).id());
  EXPECT_EQ(text(by_id + "/schema").size(), mib);
  EXPECT_EQ(add("b", schema_of_bytes(mib + 1)).code(), 42201);
  EXPECT_EQ(add("b", with(schema_of_bytes(20), reference_to("a.json", "a", 1))).code(), 42201);
  mode("b", "IMPORT");
  EXPECT_THAT(add("b", with(schema_of_bytes(mib + 1), {{"id", 7}})).message(),
              HasSubstr("the limit is 1048576"));
}

TEST_F(Limits, AChainOfReferencesHas100Schemas) {
  const auto link = [this](std::size_t at) {
    const std::string name = "T" + std::to_string(at), before = "T" + std::to_string(at - 1);
    return add(name,
               with(avro_record("", {}, name), at > 1 ? reference_to(before, before, 1) : json::object()));
  };
  for (std::size_t at = 1; at <= schema::limits::schemas_max; ++at) ASSERT_EQ(link(at).code(), 200);
  EXPECT_THAT(link(schema::limits::schemas_max + 1).message(), HasSubstr("more than 100 schemas"));
}

TEST_F(Limits, TheMeterFindsTheLongestSubjectAndCountsManyVersionsOnAWorker) {
  UsageMeter meter;
  const auto measure = [&] { return meter.measure(node.keys.store, held); };
  EXPECT_EQ(measure().bytes, 0);
  for (const char* doc : {"1", "2", "3"}) add("b", avro_record(doc));
  add("a", avro_record("1"));
  add("c", avro_record("4"));
  remove("/subjects/b");
  EXPECT_EQ(measure().ids, 4);
  EXPECT_EQ(measure().bytes, node.keys.store.bytes());
  EXPECT_EQ(measure().longest_subject.name, "b");
  EXPECT_EQ(measure().longest_subject.versions, 3);

  held.small.records = 1;
  measure();
  EXPECT_EQ(held.waiting(), 0) << "nothing has changed";
  remove("/subjects/b?permanent=true");
  measure();
  EXPECT_EQ(measure().longest_subject.versions, 3);
  EXPECT_EQ(held.run_all(), 1);
  EXPECT_EQ(measure().longest_subject.versions, 1);
  EXPECT_EQ(measure().ids, 4) << "an unused id still counts";
}

TEST_F(Limits, ASubjectHas1000VersionsWithTheDeletedOnes) {
  for (std::size_t at = 1; at <= subject_versions_max; ++at)
    ASSERT_EQ(add("a", avro_record(std::to_string(at))).code(), 200);
  remove("/subjects/a/versions/1");
  EXPECT_EQ(add("a", avro_record("more")).code(), 42202);
  remove("/subjects/a/versions/1?permanent=true");
  level("a", "FULL_TRANSITIVE");
  EXPECT_EQ(add("a", avro_record("more")).version(), 1001);
}

TEST_F(Limits, NoVersionFollowsTheGreatestNumber) {
  mode("a", "IMPORT");
  add("a", with(avro_record("1"), {{"id", number_max}, {"version", number_max}}));
  remove("/mode/a");
  EXPECT_EQ(get("/subjects/a/versions/latest").id(), number_max);
  EXPECT_EQ(add("a", avro_record("2")).code(), 42202);
}

TEST_F(Limits, TheRegistryHas100000Ids) {
  add("a", avro_record("1"));
  for (SchemaId id = 1; id < ids_max; ++id) put_key(keys::id(id), "f");
  restart({.store_bytes_max = 256 * mib});
  EXPECT_EQ(add("a", avro_record("2")).code(), 50701);
  EXPECT_EQ(add("b", avro_record("1")).code(), 200);
}

TEST_F(Limits, BeyondAQuarterOfTheStoreOnlyDeletionsPass) {
  add("a", schema_of_bytes(mib / 2));
  restart({.store_bytes_max = 2 * mib});
  EXPECT_THAT(add("b", avro_record("1")).message(), HasSubstr("a quarter of --store-bytes"));
  EXPECT_EQ(level("a", "NONE"), 50701);
  EXPECT_EQ(mode("a", "READONLY"), 50701);
  EXPECT_EQ(add("a", schema_of_bytes(mib / 2)).code(), 200);
  remove_for_good("/subjects/a");
  EXPECT_EQ(add("b", avro_record("1")).code(), 200);
}

TEST_F(Limits, RegistrationsLeaveAFifthOfTheStore) {
  restart({.store_bytes_max = mib});
  add("a", avro_record("1"));
  put_key("large", std::string(mib * 8 / 10, 'v'));
  EXPECT_THAT(add("a", avro_record("2")).message(), HasSubstr("80% full"));
  EXPECT_EQ(level("a", "NONE"), 200);
  node.keys.is_full = true;
  EXPECT_EQ(level("a", "FULL"), 50701);
  EXPECT_EQ(add("a", avro_record("1")).code(), 200);
}

TEST_F(Limits, AListOfOneLongTextIsBounded) {
  const json large = schema_of_bytes(mib);
  const SchemaId id = add("a", large).id();
  for (int at = 0; at < 40; ++at)
    put_key(keys::version("s" + std::to_string(at), 1), encode(Version{.id = id}));
  EXPECT_EQ(get("/schemas").code(), 41301);
  EXPECT_EQ(get("/schemas?offset=39").status(), 200);
}

TEST_F(Limits, TheCacheEvictsTheLeastRecentlyUsedSchemasButKeepsTwo) {
  ParsedSchemas schemas;
  const auto parse = [&](const std::string& sent) {
    return schemas.of_request(sent, {.format = schema::Format::json, .text = sent}, {}, false).schema.value();
  };
  const auto titled = [](std::size_t bytes) { return schema_of_bytes(bytes)["schema"].get<std::string>(); };
  const schema::SchemaPtr kept = parse(titled(100)), evicted = parse(titled(101));
  for (std::size_t bytes = mib / 4; bytes < mib / 4 + 40; ++bytes) {
    parse(titled(bytes));
    ASSERT_EQ(parse(titled(100)), kept);
    ASSERT_LE(schemas.counted_bytes(), parsed_bytes_max);
  }
  EXPECT_NE(parse(titled(101)), evicted);
  const auto dense = [](int value) { return json({{"default", std::vector(200'000, value)}}).dump(); };
  const schema::SchemaPtr largest = parse(dense(1));
  parse(dense(2));
  EXPECT_EQ(parse(dense(1)), largest);
  EXPECT_NE(parse(titled(100)), kept);
}

TEST_F(Limits, TheCacheHoldsSixtyImportersOfALargeSchema) {
  std::vector<json> fields;
  for (int at = 0; at < 1500; ++at) fields.push_back(optional_field("f" + std::to_string(at)));
  add("part", avro_record("", fields, "Part"));
  std::vector<SchemaId> ids;
  for (int at = 0; at < 60; ++at) {
    const std::string name = "E" + std::to_string(at);
    ids.push_back(
        add(name, with(avro_record("", {avro_field("p", "Part")}, name), reference_to("Part", "part", 1)))
            .id());
  }
  const View view(node.keys.store);
  ParsedSchemas schemas;
  for (const SchemaId id : ids) ASSERT_TRUE(schemas.of_id(view, id));
  for (const SchemaId id : ids) EXPECT_TRUE(schemas.is_parsed(view, id));
  EXPECT_LT(schemas.counted_bytes(), parsed_bytes_max / 4);
}

}  // namespace
}  // namespace bellwether::registry::limits_test
