// Registrations, lookups, lists and checks (SR1, SR5, SR8).
#include "base/base64.hpp"
#include "fixture.hpp"

namespace bellwether::registry::calls_test {
namespace {

using Calls = RegistryTest;
using Freshness = service::StoreService::Freshness;

const json proto = {{"schemaType", "PROTOBUF"},
                    {"schema", "syntax = \"proto3\";\nmessage A { int32 a = 1; }\n"}};

TEST_F(Calls, ARegisteredSchemaIsFoundInEveryWay) {
  const Pending added = add("orders-value", {{"schema", R"({"type": "string"})"}});
  const std::string id = std::to_string(added.id());
  const std::string version =
      R"({"subject":"orders-value","version":1,"id":)" + id +
      R"(,"guid":"095d71cf-1255-6b9d-5e33-0ad575b3df5d","schemaType":"AVRO","schema":"\"string\""})";
  EXPECT_EQ(added.response->body, version);
  EXPECT_EQ(added.response->type, "application/vnd.schemaregistry.v1+json");
  for (const std::string which : {"1", "latest", "-1", "1/"})
    EXPECT_EQ(text("/subjects/orders-value/versions/" + which), version);
  EXPECT_EQ(post("/subjects/orders-value", {{"schema", "\"string\""}}).response->body, version);
  EXPECT_EQ(text("/schemas"), "[" + version + "]");
  EXPECT_EQ(text("/subjects"), R"(["orders-value"])");
  EXPECT_EQ(text("/subjects/orders-value/versions"), "[1]");
  EXPECT_EQ(text("/subjects/orders-value/versions/1/schema"), "\"string\"");
  EXPECT_EQ(text("/schemas/ids/" + id),
            R"({"guid":"095d71cf-1255-6b9d-5e33-0ad575b3df5d","schemaType":"AVRO","schema":"\"string\""})");
  EXPECT_EQ(text("/schemas/ids/" + id + "/schema"), "\"string\"");
  EXPECT_EQ(text("/schemas/ids/" + id + "/subjects"), R"(["orders-value"])");
  EXPECT_EQ(text("/schemas/ids/" + id + "/versions"), R"([{"subject":"orders-value","version":1}])");
}

TEST_F(Calls, ConstantResponsesNeedNoStore) {
  node.is_member = false;
  EXPECT_EQ(text("/schemas/types"), R"(["JSON","PROTOBUF","AVRO"])");
  EXPECT_EQ(text("/contexts"), R"(["."])");
  EXPECT_EQ(text("/associations/resources/-/orders?resourceType=topic"), "[]");
  EXPECT_EQ(get("/subjects").code(), 50301);
}

TEST_F(Calls, OnlyTheRegistrysRootsBelongToIt) {
  for (const char* path :
       {"/subjects", "/schemas/x/y", "/config/", "/mode/a", "/compatibility", "/v1/decode"})
    EXPECT_TRUE(front_end->has(path)) << path;
  for (const char* path : {"/", "*", "", "/subjectsx", "/metrics", "/version", "/v1/config", "/v1/decode/x"})
    EXPECT_FALSE(front_end->has(path)) << path;
}

TEST_F(Calls, EachMissingThingHasItsCode) {
  add("a", avro_record("1"));
  const std::vector<std::pair<std::string, int>> cases = {{"/subjects/b/versions", 40401},
                                                          {"/subjects/b/versions/1", 40401},
                                                          {"/subjects/a/versions/2", 40402},
                                                          {"/schemas/ids/7", 40403},
                                                          {"/schemas/ids/x", 40403},
                                                          {"/schemas/ids/7/versions", 40403},
                                                          {"/config/a", 40408},
                                                          {"/mode/a", 40409},
                                                          {"/subjects/a/versions/0", 42202},
                                                          {"/subjects/a/versions/2147483648", 42202},
                                                          {"/subjects/a%00b/versions", 42208},
                                                          {"/subjects/%FF/versions", 42208},
                                                          {"/subjects/:.x:a/versions", 42208},
                                                          {"/subjects//versions", 42208},
                                                          {"/schemas/guids/1", 40403},
                                                          {"/schemas/names/1", 404},
                                                          {"/subjects/a", 405}};
  for (const auto& [target, code] : cases) {
    const Pending failed = get(target);
    EXPECT_EQ(failed.code(), code) << target;
    EXPECT_EQ(failed.status(), code < 1000 ? code : code / 100) << target;
    EXPECT_EQ(failed.body().size(), 2U) << target;
  }
  EXPECT_EQ(get("/subjects/a").response->allowed, "POST, DELETE");
  EXPECT_EQ(post("/subjects/b", avro_record("1")).code(), 40401);
  EXPECT_EQ(post("/subjects/a", avro_record("2")).code(), 40403);
}

TEST_F(Calls, WhatClientsSendIsAccepted) {
  const json extras =
      json::parse(R"({"schemaType": null, "references": null, "id": -1, "version": 0, "guid": "x",
                                      "ruleSet": {"domainRules": []}, "metadata": {"tags": null}})");
  EXPECT_EQ(
      post("/subjects/a%2Fb.proto/versions/?normalize=False&x=1", with(avro_record("1"), extras)).code(),
      200);
  EXPECT_EQ(text("/subjects/"), R"(["a/b.proto"])");
  remove("/subjects/a%2Fb.proto");
  EXPECT_EQ(text("/subjects?deleted=True"), R"(["a/b.proto"])");
}

