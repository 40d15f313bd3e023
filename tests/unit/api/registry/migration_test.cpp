// A request that found a version in Confluent's registry finds the same id after an import (SR7, SR17). The imported texts
// have the form in which that registry stores them.
#include "../../schema/protobuf/files.hpp"
#include "api/registry/edit.hpp"
#include "api/registry/fingerprint.hpp"
#include "api/registry/keys.hpp"
#include "fixture.hpp"

namespace bellwether::registry::migration_test {
namespace {

using namespace std::string_literals;
using schema::protobuf::files::Client;
using schema::protobuf::files::proto2;
using schema::protobuf::files::proto3;

json proto(const std::string& text) { return {{"schemaType", "PROTOBUF"}, {"schema", text}}; }
json avro(const std::string& text) { return {{"schema", text}}; }
json json_schema(const std::string& text) { return {{"schemaType", "JSON"}, {"schema", text}}; }

class Migration : public RegistryTest {
 protected:
  Pending import(const std::string& subject, SchemaId id, const json& request) {
    mode(subject, "IMPORT");
    Pending imported = add(subject, with(request, {{"id", id}}));
    EXPECT_EQ(imported.code(), 200) << imported.message();
    remove("/mode/" + subject);
    return imported;
  }
  // Returns the id that both a lookup and a registration give, or the error code of the lookup.
  int found(const std::string& subject, const json& request, const std::string& query = "") {
    const Pending looked_up = post("/subjects/" + subject + query, request);
    if (looked_up.code() != 200) return looked_up.code();
    const Revision before = revision();
    EXPECT_EQ(post("/subjects/" + subject + "/versions" + query, request).id(), looked_up.id());
    EXPECT_EQ(revision(), before);
    return static_cast<int>(looked_up.id());
  }
  std::string decoded(SchemaId id, const std::string& payload) {
    const json values = json::array({to_base64(keys::with_number("\0"s, id) + payload)});
    const json result = post("/v1/decode", {{"values", values}}).body()["results"][0];
    return result.value("error", result.value("json", ""));
  }
  // Stores a version as release 0.3.0 would have, with the fingerprint of `canonical_form`.
  void store(const std::string& subject, Version version, const std::string& text,
             const std::string& canonical_form) {
    const View view(node.keys.store);
    Edit edit(view);
    const SchemaText stored{.format = schema::Format::protobuf, .text = text};
    edit.add_version(view, subject, version, fingerprint_of(view, stored.format, canonical_form, {}), stored);
    node.keys.run(edit.transaction(), [](const auto&) {});
  }
};

const std::string address =
    R"({"type":"record","name":"Address","namespace":"geo","fields":[{"name":"zip","type":"int"}]})";

std::string parcel(const std::string& to) {
  return R"({"type":"record","name":"Parcel","namespace":"post","fields":[{"name":"to","type":)" + to +
         R"(},{"name":"from","type":"geo.Address"}]})";
}

TEST_F(Migration, AnAvroSchemaWithItsReferencesWrittenOutIsFound) {
  add("address", avro(address));
  const json referring = with(avro(parcel(R"("geo.Address")")), reference_to("geo.Address", "address", 1));
  const SchemaId id = add("parcels", referring).id();
  EXPECT_EQ(found("parcels", avro(parcel(address))), id);
  EXPECT_EQ(found("address", avro(parcel(address))), 40403);
  std::string other = address;
  other.replace(other.find("int"), 3, "long");
  EXPECT_EQ(found("parcels", avro(parcel(other))), 40403);
  remove("/subjects/parcels");
  EXPECT_EQ(post("/subjects/parcels?deleted=true", avro(parcel(address))).id(), id);
  EXPECT_NE(add("parcels", avro(parcel(address))).id(), id);
}

TEST_F(Migration, AnExactMatchComesFirst) {
  add("address", avro(address));
  const SchemaId written_out = add("parcels", avro(parcel(address))).id();
  const json referring = with(avro(parcel(R"("geo.Address")")), reference_to("geo.Address", "address", 1));
  EXPECT_NE(add("parcels", referring).id(), written_out);
  EXPECT_EQ(found("parcels", avro(parcel(address))), written_out);
}

TEST_F(Migration, TheResolvedFormatHasTheReferencedTypes) {
  add("address", avro(address));
  const json referring = with(avro(parcel(R"("geo.Address")")), reference_to("geo.Address", "address", 1));
  const Pending added = post("/subjects/parcels/versions?format=resolved", referring);
  const std::string by_id = "/schemas/ids/" + std::to_string(added.id());
  EXPECT_EQ(added.body()["schema"], parcel(address));
  EXPECT_EQ(text(by_id + "/schema?format=resolved"), parcel(address));
  EXPECT_EQ(get("/subjects/parcels/versions/1?format=resolved").body()["schema"], parcel(address));
  EXPECT_EQ(post("/subjects/parcels?format=resolved", referring).body()["schema"], parcel(address));
  for (const char* query : {"", "?format=", "?format=default", "?format=serialized"})
    EXPECT_EQ(get(by_id + query).body()["schema"], referring["schema"]) << query;
  EXPECT_THAT(get(by_id + "?format=ignore_extensions").message(), HasSubstr("format must be"));
  EXPECT_EQ(post("/subjects/parcels?format=pretty", referring).code(), 400);
  EXPECT_EQ(get("/subjects?format=json").code(), 200);
}

TEST_F(Migration, AnInvalidAvroSchemaIsFoundComparedAndDecodedButNeverNew) {
  const auto visit = [](const std::string& space, const std::string& more) {
    return avro(R"({"type":"record","name":"Visit","namespace":")" + space +
                R"(","fields":[{"name":"page","type":"string","default":null})" + more + "]}");
  };
  EXPECT_FALSE(import("visits", 4, visit("web-2", "")).body().contains("parseError"));
  EXPECT_EQ(found("visits", avro("/* by hand */" +
                                 json::parse(visit("web-2", "")["schema"].get<std::string>()).dump(1))),
            4);
  EXPECT_EQ(decoded(4, "\2/"), R"({"page":"/"})");
  EXPECT_EQ(add("other", visit("web-2", "")).code(), 42201);
  EXPECT_EQ(add("visits", visit("web-3", "")).code(), 42201);
  EXPECT_EQ(add("visits", avro_record("", {avro_field("page", "int")}, "Visit")).code(), 409);
  EXPECT_EQ(add("visits", avro_record("", {avro_field("page", "string")}, "Visit")).version(), 2);
  EXPECT_EQ(
      add("lists", with(avro(R"({"type":"array","items":"web-2.Visit"})"), reference_to("v", "visits", 1)))
          .code(),
      200);
}

