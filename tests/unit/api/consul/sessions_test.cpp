// Consul's sessions and locks, as its clients rely on them.
#include "fixture.hpp"
#include "protocol/lock_barrier.hpp"

namespace bellwether::consul {
namespace {

using testing::HasSubstr;

class SessionCallsTest : public FrontEndTest {
 protected:
  std::string create(std::string_view body) {
    const std::string answer = put("/v1/session/create", body).body;
    const std::string_view head = R"({"ID":")";
    EXPECT_EQ(answer.substr(0, head.size()), head) << answer;
    return answer.substr(head.size(), 36);
  }
};

TEST_F(SessionCallsTest, ASessionIsToldAsItWasOpened) {
  const std::string id = create(R"({"Name":"x","TTL":"90s"})");
  const std::string session = R"([{"ID":")" + id +
                              R"(","Name":"x","Node":"node-1","LockDelay":15000000000,"Behavior":"release",)"
                              R"("TTL":"90s","Checks":["serfHealth"],"NodeChecks":["serfHealth"],)"
                              R"("ServiceChecks":null,"CreateIndex":2,"ModifyIndex":2}])";
  EXPECT_EQ(put("/v1/session/renew/" + id, "").body, session) << "Go parses the TTL of each renewal";
  for (const char* call : {"/v1/session/list", "/v1/session/node/node-1"}) EXPECT_EQ(get(call).body, session);
  EXPECT_EQ(get("/v1/session/info/" + id).body, session);
  EXPECT_EQ(get("/v1/session/node/node-2").body, "[]");
}

TEST_F(SessionCallsTest, ListsLeaveOutTheBarrierOfALock) {
  put("/v1/kv/app/limit", "1");
  const std::string barrier = "/v1/kv/app/leader/";
  put(barrier + "?acquire=" + create("") + "&flags=" + std::to_string(lock_barrier_flags), "");
  EXPECT_EQ(get(barrier).status, 200);
  EXPECT_EQ(get(barrier + "?recurse").status, 404);
  EXPECT_EQ(get("/v1/kv/app/?keys&separator=/").body, R"(["app/limit"])");
  for (const char* list : {"/v1/kv/app/?recurse", "/v1/kv/app/?lines", "/v1/locks"})
    EXPECT_THAT(get(list).body, testing::Not(HasSubstr("leader"))) << list;
  put(barrier, "mine");
  EXPECT_EQ(get("/v1/kv/app/?keys").body, R"(["app/leader/","app/limit"])");
}

TEST_F(SessionCallsTest, ClientsWriteTheFieldsInManyWays) {
  create("");
  EXPECT_THAT(get("/v1/session/list").body, HasSubstr(R"("TTL":"")"));
  const std::string id =
      create(R"({"ttl":"10s","lockdelay":5,"behavior":"delete","checks":[],"Node":"node-2"})");
  EXPECT_THAT(
      get("/v1/session/info/" + id).body,
      HasSubstr(R"("Node":"node-2","LockDelay":5000000000,"Behavior":"delete","TTL":"10s","Checks":[])"));
  EXPECT_THAT(get("/v1/session/info/" + create(R"({"LockDelay":"1s"})")).body,
              HasSubstr(R"("LockDelay":1000000000)"));
  EXPECT_THAT(get("/v1/session/info/" + create(R"({"LockDelay":2000000000})")).body,
              HasSubstr(R"("LockDelay":2000000000)"));
}

