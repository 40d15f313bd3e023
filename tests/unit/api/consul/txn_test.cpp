// Consul's transactions, as its clients rely on them.
#include "api/consul/kv_answers.hpp"
#include "fixture.hpp"

namespace bellwether::consul {
namespace {

using testing::HasSubstr;

class TxnTest : public FrontEndTest {
 protected:
  http::Response txn(std::string_view operations) { return put("/v1/txn", operations); }
};

TEST_F(TxnTest, AllOperationsTellWhatTheyHaveDone) {
  put("/v1/kv/old", "0");
  const auto done = txn(R"([{"KV":{"Verb":"set","Key":"a","Value":"MQ==","Flags":7}},
                            {"kv":{"verb":"get","key":"old"}}, {"KV":{"Verb":"get-tree","Key":""}},
                            {"KV":{"Verb":"delete","Key":"old","Value":null}}])");
  EXPECT_EQ(done.status, 200);
  EXPECT_EQ(
      done.body,
      R"({"Results":[{"KV":{"LockIndex":0,"Key":"a","Flags":7,"Value":null,"CreateIndex":3,"ModifyIndex":3}},)"
      R"({"KV":{"LockIndex":0,"Key":"old","Flags":0,"Value":"MA==","CreateIndex":2,"ModifyIndex":2}},)"
      R"({"KV":{"LockIndex":0,"Key":"a","Flags":7,"Value":"MQ==","CreateIndex":3,"ModifyIndex":3}},)"
      R"({"KV":{"LockIndex":0,"Key":"old","Flags":0,"Value":"MA==","CreateIndex":2,"ModifyIndex":2}}],)"
      R"("Errors":null})");
}

TEST_F(TxnTest, WhatHasFailedIsSaidInConsulsWords) {
  put("/v1/kv/a", "0");
  const auto failed = txn(R"([{"KV":{"Verb":"set","Key":"b","Value":"MQ=="}},
                              {"KV":{"Verb":"cas","Key":"a","Value":"MQ==","Index":9}},
                              {"KV":{"Verb":"delete-cas","Key":"a","Index":9}},
                              {"KV":{"Verb":"check-index","Key":"a","Index":6}},
                              {"KV":{"Verb":"check-not-exists","Key":"a"}},
                              {"KV":{"Verb":"get","Key":"none"}}])");
  EXPECT_EQ(failed.status, 409);
  EXPECT_EQ(failed.body,
            R"({"Results":null,"Errors":[{"OpIndex":1,"What":"failed to set key \"a\", index is stale"},)"
            R"({"OpIndex":2,"What":"failed to delete key \"a\", index is stale"},)"
            R"({"OpIndex":3,"What":"failed index check for key \"a\", current modify index 2 != 6"},)"
            R"({"OpIndex":4,"What":"key \"a\" exists"},{"OpIndex":5,"What":"key \"none\" doesn't exist"}]})");
  EXPECT_EQ(get("/v1/kv/b").status, 404) << "nothing was changed";
}

TEST_F(TxnTest, GetOrEmptyTellsAKeyThatIsNotThereInItsPlace) {
  put("/v1/kv/b", "1");
  const std::string reads =
      R"([{"KV":{"Verb":"get-or-empty","Key":"a"}},{"KV":{"Verb":"get-or-empty","Key":"b"}},)"
      R"({"KV":{"Verb":"get-tree","Key":"b"}},{"KV":{"Verb":"get-or-empty","Key":"c"}})";
  const std::string b =
      R"({"KV":{"LockIndex":0,"Key":"b","Flags":0,"Value":"MQ==","CreateIndex":2,"ModifyIndex":2}},)";
  const std::string expected =
      R"({"Results":[{"KV":{"LockIndex":0,"Key":"a","Flags":0,"Value":null,"CreateIndex":0,"ModifyIndex":0}},)" +
      b + b +
      R"({"KV":{"LockIndex":0,"Key":"c","Flags":0,"Value":null,"CreateIndex":0,"ModifyIndex":0}}],"Errors":null})";
  EXPECT_EQ(txn(reads + "]").body, expected);
  EXPECT_EQ(txn(reads + R"(,{"KV":{"Verb":"delete","Key":"x"}}])").body, expected);
}

