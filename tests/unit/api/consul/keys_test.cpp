// Consul's calls for keys, as its clients rely on them.
#include "api/consul/kv_answers.hpp"
#include "fixture.hpp"

namespace bellwether::consul {
namespace {

using testing::HasSubstr;

class KeysTest : public FrontEndTest {};

TEST_F(KeysTest, AnEntryHasTheFieldsAndHeadersOfConsul) {
  EXPECT_EQ(put("/v1/kv/a/b", "vm").body, "true");
  const auto found = get("/v1/kv/a/b");
  EXPECT_EQ(found.body,
            R"([{"LockIndex":0,"Key":"a/b","Flags":0,"Value":"dm0=","CreateIndex":2,"ModifyIndex":2}])");
  EXPECT_EQ(header(found, "X-Consul-Index"), "2");
  EXPECT_EQ(header(found, "X-Consul-KnownLeader"), "true");
  EXPECT_EQ(header(found, "X-Consul-LastContact"), "0");
  EXPECT_EQ(node.keys.asked_for_client, service::StoreService::Freshness::latest);
}

TEST_F(KeysTest, AKeyThatIsNotThereStillHasAnIndex) {
  const auto missing = get("/v1/kv/none");
  EXPECT_EQ(missing.status, 404);
  EXPECT_EQ(missing.body, "");
  EXPECT_EQ(header(missing, "X-Consul-Index"), "1");
}

TEST_F(KeysTest, AKeyIsDecodedOnceAndNotNormalised) {
  put("/v1/kv/a%2Fb", "1");
  put("/v1/kv/a//b", "2");
  put("/v1/kv/a/../b%20c", "3");
  EXPECT_EQ(get("/v1/kv/?keys").body, R"(["a/../b c","a//b","a/b"])");
}

// The I/O thread also sends the cluster's heartbeats.
TEST_F(KeysTest, ALongListIsWrittenInPieces) {
  std::string list = "[";
  for (int i = 100; i < 180; ++i) {
    const std::string key = "/v1/kv/k" + std::to_string(i);
    put(key, std::string(10'000, 'v'));
    const std::string entry = get(key).body;
    list += entry.substr(1, entry.size() - 2) + (i < 179 ? "," : "]");
  }
  for (const bool is_pretty : {false, true}) {
    const auto found = get(is_pretty ? "/v1/kv/k?recurse&pretty" : "/v1/kv/k?recurse");
    ASSERT_TRUE(found.pieces);
    EXPECT_EQ(header(found, "X-Consul-Index"), "81");
    std::string text;
    int pieces = 0;
    for (bool is_over = false; !is_over; ++pieces) {
      const auto piece = found.pieces->take();
      text += piece.text;
      is_over = piece.is_last;
    }
    EXPECT_GE(pieces, 4);
    EXPECT_TRUE(text == (is_pretty ? indented(list) : list)) << text.substr(0, 300);
  }
}

TEST_F(KeysTest, ALineForEachKeyHasAllItsBytesAndItsFlags) {
  put("/v1/kv/app/limit", "5");
  put("/v1/kv/app/name?flags=18446744073709551615", "gr\xC3\xBC\xC3\x9F\n\"dich\"");
  put("/v1/kv/app/picture", "\xFF\x01");
  put("/v1/kv/app/%FF", "");
  const auto found = get("/v1/kv/app/?lines");
  EXPECT_EQ(found.type, "application/x-ndjson");
  EXPECT_EQ(found.body,
            "{\"key\":\"app/limit\",\"value\":\"5\"}\n"
            "{\"key\":\"app/"
            "name\",\"value\":\"gr\xC3\xBC\xC3\x9F\\n\\\"dich\\\"\",\"flags\":18446744073709551615}\n"
            "{\"key\":\"app/picture\",\"base64\":\"/wE=\"}\n"
            "{\"key_base64\":\"YXBwL/8=\",\"value\":\"\"}\n");
  EXPECT_EQ(get("/v1/kv/none?lines").status, 404);
}

TEST_F(KeysTest, FlagsAreAnyNumberOf64Bits) {  // Go's api.Lock looks for its own
  put("/v1/kv/lock?flags=3304740253564472344", "");
  EXPECT_THAT(get("/v1/kv/lock").body, HasSubstr(R"("Flags":3304740253564472344,"Value":null)"));
  put("/v1/kv/lock?flags=18446744073709551615", "");
  EXPECT_THAT(get("/v1/kv/lock").body, HasSubstr(R"("Flags":18446744073709551615,)"));
  EXPECT_EQ(put("/v1/kv/lock?flags=-1", "").status, 400);
}

TEST_F(KeysTest, ACheckAndSetSaysWhetherItWasDone) {
  EXPECT_EQ(put("/v1/kv/a?cas=0", "1").body, "true");
  EXPECT_EQ(put("/v1/kv/a?cas=0", "2").body, "false");
  EXPECT_EQ(put("/v1/kv/a?cas=2", "2").body, "true");
  EXPECT_EQ(call(Method::remove, "/v1/kv/a?cas=2").body, "false");
  EXPECT_EQ(call(Method::remove, "/v1/kv/a?cas=3").body, "true");
  EXPECT_EQ(call(Method::remove, "/v1/kv/a?cas=3").body, "true") << "it is gone already";
}

TEST_F(KeysTest, NamesAreCutBehindTheFirstSeparatorThatFollowsThePrefix) {
  for (const char* key : {"app/a/1", "app/a/2", "app/b", "app/c/1", "apple"})
    put(std::string("/v1/kv/") + key, "1");
  EXPECT_EQ(get("/v1/kv/app/?keys&separator=/").body, R"(["app/a/","app/b","app/c/"])");
  EXPECT_EQ(get("/v1/kv/app?keys&separator=%2F").body, R"(["app/","apple"])");
  EXPECT_EQ(get("/v1/kv/none?keys").status, 404);
  EXPECT_EQ(call(Method::remove, "/v1/kv/app/?recurse").body, "true");
  EXPECT_EQ(get("/v1/kv/?keys").body, R"(["apple"])");
  call(Method::remove, "/v1/kv/apple");
  EXPECT_EQ(get("/v1/kv/?keys").body, "[]") << "the empty prefix is never missing";
  EXPECT_EQ(get("/v1/kv/?recurse").status, 404);
}

TEST_F(KeysTest, ARawValueIsNoPage) {
  put("/v1/kv/page", "<script>");
  const auto raw = get("/v1/kv/page?raw");
  EXPECT_EQ(raw.body, "<script>");
  EXPECT_EQ(raw.type, "text/plain");
  EXPECT_EQ(header(raw, "Content-Security-Policy"), "sandbox");
  EXPECT_EQ(header(raw, "X-Content-Type-Options"), "nosniff");
}

TEST_F(KeysTest, WhatCannotBeDoneSaysWhy) {
  EXPECT_EQ(get("/v1/kv/").body, "Missing key name\n");
  EXPECT_EQ(put("/v1/kv/?recurse", "1").body, "Missing key name\n");
  EXPECT_EQ(get("/v1/kv/a?stale&consistent").status, 400);
  EXPECT_EQ(get("/v1/kv/a?index=x").body, "Invalid index\n");
  EXPECT_EQ(get("/v1/kv/a?index=1&wait=10").body, "Invalid wait time\n")
      << "Go reads no number without a unit";
  EXPECT_EQ(put("/v1/kv/a", std::string(512 * 1024 + 1, 'x')).status, 413);
  EXPECT_EQ(put("/v1/kv/" + std::string(8193, 'k'), "").status, 414);
  EXPECT_EQ(call(Method::post, "/v1/kv/a").allowed, "GET, HEAD, PUT, DELETE");
}

TEST_F(KeysTest, OnlyAMissingLeaderIsWorthARepetition) {
  node.keys.error = ErrorAnswer{};
  const std::pair<ErrorCode, int> statuses[] = {{ErrorCode::no_leader, 500},  {ErrorCode::no_majority, 500},
                                                {ErrorCode::store_full, 507}, {ErrorCode::unknown, 504},
                                                {ErrorCode::busy, 429},       {ErrorCode::version, 501}};
  for (const auto& [code, status] : statuses) {
    node.keys.error->code = code;
    EXPECT_EQ(put("/v1/kv/a", "1").status, status) << to_string(code);
    EXPECT_EQ(get("/v1/kv/a").status, status) << to_string(code);
  }
  node.is_member = false;
  EXPECT_THAT(get("/v1/kv/a").body, HasSubstr("No cluster leader"));
}

TEST_F(KeysTest, TheStatusNamesTheLeaderAndAllMembers) {
  EXPECT_EQ(get("/v1/status/leader").body, R"("127.0.0.1:8002")");
  EXPECT_EQ(get("/v1/status/peers").body, R"(["127.0.0.1:8001","127.0.0.1:8002"])");
  node.has_leader = false;
  EXPECT_EQ(get("/v1/status/leader").body, R"("")");
  EXPECT_EQ(header(get("/v1/kv/a?stale"), "X-Consul-KnownLeader"), "false");
}

TEST_F(KeysTest, PrettyIsForPeople) {
  put("/v1/kv/a", "1");
  EXPECT_THAT(get("/v1/kv/a?pretty").body, HasSubstr("[\n    {\n        \"LockIndex\": 0,"));
}

TEST_F(KeysTest, AListOfNamesGoesOnRightBehindEachGroup) {
  for (const char* key : {"a", "a--", "a---", "a--%FF", "a-.", "b--1", "%FF", "%FF%FF"})
    put(std::string("/v1/kv/") + key, "1");
  EXPECT_EQ(get("/v1/kv/a?keys&separator=--").body, R"(["a","a--","a-."])");
  EXPECT_EQ(get("/v1/kv/b?keys&separator=--&pretty").body, "[\n    \"b--\"\n]\n");
  // No key can stand behind the last of these seven groups.
  EXPECT_EQ(std::ranges::count(get("/v1/kv/?keys&separator=%FF").body, ','), 6);
}

TEST_F(KeysTest, ManyNamesAreWrittenInPiecesAsTheyWereAtTheStart) {
  EXPECT_EQ(get("/v1/kv/?keys&pretty").body, "[]\n");
  std::string expected;
  for (int i = 100; i < 500; ++i) {
    const std::string key = std::to_string(i) + std::string(1'000, 'k') + "/";
    put("/v1/kv/" + key, "1");
    expected += (expected.empty() ? "[\"" : ",\"") + key + "\"";
  }
  const auto names = get("/v1/kv/?keys");
  const auto groups = get("/v1/kv/?keys&separator=/");
  put("/v1/kv/later", "1");
  EXPECT_TRUE(names.pieces);
  EXPECT_EQ(whole(names), expected + "]");
  EXPECT_EQ(whole(groups), expected + "]");
}

}  // namespace
}  // namespace bellwether::consul
