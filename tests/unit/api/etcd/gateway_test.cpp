// The answers here are those of etcd 3.4, word for word, but for what the comments name.
#include "fixture.hpp"

namespace bellwether::etcd::gateway_test {
namespace {

using http::Method;

class Gateway : public EtcdTest {};

struct Row {
  const char* path;
  const char* body;
  const char* answer;
};

// The error comes with its code before the message, as etcd 3.5 writes it.
std::string error(int status, int code, const std::string& text) {
  return std::to_string(status) + " {\"error\":\"etcdserver: " + text +
         "\",\"code\":" + std::to_string(code) + ",\"message\":\"etcdserver: " + text + "\"}";
}

TEST_F(Gateway, AnswersAboutKeysAsEtcdDoes) {
  const std::vector<Row> rows = {
      {"/kv/range", R"({"key":"bm9uZQ=="})", R"(200 {"header":{"revision":"1"}})"},
      {"/kv/put", R"({"key": "YQ==", "value": "MQ=="})", R"(200 {"header":{"revision":"2"}})"},
      {"/kv/put", R"({"key": "YQ==", "value": "Mg==", "prev_kv": true})",
       R"(200 {"header":{"revision":"3"},"prev_kv":{"key":"YQ==","create_revision":"2","mod_revision":"2","version":"1","value":"MQ=="}})"},
      {"/kv/put", R"({"key": "Yg==", "value": ""})", R"(200 {"header":{"revision":"4"}})"},
      {"/kv/range", R"({"key": "YQ==", "range_end": "eg=="})",
       R"(200 {"header":{"revision":"4"},"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"3","version":"2","value":"Mg=="},{"key":"Yg==","create_revision":"4","mod_revision":"4","version":"1"}],"count":"2"})"},
      {"/kv/range", R"({"key": "YQ==", "range_end": "eg==", "limit": 1})",
       R"(200 {"header":{"revision":"4"},"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"3","version":"2","value":"Mg=="}],"more":true,"count":"2"})"},
      {"/kv/range",
       R"({"key": "YQ==", "range_end": "eg==", "limit": "1", "sort_target": "MOD", "sort_order": "DESCEND"})",
       R"(200 {"header":{"revision":"4"},"kvs":[{"key":"Yg==","create_revision":"4","mod_revision":"4","version":"1"}],"more":true,"count":"2"})"},
      {"/kv/range", R"({"key": "YQ==", "range_end": "eg==", "keys_only": true})",
       R"(200 {"header":{"revision":"4"},"kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"3","version":"2"},{"key":"Yg==","create_revision":"4","mod_revision":"4","version":"1"}],"count":"2"})"},
      {"/kv/range", R"({"key": "YQ==", "range_end": "eg==", "count_only": true})",
       R"(200 {"header":{"revision":"4"},"count":"2"})"},
      {"/kv/deleterange", R"({"key": "Yg=="})", R"(200 {"header":{"revision":"5"},"deleted":"1"})"},
      {"/kv/deleterange", R"({"key": "Yg=="})", R"(200 {"header":{"revision":"5"}})"},
      {"/kv/deleterange", R"({"key": "YQ==", "prev_kv": true})",
       R"(200 {"header":{"revision":"6"},"deleted":"1","prev_kvs":[{"key":"YQ==","create_revision":"2","mod_revision":"3","version":"2","value":"Mg=="}]})"},
      {"/kv/compaction", R"({"revision": 5})", R"(200 {"header":{"revision":"6"}})"},
  };
  for (const Row& row : rows) EXPECT_EQ(post(row.path, row.body), row.answer) << row.path << " " << row.body;
}

TEST_F(Gateway, RefusesInEtcdsWords) {
  post("/kv/put", R"({"key": "YQ==", "value": "MQ=="})");
  const auto is_refused = [this](const std::string& path, std::string_view body, const std::string& answer) {
    EXPECT_EQ(post(path, body), answer) << path << " " << body;
  };
  is_refused("/kv/range", "{}", error(400, 3, "key is not provided"));
  is_refused("/kv/range", "", error(400, 3, "key is not provided"));
  is_refused("/kv/range", R"({"nope":1})", error(400, 3, "key is not provided"));
  is_refused("/kv/put", R"({"value": "MQ=="})", error(400, 3, "key is not provided"));
  is_refused("/kv/put", R"({"key": "eno=", "ignore_value": true})", error(400, 3, "key not found"));
  is_refused("/kv/put", R"({"key": "eno=", "value": "eA==", "ignore_lease": true})",
             error(400, 3, "key not found"));
  is_refused("/kv/put", R"({"key": "YQ==", "value": "eA==", "ignore_value": true})",
             error(400, 3, "value is provided"));
  is_refused("/kv/put", R"({"key": "YQ==", "lease": 5, "ignore_lease": true})",
             error(400, 3, "lease is provided"));
  is_refused("/kv/put", R"({"key": "YQ==", "lease": 5})", error(404, 5, "requested lease not found"));
  is_refused("/kv/put", R"({"key": "YQ==", "lease": -5})", error(404, 5, "requested lease not found"));
  is_refused("/kv/deleterange", "{}", error(400, 3, "key is not provided"));
  is_refused("/kv/range", R"({"key": "YQ==", "revision": 900})",
             error(400, 11, "mvcc: required revision is a future revision"));
  post("/kv/compaction", R"({"revision": 2})");
  const std::string compacted = error(400, 11, "mvcc: required revision has been compacted");
  is_refused("/kv/range", R"({"key": "YQ==", "revision": 1})", compacted);
  is_refused("/kv/compaction", R"({"revision": 2})", compacted);
  is_refused("/kv/compaction", R"({"revision": 0})", compacted);
  is_refused("/kv/compaction", R"({"revision": 500})",
             error(400, 11, "mvcc: required revision is a future revision"));
  is_refused("/auth/authenticate", R"({"name": "x", "password": "y"})",
             error(400, 9, "authentication is not enabled"));
}

