// POST /v1/decode (SR16).
#include "api/registry/keys.hpp"
#include "base/base64.hpp"
#include "fixture.hpp"

namespace bellwether::registry::decode_test {
namespace {

using namespace std::string_literals;

class Decode : public RegistryTest {
 protected:
  static std::string value_of(SchemaId id, const std::string& payload) {
    return to_base64(keys::with_number("\0"s, id) + payload);
  }
  Pending decode(const std::vector<std::string>& values) { return post("/v1/decode", {{"values", values}}); }
};

TEST_F(Decode, EachFormatBecomesJsonWithoutALeader) {
  const SchemaId avro = add("a", avro_record("", {avro_field("n", "int")})).id();
  const SchemaId proto =
      add("p", {{"schemaType", "PROTOBUF"}, {"schema", "syntax = \"proto3\"; message A { int32 n = 1; }"}})
          .id();
  const SchemaId plain = add("j", {{"schemaType", "JSON"}, {"schema", "{}"}}).id();
  const Pending decoded =
      decode({value_of(avro, "\16"), value_of(proto, "\0\10\7"s), value_of(plain, R"({"n": 7})")});
  EXPECT_EQ(decoded.response->type, "application/json");
  const json results = decoded.body()["results"];
  ASSERT_EQ(results.size(), 3U);
  for (const json& result : results) {
    EXPECT_EQ(json::parse(result["json"].get<std::string>()), json({{"n", 7}}));
    EXPECT_FALSE(result.contains("error"));
  }
  EXPECT_EQ(results[1]["id"], proto);
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::stale);
}

TEST_F(Decode, ABadValueHasItsOwnError) {
  const SchemaId id = add("a", avro_record("", {avro_field("n", "int"), avro_field("s", "string")})).id();
  const json results =
      decode({to_base64("plain text"), "", value_of(7, "x"), value_of(id, "\16")}).body()["results"];
  ASSERT_EQ(results.size(), 4U);
  for (const json& result : results) EXPECT_TRUE(result.contains("error"));
  EXPECT_FALSE(results[0].contains("id") || results[1].contains("id"));
  EXPECT_EQ(results[2]["id"], 7);
  EXPECT_THAT(results[3]["json"].get<std::string>(), HasSubstr("7"));
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::latest);
}

TEST_F(Decode, ValuesOfSeveralSchemasKeepTheirOrder) {
  std::vector<SchemaId> ids;
  for (const char* name : {"a", "b", "c"})
    ids.push_back(add(name, avro_record("", {avro_field(name, "int")})).id());
  std::vector<std::string> values;
  for (std::size_t at = 0; at < 9; ++at)
    values.push_back(value_of(ids[at % 3], std::string(1, static_cast<char>(2 * at))));
  const json results = decode(values).body()["results"];
  ASSERT_EQ(results.size(), values.size());
  for (std::size_t at = 0; at < values.size(); ++at)
    EXPECT_EQ(results[at]["json"], json({{std::string(1, "abc"[at % 3]), at}}).dump());
}

TEST_F(Decode, ALocalCallDoesNotAskTheLeaderForAnUnknownId) {
  for (const char* target : {"/v1/decode?local=true", "/v1/decode?local=1"}) {
    const json results = post(target, {{"values", json::array({value_of(7, "x")})}}).body()["results"];
    EXPECT_EQ(results.at(0).at("error"), "no schema has the id 7 at this member");
    EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::stale);
  }
}

TEST_F(Decode, TheCallStopsEarlyAfterAtLeastOneValue) {
  const json symbol = {{"type", "enum"}, {"name", "E"}, {"symbols", json::array({std::string(1000, 's')})}};
  const SchemaId id = add("a", {{"schema", json({{"type", "array"}, {"items", symbol}}).dump()}}).id();
  // The first two bytes are the count 500, so each value becomes 500 KB of text.
  const std::string value = value_of(id, "\350\7" + std::string(501, '\0'));
  const std::size_t count = decode(std::vector(100, value)).body()["results"].size();
  EXPECT_GE(count, 1U);
  EXPECT_LE(count, 9U);
  EXPECT_EQ(decode({}).response->body, R"({"results":[]})");
}

TEST_F(Decode, TheCallFailsAsTheOtherCallsOfV1Do) {
  const auto check = [](const Pending& failed, int status, const char* code) {
    EXPECT_EQ(failed.status(), status);
    EXPECT_EQ(failed.body().value("code", ""), code);
  };
  check(decode({"AAAA", "not base64"}), 400, "bad-packet");
  check(decode(std::vector<std::string>(decoded_values_max + 1)), 400, "bad-packet");
  check(post("/v1/decode", json::object()), 400, "bad-packet");
  check(get("/v1/decode"), 405, "unknown-type");
  node.keys.error = refusal(ErrorCode::no_leader, "nobody leads");
  check(decode({value_of(7, "")}), 503, "no-leader");
  use_token("put");
  check(decode({}), 403, "refused");
}

}  // namespace
}  // namespace bellwether::registry::decode_test
