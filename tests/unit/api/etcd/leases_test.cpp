#include <etcd.pb.h>

#include "fixture.hpp"

namespace bellwether::etcd::leases_test {
namespace {

class Leases : public EtcdTest {};

TEST_F(Leases, AreGrantedFoundAndRevokedAsInEtcd) {
  EXPECT_EQ(post("/lease/grant", R"({"TTL": 30, "ID": 77})"),
            R"(200 {"header":{"revision":"1"},"ID":"77","TTL":"30"})");
  EXPECT_EQ(
      post("/lease/grant", R"({"TTL": 30, "ID": 77})"),
      R"(400 {"error":"etcdserver: lease already exists","code":9,"message":"etcdserver: lease already exists"})");
  EXPECT_EQ(post("/kv/put", R"({"key": "bA==", "value": "MQ==", "lease": "77"})"),
            R"(200 {"header":{"revision":"2"}})");
  EXPECT_EQ(
      post("/kv/range", R"({"key": "bA=="})"),
      R"(200 {"header":{"revision":"2"},"kvs":[{"key":"bA==","create_revision":"2","mod_revision":"2","version":"1","value":"MQ==","lease":"77"}],"count":"1"})");
  EXPECT_EQ(post("/lease/timetolive", R"({"ID": 77, "keys": true})"),
            R"(200 {"header":{"revision":"2"},"ID":"77","TTL":"30","grantedTTL":"30","keys":["bA=="]})");
  EXPECT_EQ(post("/lease/leases", "{}"), R"(200 {"header":{"revision":"2"},"leases":[{"ID":"77"}]})");
  EXPECT_EQ(post("/lease/revoke", R"({"ID": 77})"), R"(200 {"header":{"revision":"3"}})");
  EXPECT_EQ(post("/kv/range", R"({"key": "bA=="})"), R"(200 {"header":{"revision":"3"}})");
  EXPECT_EQ(
      post("/lease/revoke", R"({"ID": 77})"),
      R"(404 {"error":"etcdserver: requested lease not found","code":5,"message":"etcdserver: requested lease not found"})");
  EXPECT_EQ(post("/lease/timetolive", R"({"ID": 77})"),
            R"(200 {"header":{"revision":"3"},"ID":"77","TTL":"-1"})");
}

TEST_F(Leases, GetAnIdAndAWholeSecondAtLeast) {
  const std::string answer = post("/lease/grant", "{}");
  EXPECT_TRUE(
      std::regex_match(answer, std::regex(R"re(200 \{"header":\{"revision":"1"\},"ID":"\d+","TTL":"1"\})re")))
      << answer;
  EXPECT_EQ(
      post("/lease/grant", R"({"TTL": 9000000001})"),
      R"(400 {"error":"etcdserver: too large lease TTL","code":11,"message":"etcdserver: too large lease TTL"})");
}

TEST_F(Leases, TheShortestAndOldestOneIsListedFirst) {
  for (const char* lease : {R"({"TTL":60,"ID":1})", R"({"TTL":30,"ID":3})", R"({"TTL":30,"ID":2})"})
    post("/lease/grant", lease);
  EXPECT_EQ(post("/lease/leases", "{}"),
            R"(200 {"header":{"revision":"1"},"leases":[{"ID":"3"},{"ID":"2"},{"ID":"1"}]})");
}

TEST_F(Leases, ConsulsSessionsAreNone) {
  Session session;
  session.id = session_id_of(1, 2);
  node.keys.run(command::Open{session}, [](const auto&) {});
  EXPECT_EQ(post("/lease/leases", "{}"), R"(200 {"header":{"revision":"2"}})");
}

// Patroni takes an answer without a TTL for the loss of its lease.
TEST_F(Leases, ARenewalTellsTheFullTimeOrNoneIfTheLeaseIsGone) {
  post("/lease/grant", R"({"TTL": 30, "ID": 77})");
  EXPECT_EQ(post("/lease/keepalive", R"({"ID": "77"})"),
            "200 {\"result\":{\"header\":{\"revision\":\"1\"},\"ID\":\"77\",\"TTL\":\"30\"}}\n");
  EXPECT_TRUE(answered->pieces->take().is_last);
  EXPECT_EQ(post("/lease/keepalive", R"({"ID": 5}{"ID": 77})"),
            "200 {\"result\":{\"header\":{\"revision\":\"1\"},\"ID\":\"5\"}}\n"
            "{\"result\":{\"header\":{\"revision\":\"1\"},\"ID\":\"77\",\"TTL\":\"30\"}}\n");
}

// It repeats the renewal after this one.
TEST_F(Leases, WithoutALeaderARenewalFails) {
  node.keys.error.emplace().code = ErrorCode::no_leader;
  EXPECT_EQ(post("/lease/keepalive", R"({"ID": 77})"),
            "503 {\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"etcdserver: no leader\"}}\n");
}

TEST_F(Leases, RenewalsAreAnsweredInTheOrderOfTheRequests) {
  post("/lease/grant", R"({"TTL": 30, "ID": 77})");
  FakeCall call(*service, "/etcdserverpb.Lease/LeaseKeepAlive");
  for (const std::int64_t id : {77, 5, 77}) {
    etcdserverpb::LeaseKeepAliveRequest request;
    request.set_id(id);
    call.ask(request);
  }
  const auto answers = call.take<etcdserverpb::LeaseKeepAliveResponse>();
  ASSERT_EQ(answers.size(), 3U);
  EXPECT_EQ(answers[0].ttl(), 30);
  EXPECT_EQ(answers[1].id(), 5);
  EXPECT_EQ(answers[1].ttl(), 0);
  EXPECT_FALSE(call.ended);
  call.handler->on_end();
  ASSERT_TRUE(call.ended);
  EXPECT_EQ(call.ended->code, grpc::Code::ok);
}

}  // namespace
}  // namespace bellwether::etcd::leases_test