TEST_F(Calls, ABadRequestNamesThePlaceAndStoresNothing) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "not JSON"},
      {"{\n\"schema\" 1}", "line 2"},
      {"[]", "object"},
      {R"({"schema": {"type": "string"}})", "schema must be a string"},
      {R"({"schema": "\"nothing\""})", "nothing"},
      {R"({"schema": "\"int\"", "schemaType": "XML"})", "schemaType"},
      {R"({"schema": "\"int\"", "id": "7"})", "id must be"},
      {R"({"schema": "\"int\"", "id": 2147483648})", "id must be"},
      {R"({"schema": "\"int\"", "ruleSet": {"domainRules": [{"type": "ENCRYPT"}]}})", "ruleSet"},
      {R"({"schema": "\"int\"", "metadata": {"properties": {"a": "b"}}})", "metadata"},
      {R"({"schema": "\"int\"", "references": [7]})", "references[0]: name"},
      {R"({"schema": "\"int\"", "references": [{"name": "A", "subject": "b", "version": 3}]})",
       "version 3 of the subject 'b'"},
      {R"({"schema": "\"int\"", "references": [{"name": "A", "subject": "b"}, {"name": "A", "subject": "c"}]})",
       "references[1]: another"},
      {std::string(1000, '['), "nested"},
      {std::string(20'000, ','), "names and values"}};
  for (const auto& [body, words] : cases) {
    const Pending failed = call(HttpMethod::post, "/subjects/a/versions", body);
    EXPECT_EQ(failed.code(), 42201) << body;
    EXPECT_THAT(failed.message(), HasSubstr(words));
  }
  EXPECT_EQ(revision(), 1U);
}

TEST_F(Calls, ListsAreFilteredAndPaged) {
  for (const char* subject : {"b", "a%20x", "ab", "a"}) add(subject, avro_record("1"));
  add("a", avro_record("2"));
  add("a", avro_record("3"));
  remove("/subjects/b");
  remove("/subjects/a/versions/3");
  EXPECT_EQ(text("/subjects?limit=-1"), R"(["a","a x","ab"])");
  EXPECT_EQ(text("/subjects?deleted=true&offset=2&limit=5"), R"(["ab","b"])");
  EXPECT_EQ(text("/subjects?offset=1&limit=1"), R"(["a x"])");
  EXPECT_EQ(text("/subjects?deletedOnly=true"), R"(["b"])");
  EXPECT_EQ(text("/subjects?subjectPrefix=%3A*%3Aa+"), R"(["a x"])");
  EXPECT_EQ(text("/subjects?subjectPrefix=a%00"), "[]");
  EXPECT_EQ(text("/subjects/a/versions?deleted=true&offset=1&limit=1"), "[2]");
  EXPECT_EQ(text("/subjects/a/versions?deletedOnly=true"), "[3]");
  EXPECT_EQ(get("/schemas").body().size(), 4U);
  EXPECT_EQ(get("/schemas?deleted=true").body().size(), 6U);
  const json latest = get("/schemas?latestOnly=true&subjectPrefix=a&limit=2").body();
  ASSERT_EQ(latest.size(), 2U);
  EXPECT_EQ(latest[0]["version"], 2);
  EXPECT_EQ(latest[1]["subject"], "a x");
}

TEST_F(Calls, AReadByIdNeedsNoLeaderAndNoWorker) {
  const SchemaId id = add("a", avro_record("1")).id();
  node.keys.work = &held;
  EXPECT_EQ(get("/schemas/ids/" + std::to_string(id)).code(), 200);
  EXPECT_EQ(node.keys.asked, Freshness::stale);
  EXPECT_EQ(get("/subjects/a/versions/1").code(), 200);
  EXPECT_EQ(node.keys.asked, Freshness::latest);
}

TEST_F(Calls, AnIdIsMissingOnlyIfTheLeaderSaysSo) {
  for (const char* target : {"/schemas/ids/7", "/schemas/ids/7/schema", "/schemas/ids/7?format=serialized"}) {
    node.keys.error.reset();
    EXPECT_EQ(get(target).code(), 40403);
    EXPECT_EQ(node.keys.asked, Freshness::latest);
    node.keys.before_next_read = [this] {
      node.keys.before_next_read = [this] {
        node.keys.error = refusal(ErrorCode::no_leader, "nobody leads");
      };
    };
    EXPECT_EQ(get(target).code(), 50301) << target;
  }
}

TEST_F(Calls, ALongTextIsWrittenByAWorker) {
  const SchemaId id = add("a", avro_record(std::string(100'000, 'd'))).id();
  node.keys.work = &held;
  for (const std::string& target :
       {"/schemas/ids/" + std::to_string(id), std::string("/subjects/a/versions/1")}) {
    const Pending pending = get(target);
    EXPECT_EQ(held.run_all(), 1);
    EXPECT_EQ(pending.code(), 200);
  }
}

TEST_F(Calls, TheSerializedFormIsTheSameSchema) {
  const SchemaId id = add("a", proto).id();
  const json serialized = get("/schemas/ids/" + std::to_string(id) + "?format=serialized").body();
  EXPECT_TRUE(from_base64(serialized["schema"].get<std::string>()));
  EXPECT_EQ(get("/subjects/a/versions/1?format=serialized").body()["schema"], serialized["schema"]);
  const Pending again = add("b", serialized);
  EXPECT_EQ(again.id(), id);
  EXPECT_EQ(again.body()["schema"], serialized["schema"]);
  EXPECT_EQ(post("/subjects/b", serialized).body()["schema"], serialized["schema"]);
  EXPECT_EQ(get("/subjects/b/versions/1").body()["schema"], proto["schema"]);
}

TEST_F(Calls, EachLevelChecksItsDirectionAndItsVersions) {
  const auto typed = [](const char* type) { return avro_record("", {avro_field("n", type)}); };
  struct Case {
    std::string name;
    // These say whether the level accepts, after int and long, the types double and int, and another long.
    std::vector<bool> accepts;
  };
  const std::vector<Case> cases = {{"NONE", {true, true, true}},
                                   {"BACKWARD", {true, false, true}},
                                   {"BACKWARD_TRANSITIVE", {true, false, true}},
                                   {"FORWARD", {false, true, true}},
                                   {"FORWARD_TRANSITIVE", {false, true, false}},
                                   {"FULL", {false, false, true}},
                                   {"FULL_TRANSITIVE", {false, false, false}}};
  for (const auto& [name, accepts] : cases) {
    std::size_t at = 0;
    for (const char* type : {"double", "int", "long"}) {
      const std::string subject = name + type;
      level(subject, "NONE");
      add(subject, typed("int"));
      add(subject, typed("long"));
      level(subject, name);
      const json next = avro_record("next", {avro_field("n", type)});
      const bool is_accepted = accepts.at(at++);
      EXPECT_EQ(post("/compatibility/subjects/" + subject + "/versions", next).body(),
                json({{"is_compatible", is_accepted}}))
          << subject;
      EXPECT_EQ(add(subject, next).code(), is_accepted ? 200 : 409) << subject;
    }
  }
}

TEST_F(Calls, AnIncompatibilityNamesTheVersionAndTheField) {
  add("a", avro_record("1"));
  add("a", avro_record("2", {optional_field("price")}));
  const json next = avro_record("3", {avro_field("price", json::array({"null", "int"}))});
  level("a", "BACKWARD_TRANSITIVE");
  EXPECT_THAT(add("a", next).message(), testing::AllOf(HasSubstr("version 1"), HasSubstr("price")));
  EXPECT_EQ(post("/compatibility/subjects/a/versions/latest?verbose=true", next).response->body,
            R"({"is_compatible":true,"messages":[]})");
  const json checked = post("/compatibility/subjects/a/versions/1?verbose=true", next).body();
  EXPECT_EQ(checked["is_compatible"], false);
  EXPECT_THAT(checked["messages"].at(0).get<std::string>(), HasSubstr("price"));
  EXPECT_EQ(post("/compatibility/subjects/a/versions/9", next).code(), 40402);
}

TEST_F(Calls, AnySchemaIsCompatibleWithoutASubject) {
  for (const std::string end : {"", "/latest"}) {
    EXPECT_EQ(post("/compatibility/subjects/a/versions" + end, proto).response->body,
              R"({"is_compatible":true})");
    EXPECT_EQ(post("/compatibility/subjects/a/versions" + end, {{"schema", "{"}}).code(), 42201);
  }
  EXPECT_EQ(revision(), 1U);
}

TEST_F(Calls, DifferentTypesAreIncompatible) {
  add("a", avro_record("1"));
  EXPECT_THAT(add("a", proto).message(), HasSubstr("version 1 has the type AVRO"));
  level("a", "NONE");
  EXPECT_EQ(add("a", proto).version(), 2);
}

TEST_F(Calls, AReferenceToTheLatestVersionIsResolvedAtOnce) {
  add("part", part_record("1"));
  const SchemaId id = add("whole", record_with_part(-1)).id();
  add("part", part_record("2"));
  EXPECT_EQ(get("/schemas/ids/" + std::to_string(id)).body()["references"],
            record_with_part(1)["references"]);
  EXPECT_EQ(text("/subjects/part/versions/1/referencedby"), "[" + std::to_string(id) + "]");
  EXPECT_EQ(text("/subjects/part/versions/2/referencedby"), "[]");
}

TEST_F(Calls, ASchemaThatIsReferredToTwiceIsImportedOnce) {
  add("part", part_record());
  add("whole", record_with_part(1));
  json top = with(avro_record("top", {avro_field("a", "Order"), avro_field("b", "Part")}, "Top"),
                  reference_to("Order", "whole", 1));
  top["references"].push_back(record_with_part(1)["references"][0]);
  EXPECT_EQ(add("top", top).code(), 200);
}

}  // namespace
}  // namespace bellwether::registry::calls_test
