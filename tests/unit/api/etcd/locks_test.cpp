// The services Lock and Election. Keys and texts are those of etcd 3.4.
#include <election.pb.h>
#include <lock.pb.h>

#include "../../service/held_back_work.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::locks_test {
namespace {

class EtcdLocks : public EtcdTest {
 protected:
  using CallPtr = std::unique_ptr<FakeCall>;

  EtcdLocks() {
    for (const char* id : {"26", "2", "3"})
      post("/lease/grant", std::string(R"({"TTL":60,"ID":)") + id + "}");
  }
  CallPtr lock(std::int64_t lease) {
    v3lockpb::LockRequest request;
    request.set_name("l");
    request.set_lease(lease);
    auto call = std::make_unique<FakeCall>(*service, "/v3lockpb.Lock/Lock");
    call->ask(request);
    return call;
  }
  // Returns the key of the lock, the error, or "waits".
  static std::string state_of(const CallPtr& call) {
    if (!call->ended) return "waits";
    return call->sent.empty() ? call->ended->text : call->take<v3lockpb::LockResponse>().at(0).key();
  }
  void unlock(const std::string& key) {
    v3lockpb::UnlockRequest request;
    request.set_key(key);
    FakeCall(*service, "/v3lockpb.Lock/Unlock").ask(request);
  }
  void give_up(CallPtr& call) {
    call.reset();
    io.restart();
    io.poll();
  }
  bool has(const std::string& key) const { return node.keys.store.keys().present(key) != nullptr; }
};

TEST_F(EtcdLocks, PassOnInTheOrderOfTheCalls) {
  EXPECT_EQ(state_of(lock(26)), "l/1a");
  const auto second = lock(3);
  const auto third = lock(2);
  EXPECT_EQ(state_of(lock(26)), "l/1a") << "the holder keeps its place";
  EXPECT_EQ(state_of(second), "waits");
  unlock("l/1a");
  EXPECT_EQ(state_of(second), "l/3");
  EXPECT_EQ(state_of(third), "waits");
  post("/lease/revoke", R"({"ID":3})");
  EXPECT_EQ(state_of(third), "l/2");
}

TEST_F(EtcdLocks, ACallWithoutALeaseGetsOneForAMinute) {
  const std::string key = state_of(lock(0));
  const LeaseId lease = node.keys.store.keys().present(key)->lease;
  EXPECT_EQ(node.keys.store.sessions().find(session_of(lease))->ttl_ms, 60'000U);
  EXPECT_EQ(state_of(lock(77)), "etcdserver: requested lease not found");
}

TEST_F(EtcdLocks, ACallThatIsGivenUpLeavesTheLineAndLetsNobodyPassTheHolder) {
  auto holder = lock(26);
  auto second = lock(2);
  const auto third = lock(3);
  give_up(holder);
  give_up(second);
  EXPECT_TRUE(has("l/1a"));
  EXPECT_FALSE(has("l/2"));
  EXPECT_EQ(state_of(third), "waits");
  unlock("l/1a");
  EXPECT_EQ(state_of(third), "l/3");
}

TEST_F(EtcdLocks, ACallWhoseLeaseEndsNeverGetsTheLock) {
  lock(26);
  const auto second = lock(2);
  post("/lease/revoke", R"({"ID":2})");
  EXPECT_EQ(state_of(second), "mutex: session is expired");
}

// A client repeats its call at another member, and the first member notices only later that the client has gone.
TEST_F(EtcdLocks, ACallThatIsGivenUpTakesNoLockFromItsRepetition) {
  lock(26);
  auto first = lock(2);
  first.reset();
  const auto repeated = lock(2);
  unlock("l/1a");
  EXPECT_EQ(state_of(repeated), "l/2");
  give_up(first);
  EXPECT_TRUE(has("l/2"));
}

TEST_F(EtcdLocks, ARepetitionThatIsGivenUpLeavesTheLineOnlyWhileItWaits) {
  lock(26);
  const auto first = lock(2);
  auto repeated = lock(2);
  repeated.reset();
  unlock("l/1a");
  give_up(repeated);
  EXPECT_EQ(state_of(first), "l/2");
  EXPECT_TRUE(has("l/2"));
  lock(3);
  repeated = lock(3);
  give_up(repeated);
  EXPECT_FALSE(has("l/3"));
}

TEST_F(EtcdLocks, AHolderThatGoesWhileAWorkerLooksIsNotMissed) {
  lock(26);
  service::HeldBackWork work;
  work.small.records = 2;
  node.keys.work = &work;
  const auto second = lock(2);
  ASSERT_EQ(work.waiting(), 1U);
  unlock("l/1a");
  work.run_all();
  EXPECT_EQ(state_of(second), "l/2");
}

TEST_F(EtcdLocks, AnElectionAnswersAsInEtcd) {
  const std::string leader = R"("leader":{"name":"ZQ==","key":"ZS8y","rev":"2","lease":"2"})";
  EXPECT_THAT(post("/election/leader", R"({"name":"ZQ=="})"),
              testing::StartsWith(R"(500 {"error":"election: no leader","code":2)"));
  EXPECT_EQ(post("/election/campaign", R"({"name":"ZQ==","lease":2,"value":"YQ=="})"),
            R"(200 {"header":{"revision":"2"},)" + leader + "}");
  EXPECT_EQ(post("/election/proclaim", "{" + leader + R"(,"value":"Yg=="})"),
            R"(200 {"header":{"revision":"3"}})");
  EXPECT_EQ(
      post("/election/leader", R"({"name":"ZQ=="})"),
      R"(200 {"header":{"revision":"3"},"kv":{"key":"ZS8y","create_revision":"2","mod_revision":"3","version":"2","value":"Yg==","lease":"2"}})");
  EXPECT_EQ(post("/election/resign", "{" + leader + "}"), R"(200 {"header":{"revision":"4"}})");
  post("/election/campaign", R"({"name":"ZQ==","lease":2})");
  EXPECT_THAT(post("/election/proclaim", "{" + leader + "}"), testing::HasSubstr("election: not leader"));
  EXPECT_EQ(post("/election/resign", "{" + leader + "}"), R"(200 {"header":{"revision":"5"}})")
      << "that term is over";
  EXPECT_THAT(post("/election/resign", "{}"), testing::HasSubstr("field must be provided"));
}

TEST_F(EtcdLocks, AnObserverIsToldEachValueOfALeaderAndThenTheNextLeader) {
  FakeCall call(*service, "/v3electionpb.Election/Observe");
  v3electionpb::LeaderRequest request;
  request.set_name("e");
  call.ask(request);
  const auto told = [&call] {
    std::string values;
    for (const auto& response : call.take<v3electionpb::LeaderResponse>()) values += response.kv().value();
    return values;
  };
  EXPECT_EQ(told(), "");
  post("/election/campaign", R"({"name":"ZQ==","lease":2,"value":"YQ=="})");
  post("/election/campaign", R"({"name":"ZQ==","lease":3,"value":"eg=="})");
  const auto second = waiting;
  EXPECT_EQ(told(), "a");
  call.room = 0;
  for (const char* value : {"Yg==", "Yw=="})
    post("/election/proclaim", std::string(R"({"leader":{"key":"ZS8y","rev":2},"value":")") + value + "\"}");
  post("/lease/revoke", R"({"ID":2})");
  call.room = 1'000;
  call.handler->on_room();
  EXPECT_EQ(told(), "bcz");
}

}  // namespace
}  // namespace bellwether::etcd::locks_test
