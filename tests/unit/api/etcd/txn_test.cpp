// The answers here are those of etcd 3.4, word for word, but for the revision of a range that stands before the first write: etcd
// tells that of before the transaction.
#include "fixture.hpp"

namespace bellwether::etcd::txn_test {
namespace {

class EtcdTxn : public EtcdTest {};

constexpr const char* duplicate =
    R"(400 {"error":"etcdserver: duplicate key given in txn request","code":3,"message":"etcdserver: duplicate key given in txn request"})";

// Patroni takes the lock of its leader in this way.
TEST_F(EtcdTxn, PutsAKeyThatIsNotThere) {
  const char* request =
      R"({"compare": [{"target": "CREATE", "create_revision": 0, "key": "dA=="}], "success": [{"request_put": {"key": "dA==", "value": "MQ=="}}]})";
  EXPECT_EQ(
      post("/kv/txn", request),
      R"(200 {"header":{"revision":"2"},"succeeded":true,"responses":[{"response_put":{"header":{"revision":"2"}}}]})");
  EXPECT_EQ(post("/kv/txn", request), R"(200 {"header":{"revision":"2"}})");
}

TEST_F(EtcdTxn, TellsWhatEachOperationHasFound) {
  post("/kv/put", R"({"key": "YQ==", "value": "Mg=="})");
  post("/kv/put", R"({"key": "dA==", "value": "MQ=="})");
  EXPECT_EQ(
      post(
          "/kv/txn",
          R"({"success": [{"request_put": {"key": "dDQ=", "value": "MQ=="}}, {"request_delete_range": {"key": "dA==", "prev_kv": true}}, {"request_range": {"key": "YQ=="}}, {"request_txn": {"success": [{"request_range": {"key": "YQ=="}}]}}]})"),
      R"(200 {"header":{"revision":"4"},"succeeded":true,"responses":[{"response_put":{"header":{"revision":"4"}}},)"
      R"({"response_delete_range":{"header":{"revision":"4"},"deleted":"1","prev_kvs":[{"key":"dA==","create_revision":"3","mod_revision":"3","version":"1","value":"MQ=="}]}},)"
      R"({"response_range":{"header":{"revision":"4"},"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"Mg=="}],"count":"1"}},)"
      R"({"response_txn":{"header":{},"succeeded":true,"responses":[{"response_range":{"header":{"revision":"4"},"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"Mg=="}],"count":"1"}}]}}]})");
}

// Each operation has its own number, also behind the branch that did not run.
TEST_F(EtcdTxn, RunsTheOtherBranchIfACompareFails) {
  post("/kv/put", R"({"key": "YQ==", "value": "Mg=="})");
  EXPECT_EQ(
      post(
          "/kv/txn",
          R"({"compare": [{"key": "YQ==", "target": "VALUE", "value": "MQ=="}], "success": [{"request_txn": {"success": [{"request_put": {"key": "YQ=="}}]}}], "failure": [{"request_txn": {"compare": [{"key": "YQ==", "result": "GREATER", "version": 5}], "failure": [{"request_delete_range": {"key": "YQ=="}}]}}, {"request_put": {"key": "Yg==", "prev_kv": true}}]})"),
      R"(200 {"header":{"revision":"3"},"responses":[{"response_txn":{"header":{},"responses":[{"response_delete_range":{"header":{"revision":"3"},"deleted":"1"}}]}},{"response_put":{"header":{"revision":"3"}}}]})");
}

TEST_F(EtcdTxn, RefusesWhatEtcdRefuses) {
  const std::vector<std::pair<const char*, const char*>> rows = {
      {R"({"success": [{"request_put": {"key": "dDQ="}}, {"request_put": {"key": "dDQ="}}]})", duplicate},
      {R"({"success": [{"request_put": {"key": "dDQ="}}, {"request_delete_range": {"key": "dA==", "range_end": "dQ=="}}]})",
       duplicate},
      {R"({"success": [{"request_delete_range": {"key": "dA==", "range_end": "dQ=="}}, {"request_put": {"key": "dDQ="}}]})",
       duplicate},
      {R"({"success": [{"request_put": {"key": "dDQ="}}, {"request_txn": {"failure": [{"request_put": {"key": "dDQ="}}]}}]})",
       duplicate},
      {R"({"success": [{"request_put": {}}]})",
       R"(400 {"error":"etcdserver: key is not provided","code":3,"message":"etcdserver: key is not provided"})"},
      {R"({"success": [{}]})",
       R"(400 {"error":"etcdserver: key not found","code":3,"message":"etcdserver: key not found"})"},
      {R"({"compare": [{}]})",
       R"(400 {"error":"etcdserver: key is not provided","code":3,"message":"etcdserver: key is not provided"})"},
      {R"({"success": [{"request_put": {"key": "dDI=", "value": "MQ==", "lease": "99999"}}]})",
       R"(404 {"error":"etcdserver: requested lease not found","code":5,"message":"etcdserver: requested lease not found"})"}};
  for (const auto& [request, answer] : rows) EXPECT_EQ(post("/kv/txn", request), answer) << request;
  EXPECT_EQ(node.keys.store.revision(), 1U);
}

TEST_F(EtcdTxn, BothBranchesOfANestedOneMayPutTheSameKey) {
  EXPECT_EQ(
      post(
          "/kv/txn",
          R"({"success": [{"request_txn": {"success": [{"request_put": {"key": "YQ=="}}], "failure": [{"request_put": {"key": "YQ=="}}]}}]})")
          .substr(0, 4),
      "200 ");
}

TEST_F(EtcdTxn, HasAtMost128Operations) {
  const auto of = [](int count) {
    std::string all = R"({"request_range":{"key":"YQ=="}})";
    for (int i = 1; i < count; ++i) all += R"(,{"request_range":{"key":"YQ=="}})";
    return "{\"success\":[" + all + "]}";
  };
  EXPECT_EQ(post("/kv/txn", of(128)).substr(0, 4), "200 ");
  EXPECT_NE(post("/kv/txn", of(129)).find("too many operations in txn request"), std::string::npos);
}

// An entry of the log for each reader would cost all of them.
TEST_F(EtcdTxn, WritesNothingIfItOnlyReads) {
  post("/kv/put", R"({"key": "YQ==", "value": "Mg=="})");
  node.keys.asked.reset();
  post("/kv/txn", R"({"success": [{"request_range": {"key": "YQ=="}}]})");
  EXPECT_EQ(node.keys.asked, service::StoreService::Freshness::latest);
}

TEST_F(EtcdTxn, ReadsEarlierRevisions) {
  post("/kv/put", R"({"key": "YQ==", "value": "MQ=="})");
  post("/kv/put", R"({"key": "YQ==", "value": "Mg=="})");
  for (const char* beside : {"", R"(,{"request_put":{"key":"Yg=="}})"}) {
    const std::string answer =
        post("/kv/txn",
             std::string(R"({"success":[{"request_range":{"key":"YQ==","revision":2}})") + beside + "]}");
    EXPECT_NE(answer.find(R"("value":"MQ==")"), std::string::npos) << answer;
  }
}

}  // namespace
}  // namespace bellwether::etcd::txn_test