TEST_F(Migration, AnInvalidJsonSchemaIsFoundComparedAndDecodedButNeverNew) {
  const std::string old =
      R"({"type":"object","required":true,"properties":{"a":{"$ref":"https://example.com/a.json"}}})";
  import("a", 4, json_schema(old));
  EXPECT_EQ(found("a", json_schema(json::parse(old).dump(2))), 4);
  EXPECT_EQ(decoded(4, "{ }"), "{}");
  EXPECT_EQ(add("b", json_schema(old)).code(), 42201);
  EXPECT_EQ(add("a", json_schema(R"({"type":"object","properties":{"a":{"type":"string"}}})")).code(), 409);
  EXPECT_EQ(add("a", json_schema(R"({"type":"object"})")).version(), 2);
}

TEST_F(Migration, AnImportIsToldWhatCannotBeParsed) {
  for (int run = 0; run < 2; ++run)
    EXPECT_THAT(import("a", 4, avro(R"("Nothing")")).body().value("parseError", ""), HasSubstr("Nothing"));
  EXPECT_EQ(found("a", avro(R"("Nothing")")), 4);
  EXPECT_FALSE(post("/subjects/a", avro(R"("Nothing")")).body().contains("parseError"));
}

const std::string marks = proto3(R"(package marks; import "google/protobuf/descriptor.proto";
  extend google.protobuf.FieldOptions { string unit = 60001; } extend google.protobuf.MessageOptions { int32 tier = 60001; })");

std::string reading(const std::string& field_options, const std::string& more = "") {
  return proto3(R"(import "marks.proto"; message Reading { double value = 1 )" + field_options + "; " + more +
                "}");
}

json with_marks(const std::string& text) {
  return with(proto(text), reference_to("marks.proto", "marks.proto", 1));
}
json descriptor_with_marks(const std::string& text) {
  return with_marks(Client(text, {{"marks.proto", marks}}).descriptor());
}

TEST_F(Migration, ADescriptorFindsTheVersionThatLacksItsCustomOptions) {
  import("marks.proto", 1, proto(marks));
  import("readings", 2, with_marks(reading("[deprecated = true]")));
  const std::string sent = reading(R"([deprecated = true, (marks.unit) = "K"])", "option (marks.tier) = 2;");
  EXPECT_EQ(found("readings", descriptor_with_marks(sent)), 2);
  EXPECT_EQ(found("readings", with_marks(sent)), 40403);
  EXPECT_EQ(found("readings", descriptor_with_marks(reading(R"([(marks.unit) = "K"])"))), 40403);
}