TEST_F(TxnTest, WhatIsNoTransactionIsRefused) {
  for (const char* body : {"", "{}", R"([{"Other":{}}])", R"([{"KV":{"Verb":"set","Value":"MQ=="}}])",
                           R"([{"KV":{"Verb":"set","Key":"a","Value":"?"}}])",
                           R"([{"KV":{"Verb":"set","Key":7}}])", R"([{"KV":{"Verb":"other","Key":"a"}}])"}) {
    const auto refused = txn(body);
    EXPECT_EQ(refused.status, 400) << body;
    EXPECT_GT(refused.body.size(), 20u) << body;
  }
  std::string many = "[";
  for (int i = 0; i < 128; ++i) many += R"({"KV":{"Verb":"set","Key":"a"}},)";
  EXPECT_EQ(txn(many.substr(0, many.size() - 1) + "]").status, 200);
  EXPECT_EQ(txn(many + R"({"KV":{"Verb":"set","Key":"a"}}])").status, 413);
  EXPECT_THAT(txn(R"([{"KV":{"Verb":"set","Key":"a","Value":")" + std::string(800'000, 'A') + R"("}}])").body,
              testing::HasSubstr("is too large"))
      << "Vault looks for these words";
  EXPECT_EQ(get("/v1/txn").allowed, "PUT");
}

// OpenTofu splits a state only after this refusal, and its chunks have exactly 524,288 bytes.
TEST_F(TxnTest, TakesAChunkOfOpenTofuAndCallsOneMoreByteTooLarge) {
  const std::string front = R"([{"KV":{"Verb":"set","Key":"a","Value":")" + std::string(524'286 / 3 * 4, 'A');
  EXPECT_EQ(txn(front + R"(AAA="}}])").status, 200);
  EXPECT_EQ(put("/v1/kv/a", std::string(524'288, 'x')).status, 200);
  EXPECT_EQ(txn(front + R"(AAAA"}}])").status, 413);
  EXPECT_THAT(answered->body, testing::HasSubstr("is too large"));
}

TEST_F(TxnTest, OneThatOnlyReadsIsAReadAndTellsTheSameAsThroughTheLog) {
  for (int i = 0; i < 300; ++i) put("/v1/kv/k/" + std::to_string(i), std::string(1'000, 'v'));
  const std::string reads = R"([{"KV":{"Verb":"get","Key":"k/7"}}, {"KV":{"Verb":"get-tree","Key":"k/"}},
      {"KV":{"Verb":"get-tree","Key":"none"}}, {"KV":{"Verb":"check-index","Key":"k/0","Index":2}},
      {"KV":{"Verb":"check-not-exists","Key":"none"}}, {"KV":{"Verb":"get-tree","Key":""}})";
  const std::string write = R"(,{"KV":{"Verb":"delete","Key":"none"}}])";
  const std::string logged = whole(txn(reads + write));
  const auto read = txn(reads + "]");
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::latest);
  EXPECT_TRUE(read.pieces);
  EXPECT_EQ(whole(put("/v1/txn?pretty", reads + "]")), indented(logged));
  put("/v1/kv/k/later", "1");
  EXPECT_EQ(whole(read), logged);

  const std::string failing = reads + R"(,{"KV":{"Verb":"get","Key":"none"}})";
  EXPECT_EQ(txn(failing + "]").status, 409);
  EXPECT_EQ(txn(failing + "]").body, txn(failing + write).body);
  EXPECT_EQ(put("/v1/txn?pretty", "[]").body, indented(txn("[]").body));
}

// 64 times `get-tree`, in a request of 3 KB, stopped a whole cluster for 10 s.
TEST_F(TxnTest, OneThatWritesIsRefusedBeforeItRunsIfItReadsTooMuch) {
  for (int i = 0; i < 4; ++i) put("/v1/kv/k/" + std::to_string(i), std::string(500 * 1024, 'v'));
  const std::string tree = R"({"KV":{"Verb":"get-tree","Key":"k/"}})";
  const std::string write = R"({"KV":{"Verb":"set","Key":"written"}}])";
  std::string within = "[";
  for (int i = 0; i < 32; ++i) within += tree + ",";
  EXPECT_EQ(txn(within + tree + "," + write).status, 413);
  EXPECT_EQ(get("/v1/kv/written").status, 404);
  const auto largest = txn(within + write);
  EXPECT_EQ(largest.status, 200);
  ASSERT_TRUE(largest.pieces);
  EXPECT_GT(largest.pieces->kept_bytes(), 32U * 4 * 500 * 1024)
      << "a slow reader has to count for its records";
  EXPECT_EQ(txn(within + tree + "]").status, 200);
}

}  // namespace
}  // namespace bellwether::consul
