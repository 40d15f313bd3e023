// Configs and modes (SR1, SR7).
#include "fixture.hpp"

namespace bellwether::registry::settings_test {
namespace {

using Settings = RegistryTest;

TEST_F(Settings, TheLevelHasAnotherNameInAPut) {
  EXPECT_EQ(text("/config"), R"({"compatibilityLevel":"BACKWARD"})");
  EXPECT_EQ(put("/config", {{"compatibility", "full"}, {"alias", nullptr}}).response->body,
            R"({"compatibility":"FULL"})");
  EXPECT_EQ(text("/config/a?defaultToGlobal=true"), R"({"compatibilityLevel":"FULL"})");
  level("a", "NONE");
  put("/config/a", {{"normalize", true}});
  EXPECT_EQ(text("/config/a"), R"({"compatibilityLevel":"NONE","normalize":true})");
  EXPECT_EQ(remove("/config/a").body()["compatibilityLevel"], "NONE");
  EXPECT_EQ(remove("/config/a").code(), 40408);
  EXPECT_EQ(remove("/config").body()["compatibilityLevel"], "FULL");
  EXPECT_EQ(text("/config"), R"({"compatibilityLevel":"BACKWARD"})");
}

TEST_F(Settings, OtherConfigsAndModesAreRefused) {
  for (const char* body :
       {"", "{}", R"({"compatibility": "SOME"})", R"({"compatibility": 7})", R"({"normalize": 1})",
        R"({"compatibility": "NONE", "defaultRuleSet": {"domainRules": [{"name": "x"}]}})"})
    EXPECT_EQ(call(HttpMethod::put, "/config/a", body).code(), 42203) << body;
  for (const char* body : {"", "{}", R"({"mode": ""})", R"({"mode": "READONLY_OVERRIDE"})"})
    EXPECT_EQ(call(HttpMethod::put, "/mode", body).code(), 42204) << body;
  EXPECT_EQ(revision(), 1U);
}

TEST_F(Settings, ReadOnlyRefusesChangesButNotALiveVersion) {
  add("a", avro_record("1"));
  level("a", "FULL");
  mode("", "READONLY");
  const Revision before = revision();
  EXPECT_EQ(add("a", avro_record("1")).version(), 1);
  EXPECT_EQ(add("a", avro_record("2")).code(), 42205);
  EXPECT_EQ(level("a", "NONE"), 42205);
  for (const char* path : {"/subjects/a", "/subjects/a/versions/1", "/config/a", "/schemas?unused=true"})
    EXPECT_EQ(remove(path).code(), 42205) << path;
  EXPECT_EQ(revision(), before);

  EXPECT_EQ(text("/mode/a?defaultToGlobal=true"), R"({"mode":"READONLY"})");
  mode("a", "READWRITE");
  EXPECT_EQ(add("a", avro_record("2")).version(), 2);
  EXPECT_EQ(remove("/mode/a").response->body, R"({"mode":"READWRITE"})");
  EXPECT_EQ(add("a", avro_record("3")).code(), 42205);
}

TEST_F(Settings, ImportNeedsForceIfVersionsExist) {
  add("a", avro_record("1"));
  const json importing = {{"mode", "IMPORT"}};
  EXPECT_EQ(put("/mode", importing).code(), 42205);
  EXPECT_EQ(put("/mode/a", importing).code(), 42205);
  EXPECT_EQ(put("/mode/b", importing).body(), importing);
  EXPECT_EQ(put("/mode/a?force=true", importing).code(), 200);
}

TEST_F(Settings, OnlyAnImportChoosesItsIdAndVersion) {
  const auto numbered = [](const char* doc, int id, int version) {
    return with(avro_record(doc, {avro_field(doc, "int")}), {{"id", id}, {"version", version}});
  };
  EXPECT_EQ(add("a", numbered("x", 7, 0)).code(), 42205);
  EXPECT_EQ(add("a", numbered("x", 0, 4)).code(), 42201);
  mode("a", "IMPORT");
  EXPECT_EQ(add("a", numbered("x", 0, 1)).code(), 42205);
  EXPECT_EQ(add("a", numbered("x", 7, 4)).id(), 7U);
  EXPECT_EQ(add("a", numbered("y", 7, 5)).code(), 42205);
  EXPECT_EQ(add("a", numbered("y", 8, 4)).code(), 42205);
  EXPECT_EQ(add("a", numbered("x", 8, 4)).code(), 42205);
  EXPECT_EQ(add("a", numbered("y", 8, 0)).version(), 5);
  EXPECT_EQ(add("a", numbered("z", 9, 2)).version(), 2);
  EXPECT_EQ(text("/subjects/a/versions"), "[2,4,5]");

  remove("/subjects/a/versions/4");
  const Revision before = revision();
  EXPECT_EQ(add("a", numbered("x", 7, 4)).body()["deleted"], true);
  EXPECT_EQ(revision(), before);
}

TEST_F(Settings, AnImportedTextThatCannotBeParsedKeepsItsProducersWorking) {
  const json invalid = {{"schema", R"({"type": "record", "name": "NoFields"})"}};
  mode("a", "IMPORT");
  EXPECT_EQ(add("a", with(invalid, {{"id", 7}})).code(), 200);
  remove("/mode/a");
  EXPECT_EQ(add("a", invalid).id(), 7U);
  EXPECT_EQ(post("/subjects/a", invalid).id(), 7U);
  EXPECT_EQ(get("/schemas/ids/7").body()["schema"], invalid["schema"]);
  EXPECT_EQ(add("b", invalid).code(), 42201);
  EXPECT_THAT(add("a", avro_record("2")).message(), HasSubstr("version 1 was imported and cannot be parsed"));
}

TEST_F(Settings, TheConfigNormalizesAsTheParameterDoesExceptInAnImport) {
  const json spelled_out = {{"schemaType", "PROTOBUF"}, {"schema", R"(syntax = "proto3"; message A {
      message MEntry { option map_entry = true; string key = 1; int32 value = 2; }
      message B {} repeated MEntry m = 1; })"}};
  const SchemaId plain = add("a", spelled_out).id();
  const SchemaId normalized = post("/subjects/b/versions?normalize=true", spelled_out).id();
  EXPECT_NE(normalized, plain);
  put("/config", {{"normalize", true}});
  EXPECT_EQ(add("c", spelled_out).id(), normalized);
  mode("d", "IMPORT");
  EXPECT_EQ(add("d", with(spelled_out, {{"id", plain}})).code(), 200);
}

}  // namespace
}  // namespace bellwether::registry::settings_test