TEST_F(Migration, AChangeOfASchemaThatWasRegisteredHereIsANewVersion) {
  add("marks.proto", proto(marks));
  add("readings", descriptor_with_marks(reading("")));
  const json kelvin = descriptor_with_marks(reading(R"([(marks.unit) = "K"])"));
  EXPECT_EQ(post("/subjects/readings", kelvin).version(), 1);
  EXPECT_EQ(add("readings", kelvin).version(), 2);
  EXPECT_EQ(add("readings", descriptor_with_marks(reading(R"([(marks.unit) = "C"])"))).version(), 3);

  json field = avro_field("note", json::array({"null", "string"}));
  add("a", avro_record("", {field}));
  field["default"] = "none";
  EXPECT_EQ(post("/subjects/a/versions?normalize=true", avro_record("", {field})).version(), 2);
}

TEST_F(Migration, AMistakeInAKnownSchemaIsRefused) {
  const auto field_with = [](const std::string& options) {
    return proto(proto3("message M { int32 a = 1 " + options + "; }"));
  };
  add("registered", field_with(""));
  import("imported", 1, field_with(""));
  for (const char* subject : {"registered", "imported"})
    EXPECT_EQ(found(subject, field_with("[deprecatet = true]")), 42201) << subject;
  add("a.json", json_schema("{}"));
  const json referring = json_schema(R"({"$ref":"a.json"})");
  import("b", 2, with(referring, reference_to("a.json", "a.json", 1)));
  EXPECT_EQ(found("b", referring), 42201);
}

// Java has registered the shared file with its options, and Python without them.
TEST_F(Migration, ADescriptorIsFoundAlthoughItsReferenceHasFoundAnotherVersion) {
  import("marks.proto", 1, proto(marks));
  import("reading.proto", 2, with_marks(reading(R"([(marks.unit) = "K"])")));
  import("reading.proto", 3, with_marks(reading("")));
  import("reading.proto", 4, with_marks(reading("", "int32 more = 2;")));
  const std::string batch = proto3(R"(import "reading.proto"; message Batch { .Reading first = 1; })");
  import("batches", 5, with(proto(batch), reference_to("reading.proto", "reading.proto", 2)));
  const std::string descriptor =
      Client(batch, {{"marks.proto", marks}, {"reading.proto", reading("")}}).descriptor();
  EXPECT_EQ(found("batches", with(proto(descriptor), reference_to("reading.proto", "reading.proto", 1))), 5);
  EXPECT_EQ(found("batches", with(proto(descriptor), reference_to("reading.proto", "reading.proto", 3))),
            40403);
}

TEST_F(Migration, ADescriptorFindsWhatIsLeftOfItsGroupsAndDefaults) {
  const std::string sent =
      proto2(R"(message M { optional group G = 1 {} optional bytes b = 2 [default = "\1"];
                                                 optional M m = 3 [lazy = true]; })");
  import("a", 1, proto(R"(message M { optional .M.G g = 1; optional bytes b = 2 [default = "\\001"];
                                      optional .M m = 3; message G {} })"));
  EXPECT_EQ(found("a", proto(Client(sent).descriptor())), 1);
}

TEST_F(Migration, ARequestThatSkipsABuiltInFileFindsTheVersionThatUploadedIt) {
  const std::string path = "google/protobuf/empty.proto";
  import("empty.proto", 1, proto(proto3("package google.protobuf; message Empty {}")));
  const json user = proto(proto3("import \"" + path + "\"; message M { google.protobuf.Empty e = 1; }"));
  import("a", 2, with(user, reference_to(path, "empty.proto", 1)));
  EXPECT_EQ(found("a", user), 2);
}

TEST_F(Migration, ATextFindsWhatIsLeftOfItsWeakImportsAndRanges) {
  import("w.proto", 1, proto("message W {}"));
  const auto user = [](const std::string& import, const std::string& last) {
    return with(
        proto(import + "message M { optional W w = 1; } enum E { A = 0; reserved 5 to " + last + "; }"),
        reference_to("w.proto", "w.proto", 1));
  };
  import("a", 2, user("", "max"));
  EXPECT_EQ(found("a", user(R"(import weak "w.proto";)", "2000000000")), 2);
  EXPECT_EQ(decoded(2, "\0\12\0"s), R"({"w":{}})");
}

