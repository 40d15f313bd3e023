// Fingerprints, ids and keys are stored formats (SR2, SR4). If a literal here has to change, existing clusters break.
#include <map>

#include "api/registry/view.hpp"
#include "base/hex.hpp"
#include "fixture.hpp"

namespace bellwether::registry::identity_test {
namespace {

using namespace std::string_literals;
using Identity = RegistryTest;

const json plain_string = {{"schema", "\"string\""}};
constexpr SchemaId id_of_string = 816593;
const json fixed_key = {{"schema", R"({"size": 4, "name": "Key", "type": "fixed"})"}};
const json optional_key = with({{"schema", R"(["null", "Key"])"}}, reference_to("Key", "key", 1));

// Apart from Protobuf's, these values were computed with Python's hashlib from the definition in the documentation.
TEST_F(Identity, FingerprintsAndIdsAreFixed) {
  const auto check = [this](const char* subject, const json& request, SchemaId id, const char* fingerprint) {
    EXPECT_EQ(add(subject, request).id(), id) << subject;
    EXPECT_EQ(hex_of_bytes(View(node.keys.store).fingerprint(id)), fingerprint) << subject;
  };
  check("avro", plain_string, id_of_string,
        "dbc603ce34f30791a56a6ad8bf3524a9e80d8e34d6087f80fbc574ecf67bb82b");
  check("json", {{"schemaType", "JSON"}, {"schema", R"({ "type": "string" })"}}, 420740,
        "9066ee520973c54451c2c9c6d1a46f68bf991da104bd6b213dd952704446d9f2");
  check("key", fixed_key, 581121, "77abc213c7401bc1146e8fd2f3e562f267b57bc811cb6e98659e1b602bf26070");
  check("optional", optional_key, 227798, "6699c51466765196d8184059af38c01299c9948ccdcf99d4b40ad78a4176fa8c");
  const std::string file = "syntax = \"proto3\"; message A { int32 a = 1; }";
  EXPECT_EQ(add("protobuf", {{"schemaType", "PROTOBUF"}, {"schema", file}}).id(), 955758U);
}

TEST_F(Identity, TheKeysAndValuesAreFixed) {
  add("key", fixed_key);
  mode("o", "IMPORT");
  add("o", with(optional_key, {{"schema", R"(["null","Key"])"}, {"id", 258}, {"version", 3}}));
  put("/config/o", {{"compatibility", "FULL"}, {"normalize", true}});
  remove("/subjects/o");
  const std::string fingerprint(View(node.keys.store).fingerprint(258));
  std::map<std::string, std::string> stored;
  node.keys.store.keys().visit_present(keys_with_prefix("\0schema\0"s), [&](const KeyRecordPtr& record) {
    stored[record->key.substr(8)] = record->value;
    return true;
  });
  const std::map<std::string, std::string> expected = {
      {"guard", ""},
      {"id\0\0\0\1\2"s, fingerprint},
      {"text\0\0\0\1\2"s, "\0\1\3\0Key\3\0key\1\0\0\0\16\0\0\0[\"null\",\"Key\"]"s},
      {"version\0o\0\0\0\0\3"s, "\2\1\0\0\1"s},
      {"config\0o"s, "\6\2"},
      {"mode\0o"s, "\3"},
      {"fingerprint\0"s + fingerprint + "\0\0\1\2"s, ""},
      {"use\0\0\0\1\2o\0\0\0\0\3"s, ""},
      {"reference\0key\0\0\0\0\1\0\0\1\2"s, ""}};
  EXPECT_THAT(stored, testing::IsSupersetOf(expected));
  // The subject `key` has the other five.
  EXPECT_EQ(stored.size(), expected.size() + 5);
  EXPECT_EQ(node.keys.store.key_count(), 0U);
}

TEST_F(Identity, ASchemaHasOneIdInAllSubjectsAndRegisteringItAgainWritesNothing) {
  const SchemaId id = add("a", avro_record("1")).id();
  add("a", avro_record("2"));
  EXPECT_EQ(add("b", avro_record("1")).id(), id);
  const Revision before = revision();
  const Pending again = add("a", avro_record("1"));
  EXPECT_EQ(again.id(), id);
  EXPECT_EQ(again.version(), 1);
  EXPECT_EQ(revision(), before);
}

TEST_F(Identity, TheFingerprintCoversWhatAReferenceMeansButNotTheOrder) {
  add("part", part_record("1"));
  add("key", fixed_key);
  json request = record_with_part(1);
  request["references"].push_back(optional_key["references"][0]);
  const SchemaId id = add("a", request).id();
  std::swap(request["references"][0], request["references"][1]);
  EXPECT_EQ(add("a", request).id(), id);
  remove_for_good("/subjects/a");
  remove_for_good("/subjects/part");
  ASSERT_EQ(add("part", part_record("2")).version(), 1);
  EXPECT_NE(add("a", request).id(), id);
}

TEST_F(Identity, AnIdThatAnotherFingerprintHasHadIsSkipped) {
  mode("old", "IMPORT");
  add("old", with(avro_record("1"), {{"id", id_of_string}}));
  add("old", with(avro_record("2"), {{"id", id_of_string + 1}}));
  remove_for_good("/subjects/old/versions/2");
  EXPECT_EQ(add("a", plain_string).id(), id_of_string + 2);
}

TEST_F(Identity, ASubjectPrefersItsOwnId) {
  mode("", "IMPORT");
  add("a", with(plain_string, {{"id", 1}}));
  add("b", with(plain_string, {{"id", 2}}));
  mode("", "READWRITE");
  remove("/subjects/b");
  EXPECT_EQ(add("b", plain_string).id(), 2U);
  EXPECT_EQ(add("c", plain_string).id(), 1U);
}

TEST_F(Identity, ARestoreGivesALostIdOnlyToTheLostSchema) {
  const state::Store backup = node.keys.store;
  const SchemaId lost = add("a", avro_record("1")).id();
  node.keys.store = backup;
  EXPECT_NE(add("a", avro_record("2")).id(), lost);
  EXPECT_EQ(add("a", avro_record("1")).id(), lost);
}

}  // namespace
}  // namespace bellwether::registry::identity_test