TEST_F(Gateway, RefusesWhatIsNoJson) {
  for (const char* body : {"{bad", R"({"key":"***"})", "[]", R"({"key":"YQ==","limit":"x"})", "5", "{}{}"}) {
    const std::string answer = post("/kv/range", body);
    EXPECT_TRUE(answer.starts_with("400 {\"error\":")) << body << ": " << answer;
    EXPECT_NE(answer.find("\"code\":3"), std::string::npos) << answer;
  }
}

// Python's base64.encodebytes() breaks lines.
TEST_F(Gateway, TakesBase64WithLineBreaks) {
  EXPECT_EQ(post("/kv/put", R"({"key":"YQ==\n","value":"YWJj\r\nZGVm\n","other":"\\n"})"),
            R"(200 {"header":{"revision":"2"}})");
  EXPECT_EQ(node.keys.store.keys().present("a")->value, "abcdef");
}

TEST_F(Gateway, HasOlderPathsToo) {
  EXPECT_EQ(call(Method::post, "/v3beta/kv/range", R"({"key":"YQ=="})").status, 200);
  EXPECT_EQ(call(Method::post, "/v3/kv/lease/timetolive", R"({"ID":9})").status, 200);
  EXPECT_EQ(call(Method::post, "/v3/kv/lease/revoke", R"({"ID":9})").status, 404);
  EXPECT_TRUE(gateway.has("/v3alpha/kv/range") == false);
}

TEST_F(Gateway, SaysWhichServerThisIs) {
  EXPECT_EQ(call(Method::get, "/version").body, R"({"etcdserver":"3.5.24","etcdcluster":"3.5.0"})");
  EXPECT_EQ(call(Method::get, "/health").body, R"({"health":"true"})");
  EXPECT_EQ(call(Method::get, "/livez").body, "ok\n");
  EXPECT_EQ(gateway.right_for("/livez"), access::Right::none);
}

TEST_F(Gateway, TakesPostAlone) {
  EXPECT_EQ(call(Method::get, "/v3/kv/range").status, 405);
  EXPECT_EQ(answered->allowed, "POST");
  EXPECT_EQ(call(Method::post, "/v3/nothing").status, 404);
}

// Patroni looks for the other members there before anything else.
TEST_F(Gateway, ListsTheMembersByTheirAddresses) {
  const std::string answer = post("/cluster/member/list", "{}");
  EXPECT_NE(answer.find(R"("clientURLs":["http://127.0.0.1:8002"])"), std::string::npos) << answer;
}

// The client can then tell a write that was not carried out from one that may have been.
TEST_F(Gateway, SaysWhatBecameOfACallWhenTheClusterDoesNot) {
  const std::vector<std::tuple<ErrorCode, int, int, const char*>> rows = {
      {ErrorCode::no_leader, 503, 14, "no leader"},
      {ErrorCode::unknown, 503, 14, "request timed out"},
      {ErrorCode::leaving, 503, 14, "server stopped"},
      {ErrorCode::store_full, 429, 8, "mvcc: database space exceeded"},
      {ErrorCode::busy, 429, 8, "too many requests"}};
  for (const auto& [reason, status, code, text] : rows) {
    node.keys.error.emplace().code = reason;
    EXPECT_EQ(post("/kv/put", R"({"key":"YQ=="})"), error(status, code, text));
  }
}

TEST_F(Gateway, AMemberToBeHasNoStoreYet) {
  node.is_member = false;
  EXPECT_EQ(post("/kv/range", R"({"key":"YQ=="})"), error(503, 14, "no leader"));
}

}  // namespace
}  // namespace bellwether::etcd::gateway_test
