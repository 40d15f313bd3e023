// The two steps of a deletion, and what blocks them (SR6).
#include "api/registry/keys.hpp"
#include "api/registry/view.hpp"
#include "fixture.hpp"

namespace bellwether::registry::deletion_test {
namespace {

using Deletion = RegistryTest;

TEST_F(Deletion, AVersionGoesInTwoSteps) {
  add("a", avro_record("1"));
  const std::string by_id = "/schemas/ids/" + std::to_string(add("a", avro_record("2")).id());
  EXPECT_EQ(remove("/subjects/a/versions/2?permanent=true").code(), 40407);
  EXPECT_EQ(remove("/subjects/a/versions/latest").response->body, "2");
  EXPECT_EQ(remove("/subjects/a/versions/2").code(), 40406);
  EXPECT_EQ(get("/subjects/a/versions/2").code(), 40402);
  EXPECT_EQ(get("/subjects/a/versions/latest").version(), 1);
  EXPECT_EQ(get("/subjects/a/versions/2?deleted=true").body()["deleted"], true);
  EXPECT_EQ(post("/subjects/a", avro_record("2")).code(), 40403);
  EXPECT_EQ(post("/subjects/a?deleted=true", avro_record("2")).version(), 2);
  EXPECT_EQ(get(by_id).code(), 200);
  EXPECT_EQ(text(by_id + "/subjects"), "[]");
  EXPECT_EQ(text(by_id + "/subjects?deleted=true"), R"(["a"])");

  EXPECT_EQ(remove("/subjects/a/versions/latest?permanent=true").response->body, "2");
  EXPECT_EQ(get(by_id).code(), 40403);
  EXPECT_EQ(remove("/subjects/a/versions/2?permanent=true").code(), 40402);
}

TEST_F(Deletion, ASubjectGoesInTwoStepsAndOneTransactionForEachVersion) {
  for (const char* doc : {"1", "2", "3"}) add("a", avro_record(doc));
  level("a", "FULL");
  mode("a", "READWRITE");
  remove("/subjects/a/versions/2");
  EXPECT_EQ(remove("/subjects/a?permanent=true").code(), 40405);
  EXPECT_EQ(remove("/subjects/a").response->body, "[1,3]");
  EXPECT_EQ(remove("/subjects/a").code(), 40404);
  EXPECT_EQ(get("/subjects/a/versions").code(), 40401);
  EXPECT_EQ(get("/config/a").code(), 200);

  const Revision before = revision();
  EXPECT_EQ(remove("/subjects/a?permanent=true").response->body, "[1,2,3]");
  EXPECT_EQ(revision(), before + 3);
  EXPECT_EQ(remove("/subjects/a?permanent=true").code(), 40401);
  EXPECT_EQ(get("/config/a").code(), 40408);
  EXPECT_EQ(get("/mode/a").code(), 40409);
}

TEST_F(Deletion, ADeletedVersionIsNotCheckedAgainstAndKeepsItsNumber) {
  const json first = avro_record("1", {avro_field("n", "int")});
  const SchemaId id = add("a", first).id();
  remove("/subjects/a");
  EXPECT_EQ(add("a", avro_record("2", {avro_field("n", "string")})).version(), 2);
  remove("/subjects/a");
  const Pending again = add("a", first);
  EXPECT_EQ(again.version(), 3);
  EXPECT_EQ(again.id(), id);
  EXPECT_EQ(post("/subjects/a?deleted=true", first).version(), 3);
}

TEST_F(Deletion, ATextStaysWhileAnotherSubjectHasIt) {
  const std::string by_id = "/schemas/ids/" + std::to_string(add("a", avro_record("1")).id());
  add("b", avro_record("1"));
  remove_for_good("/subjects/a");
  EXPECT_EQ(get(by_id).code(), 200);
  remove_for_good("/subjects/b");
  EXPECT_EQ(get(by_id).code(), 40403);
  add("c", avro_record("1"));
  EXPECT_EQ(get(by_id).code(), 200);
}

TEST_F(Deletion, ALiveReferrerBlocksBothStepsAndADeletedOneTheSecond) {
  add("part", part_record());
  add("whole", record_with_part(1));
  for (const char* path : {"/subjects/part", "/subjects/part/versions/1"})
    EXPECT_EQ(remove(path).code(), 42206);
  remove("/subjects/whole");
  EXPECT_EQ(text("/subjects/part/versions/1/referencedby"), "[]");
  EXPECT_EQ(remove("/subjects/part").code(), 200);
  for (const std::string path : {"/subjects/part", "/subjects/part/versions/1"})
    EXPECT_EQ(remove(path + "?permanent=true").code(), 42206);
  remove("/subjects/whole?permanent=true");
  EXPECT_EQ(remove("/subjects/part?permanent=true").code(), 200);
}

TEST_F(Deletion, ANewReferenceNeedsALiveVersion) {
  add("part", part_record());
  add("whole", record_with_part(1));
  remove("/subjects/whole");
  remove("/subjects/part");
  for (const int version : {1, -1}) EXPECT_EQ(add("whole", record_with_part(version)).code(), 42201);
  EXPECT_EQ(post("/subjects/whole?deleted=true", record_with_part(1)).version(), 1);
}

TEST_F(Deletion, ASubjectThatRefersToItselfCanBeDeleted) {
  mode("a", "IMPORT");
  add("a", with(part_record(), {{"id", 1}, {"version", 5}}));
  ASSERT_EQ(add("a", with(record_with_part(5, "a"), {{"id", 2}, {"version", 2}})).code(), 200);
  EXPECT_EQ(remove("/subjects/a/versions/5").code(), 42206);
  remove_for_good("/subjects/a");
  // The guard stays, and so do two keys for each fingerprint.
  EXPECT_EQ(View(node.keys.store).size_of(keys::root).records, 5U);
}

TEST_F(Deletion, OnlyUnusedIdsAreFreed) {
  mode("", "IMPORT");
  for (int id = 1; id <= 300; ++id)
    add(id == 150 ? "kept" : "a", with(avro_record(std::to_string(id)), {{"id", id}}));
  remove("/subjects/kept");
  remove_for_good("/subjects/a");
  const json other = with(avro_record("other"), {{"id", 300}});
  EXPECT_EQ(add("b", other).code(), 42205);
  EXPECT_EQ(remove("/schemas").code(), 400);
  EXPECT_EQ(remove("/schemas?unused=true").body().size(), 299U);
  EXPECT_EQ(remove("/schemas?unused=true").response->body, "[]");
  EXPECT_EQ(get("/schemas/ids/150").code(), 200);
  EXPECT_EQ(add("b", other).id(), 300U);
}

}  // namespace
}  // namespace bellwether::registry::deletion_test