TEST_F(Migration, AProtobufTextWithUnknownOptionsIsFoundAndDecoded) {
  const auto checked = [](const std::string& rule) {
    return proto(proto3(R"(import "rules.proto"; message M { reserved 1; E e = 1 [(rules.check) = )" + rule +
                        "]; } enum E { ONE = 1; }"));
  };
  import("a", 1, checked("{\n  min: 1,\n  max: 5\n}"));
  import("a", 2, checked("[1, 2]"));
  EXPECT_EQ(found("a", checked("{min: 1 max: 5}")), 1);
  EXPECT_EQ(found("a", checked("[1,2]")), 2);
  EXPECT_EQ(found("a", checked("{min: 5 max: 1}")), 42201);
  EXPECT_EQ(decoded(1, "\0\10\1"s), R"({"e":"ONE"})");
  EXPECT_EQ(add("a", proto(proto3("message M { string e = 1; }"))).code(), 409);
  EXPECT_EQ(add("a", proto(proto3("message M { int32 e = 1; }"))).version(), 3);
}

TEST_F(Migration, VersionsWithOneFingerprintAreToldApartByTheirSpelling) {
  const std::string by_hand = proto3("message A {} message M { A a = 1; }");
  import("p", 1, proto(proto3("message A {}\nmessage M {\n  .A a = 1;\n}\n")));
  import("p", 2, proto(proto3("message A {}\nmessage M {\n  A a = 1;\n}\n")));
  EXPECT_EQ(found("p", proto(Client(by_hand).descriptor())), 1);
  EXPECT_EQ(found("p", proto(by_hand)), 2);
  EXPECT_EQ(found("p", proto(by_hand), "?normalize=true"), 1);

  const std::string options = R"(option go_package = "g"; option java_package = "j";)";
  import("o", 7, proto(proto3(R"(option java_package = "j"; option go_package = "g";)")));
  import("o", 8, proto(proto3(options + "\n")));
  EXPECT_EQ(found("o", proto(Client(proto3(options)).descriptor())), 7);
  EXPECT_EQ(found("o", proto(proto3(options))), 8);

  import("a", 3, avro(R"({"type":"int","x":1,"y":2})"));
  import("a", 4, avro(R"({"type":"int","y":2,"x":1})"));
  EXPECT_EQ(found("a", avro(R"({"x": 1, "y": 2, "type": "int"})")), 3);
  EXPECT_EQ(found("a", avro(R"({"y": 2, "type": "int", "x": 1})")), 4);

  import("j", 5, json_schema(R"({"type":"string","title":"t"})"));
  import("j", 6, json_schema(R"({"title":"t","type":"string"})"));
  EXPECT_EQ(found("j", json_schema(R"({"type": "string", "title": "t"})")), 5);
}

const std::string map_then_messages = proto3(R"(message M { map<string, int32> tags = 1;
  message In { int32 n = 1; } message Out { int32 m = 1; } } enum E { A = 0; C = 2; B = 1; })");