TEST_F(SessionCallsTest, ATtlOfZeroIsNoneAndALongLockDelayIsAMinute) {
  for (const char* body : {R"({"TTL":"0s","LockDelay":"2m"})", R"({"LockDelay":18446744073709551615})"}) {
    const Session* session = node.keys.store.sessions().find(*session_id_in(create(body)));
    EXPECT_EQ(session->ttl_ms, 0U);
    EXPECT_EQ(session->lock_delay_ms, 60'000U);
  }
  EXPECT_EQ(put("/v1/session/create", R"({"TTL":"1ns"})").status, 500);
}

TEST_F(SessionCallsTest, WhatIsNoSessionHoldsNoKey) {
  put("/v1/kv/k", "free");
  EXPECT_EQ(put("/v1/kv/k?release=foo", "").body, "false");
  EXPECT_EQ(put("/v1/kv/k?acquire=foo", "").status, 500);
  EXPECT_EQ(put("/v1/txn", R"([{"KV":{"Verb":"check-session","Key":"k","Session":"foo"}}])").status, 409);
}

TEST_F(SessionCallsTest, WhatCannotBeIsRefused) {
  const auto too_short = put("/v1/session/create", R"({"TTL":"5s"})");
  EXPECT_EQ(too_short.status, 500) << "Patroni reads the text behind this status alone";
  EXPECT_EQ(too_short.body, "Invalid Session TTL '5s', must be between [10s=24h0m0s]\n");
  EXPECT_EQ(put("/v1/session/create", R"({"TTL":"10"})").status, 500);
  for (const char* body :
       {"[]", R"({"LockDelay":"long"})", R"({"Behavior":"keep"})", R"({"TTL":30})", R"({"Name":1})",
        R"({"Node":1})", R"({"Behavior":5})", R"({"NodeChecks":"serfHealth"})"})
    EXPECT_EQ(put("/v1/session/create", body).status, 400) << body;
  EXPECT_EQ(put("/v1/session/create", R"({"Node":"elsewhere"})").status, 500);
  EXPECT_EQ(get("/v1/session/create").allowed, "PUT");
}

// Patroni asks for 15 s and takes its lock for safe for 30. With less it would go on as the primary beside the next one.
TEST_F(SessionCallsTest, ASessionLivesForTwiceItsTtlAsInConsul) {
  const std::string id = create(R"({"ttl":"15.0s"})");
  EXPECT_THAT(get("/v1/session/info/" + id).body, HasSubstr(R"("TTL":"15.0s")"));
  const Session* session = node.keys.store.sessions().find(*session_id_in(id));
  ASSERT_NE(session, nullptr);
  EXPECT_EQ(session->ttl_ms + session->ttl_ms / 4, 30'000) << "the leader adds a quarter (SE6)";
}

TEST_F(SessionCallsTest, ARenewalAsksTheLeaderAgainOnlyForASessionThatThisMemberLacks) {
  const state::Store without = node.keys.store;
  const std::string renew = "/v1/session/renew/" + create(R"({"TTL":"10s"})");
  const std::string session = put(renew, "").body;
  EXPECT_THAT(session, HasSubstr(R"("TTL":"10s")"));
  EXPECT_FALSE(node.keys.asked_for_client);
  node.keys.own_copy = without;
  EXPECT_EQ(put(renew, "").body, session);
}

TEST_F(SessionCallsTest, ASessionThatIsGoneIsNotFoundAndCanBeDestroyedAgain) {
  const std::string id = create(R"({"TTL":"10s"})");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(put("/v1/session/destroy/" + id, "").body, "true");
  const auto gone = put("/v1/session/renew/" + id, "");
  EXPECT_EQ(gone.status, 404);
  EXPECT_EQ(gone.body, "Session id '" + id + "' not found\n");
  EXPECT_EQ(get("/v1/session/info/" + id).body, "[]");
}

TEST_F(SessionCallsTest, AKeyIsLockedForOneSession) {
  const std::string one = create(R"({"TTL":"10s"})");
  const std::string two = create(R"({"TTL":"10s"})");
  EXPECT_EQ(put("/v1/kv/leader?acquire=" + one, "me").body, "true");
  EXPECT_EQ(put("/v1/kv/leader?acquire=" + two, "you").body, "false");
  EXPECT_THAT(get("/v1/kv/leader").body,
              HasSubstr(R"({"LockIndex":1,"Key":"leader","Flags":0,"Value":"bWU=","Session":")" + one));
  EXPECT_EQ(put("/v1/kv/leader?release=" + two, "").body, "false");
  EXPECT_EQ(put("/v1/kv/leader?release=" + one, "").body, "true");
  const std::string stranger = "8f1c6c52-4d3a-4e17-9a0b-1c2d3e4f5061";
  const auto invalid = put("/v1/kv/leader?acquire=" + stranger, "");
  EXPECT_EQ(invalid.status, 500);
  EXPECT_EQ(invalid.body, "invalid session \"" + stranger + "\"\n");
  EXPECT_EQ(put("/v1/kv/leader?acquire=" + one + "&cas=1", "").status, 400);
}

TEST_F(SessionCallsTest, AKeyIsFreeAtOnceIfItsLockDelayIsShorterThanAHeartbeat) {
  const std::string next = create("");
  for (const auto& [delay, is_free] : {std::pair{"0.001s", "true"}, std::pair{"1s", "false"}}) {
    const std::string last = create(R"({"behavior":"delete","lockdelay":")" + std::string(delay) + R"("})");
    EXPECT_EQ(put("/v1/kv/leader?acquire=" + last, "last").body, "true");
    put("/v1/session/destroy/" + last, "");
    EXPECT_EQ(put("/v1/kv/leader?acquire=" + next, "next").body, is_free) << delay;
    put("/v1/kv/leader?release=" + next, "");
  }
}

TEST_F(SessionCallsTest, TransactionsLockInConsulsWords) {
  const std::string one = create("");
  const std::string two = create("");
  const auto operation = [](const std::string& verb, const std::string& session) {
    return R"([{"KV":{"Verb":")" + verb + R"(","Key":"k","Session":")" + session + R"("}}])";
  };
  EXPECT_EQ(put("/v1/txn", operation("lock", one)).status, 200);
  EXPECT_EQ(put("/v1/txn", operation("check-session", one)).status, 200);
  const std::pair<std::string, std::string> refused[] = {
      {operation("lock", ""), "missing session"},
      {operation("lock", two), R"(failed to lock key \"k\", lock is already held)"},
      {operation("unlock", two),
       R"(failed to unlock key \"k\", lock isn't held, or is held by another session)"},
      {operation("check-session", two), R"(current session \")" + one + R"(\" != \")" + two}};
  for (const auto& [body, why] : refused) EXPECT_THAT(put("/v1/txn", body).body, HasSubstr(why));
  EXPECT_EQ(put("/v1/txn", operation("unlock", one)).status, 200);
}

TEST_F(SessionCallsTest, AQueryForSessionsWaitsForThemAlone) {
  create("");
  get("/v1/session/list?index=2");
  const auto response = answered;
  const auto query = std::exchange(waiting, nullptr);
  put("/v1/kv/a", "1");
  EXPECT_EQ(response->status, 0);
  create("");
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(header(*response, "X-Consul-Index"), "4");
}

TEST_F(SessionCallsTest, GoReadsTheAgentAsAMapOfMaps) {
  const std::string member =
      R"({"Name":"node-1","Addr":"127.0.0.1","Port":8001,"Tags":{"role":"consul","dc":"dc1",)"
      R"("segment":"","build":"1.15.0:bellwether","vsn":"2"},"Status":1,)"
      R"("ProtocolMin":1,"ProtocolMax":5,"ProtocolCur":2,"DelegateMin":2,"DelegateMax":5,"DelegateCur":4})";
  EXPECT_EQ(
      get("/v1/agent/self").body,
      R"({"Config":{"Datacenter":"dc1","PrimaryDatacenter":"dc1","NodeName":"node-1","NodeID":"00000001-0123-4567-89ab-cdef01234567",)"
      R"("Revision":"bellwether","Server":true,"SessionTTLMin":10000000000,"Version":"1.15.0"},"Member":)" +
          member +
          R"(,"Stats":{"consul":{"server":"true","known_datacenters":"1","leader":"false","leader_addr":""}},)"
          R"("DebugConfig":{"ConnectEnabled":false,"GRPCPort":-1,"GRPCTLSPort":-1,"DNSPort":-1,"DNSAddrs":[]},"Meta":{}})");
  EXPECT_THAT(get("/v1/agent/members").body, testing::StartsWith("[" + member + ","));
}

}  // namespace
}  // namespace bellwether::consul