TEST_F(Migration, ANormalizedRequestFindsTheNormalizedVersion) {
  import("p", 1, proto(proto3(R"(message M { map<string, int32> tags = 1;
    message In { int32 n = 1; } message Out { int32 m = 1; } } enum E { A = 0; B = 1; C = 2; })")));
  const json descriptor = proto(Client(map_then_messages).descriptor());
  EXPECT_EQ(found("p", descriptor, "?normalize=true"), 1);
  EXPECT_EQ(found("p", descriptor), 40403);
  EXPECT_EQ(found("p", proto(map_then_messages)), 40403);

  const auto priced = [](const std::string& doc, const std::string& price) {
    return avro(R"({"type":"record","name":"R",)" + doc +
                R"("fields":[{"name":"p","type":"double","default":)" + price + "}]}");
  };
  import("a", 2, priced("", "0.0"));
  EXPECT_EQ(found("a", priced(R"("doc":"",)", "0"), "?normalize=true"), 2);
  EXPECT_EQ(found("a", priced("", "1"), "?normalize=true"), 40403);
  EXPECT_EQ(found("a", priced("", "0")), 40403);
}

TEST_F(Migration, ANormalizedDescriptorIsStoredInItsOwnOrder) {
  const json descriptor = proto(Client(map_then_messages).descriptor());
  const SchemaId id = post("/subjects/p/versions?normalize=true", descriptor).id();
  EXPECT_EQ(found("p", descriptor, "?normalize=true"), id);
  EXPECT_EQ(decoded(id, "\4\0\2\10\7"s), R"({"n":7})");
}

TEST_F(Migration, ADescriptorThatWasStoredReorderedKeepsItsIdAndIsNotMisread) {
  const json descriptor = proto(Client(map_then_messages).descriptor());
  add("p", descriptor);
  const auto spelled_out = schema::protobuf::files::parsed(descriptor["schema"]);
  const auto moved = schema::protobuf::files::parsed(spelled_out->text(), {}, true);
  store("p", {.number = 2, .id = 7}, moved->text(), moved->canonical_form());
  EXPECT_EQ(found("p", descriptor, "?normalize=true"), 7);
  EXPECT_THAT(decoded(7, "\4\0\2\10\7"s), HasSubstr("may be M.In or M.Out"));
}

TEST_F(Migration, ATextThatWasStoredUnparsedKeepsItsId) {
  const std::string ids = proto3("message M { string key = 1; string _key = 2; }");
  store("a", {.number = 1, .id = 7}, ids, ids);
  EXPECT_EQ(found("a", proto(ids)), 7);
  EXPECT_EQ(found("a", proto(ids + "\n")), 7);
  EXPECT_EQ(import("a", 7, with(proto(ids), {{"version", 1}})).version(), 1);
  EXPECT_EQ(import("b", 7, proto(ids)).id(), 7U);
}

TEST_F(Migration, ARegistrationMayNameTheNextVersion) {
  use_token("append=a");
  EXPECT_EQ(add("a-value", with(avro_record("1"), {{"version", 1}})).version(), 1);
  EXPECT_EQ(add("a-value", with(avro_record("1"), {{"version", 1}})).version(), 1);
  for (const int version : {1, 3})
    EXPECT_THAT(add("a-value", with(avro_record("2"), {{"version", version}})).message(), HasSubstr("is 2"));
  EXPECT_EQ(add("a-value", with(avro_record("2", {avro_field("n", "int")}), {{"version", 2}})).code(), 409);
  EXPECT_EQ(add("a-value", with(avro_record("2"), {{"version", 2}})).version(), 2);
}

TEST_F(Migration, ThePrefixOfTheDefaultContextMeansNothing) {
  EXPECT_EQ(add(":.:part", part_record()).body()["subject"], "part");
  EXPECT_EQ(add("a", record_with_part(1, ":.:part")).id(), add("%3A.%3Aa", record_with_part(1)).id());
  EXPECT_EQ(text("/subjects?subjectPrefix=:.:p"), R"(["part"])");
  for (const char* subject : {":.:", ":.other:a", ":.::.:a"})
    EXPECT_EQ(add(subject, part_record()).code(), 42208);
}

// The GUIDs were computed with Python's hashlib.
TEST_F(Migration, AGuidIsTheHashOfTheImportedTextAndItsReferences) {
  const std::string fixed = R"({"type":"fixed","name":"K","size":1,"z":1,"a":2})";
  EXPECT_EQ(import("k", 1, avro(fixed)).body()["guid"], "32ecd64b-2a0f-bdb5-eb0f-016f8f1fac06");
  EXPECT_EQ(get("/schemas/guids/32ecd64b-2a0f-bdb5-eb0f-016f8f1fac06").body()["schema"], fixed);
  const std::string by_guid = "/schemas/guids/e547b203-09ec-166d-393a-0f7da3f0f040";
  EXPECT_EQ(get(by_guid).code(), 40403);
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::latest);
  add("o", with(avro(R"(["null","K"])"), reference_to("K", "k", 1)));
  EXPECT_EQ(get(by_guid + "?format=resolved").body()["guid"], "e547b203-09ec-166d-393a-0f7da3f0f040");
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::stale);
  remove_for_good("/subjects/o");
  EXPECT_EQ(get(by_guid).code(), 40403);
  EXPECT_EQ(get("/schemas/guids/7").code(), 40403);
}

TEST_F(Migration, TheMetadataNamesTheClusterAndTheRelease) {
  EXPECT_EQ(get("/v1/metadata/id").body()["scope"]["clusters"]["kafka-cluster"],
            std::get<StatusAnswer>(node.status()).cluster);
  EXPECT_EQ(get("/v1/metadata/version").body()["version"], BELLWETHER_VERSION);
}

}  // namespace
}  // namespace bellwether::registry::migration_test
