// A program whose requests reach changing members, as behind a load balancer (docs/internals/services.md, SV9).
#include <random>
#include <set>

#include "api/catalog/roll_call.hpp"
#include "fixture.hpp"

namespace bellwether::consul::balancer_test {
namespace {

class BalancerTest : public FrontEndTest {
 protected:
  BalancerTest() { client = "10.0.0.9"; }

  int put_at(std::uint64_t member, const std::string& path, const std::string& body = {}) {
    node.self = NodeId{member};
    return put("/v1/agent/" + path, body).status;
  }
  void register_at(std::uint64_t member, const std::string& fields) {
    EXPECT_EQ(put_at(member, "service/register", R"({"Name":"web",)" + fields + "}"), 200) << answered->body;
  }
  std::size_t instances() { return nlohmann::json::parse(get("/v1/catalog/service/web").body).size(); }

  const std::string plain = R"("ID":"web-1","Address":"10.0.0.50","Port":80)";
  const std::string checked = plain + R"(,"Check":{"TTL":"30s"})";
};

TEST_F(BalancerTest, AProgramThatRestartsIsListedOnceAndServedByEveryMember) {
  register_at(1, checked);
  register_at(2, checked);
  EXPECT_EQ(instances(), 1U);
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
  EXPECT_EQ(put_at(1, "service/maintenance/web-1?enable=true"), 200);
  put_at(1, "service/maintenance/web-1?enable=false");
  EXPECT_THAT(get("/v1/health/service/web?passing").body, testing::HasSubstr("web-1"));
  put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 0U);
}

TEST_F(BalancerTest, AMemberAtWhichTheProgramHasDeregisteredServesItsNextInstance) {
  register_at(1, checked);
  put_at(1, "service/deregister/web-1");
  register_at(2, checked);
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
  client = "10.0.0.8";
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 404);
}

TEST_F(BalancerTest, AnInstanceWithoutACheckMovesToo) {
  register_at(1, plain);
  register_at(2, plain);
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, AnInstanceOfAnOlderReleaseIsRecognisedByItsCheck) {
  register_at(1, checked);
  const std::string key = catalog::key_of({"web", NodeId{1}, "web-1"});
  const std::string value = node.keys.store.keys().present(key)->value;
  node.keys.run(command::Transaction{{command::Put{key, value}}}, [](const auto&) {});
  register_at(2, checked);
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, InstancesThatMayBelongToDifferentHostsStayApart) {
  std::size_t expected = 0;
  const auto expect_two = [&](const std::string& fields, const std::string& first,
                              const std::string& second) {
    client = first;
    register_at(1, fields);
    client = second;
    register_at(2, fields);
    expected += 2;
    EXPECT_EQ(instances(), expected) << fields;
  };
  expect_two(R"("Address":"172.17.0.2")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"no-address")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"loopback","Address":"localhost")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"local-client","Address":"172.17.0.2")", "127.0.0.1", "127.0.0.1");
  expect_two(R"("ID":"two-clients","Address":"172.17.0.2")", "10.0.0.8", "10.0.0.9");
  expect_two(R"("ID":"docker","Address":"172.17.0.2")", "172.17.0.2", "172.17.0.2");
  expect_two(R"("ID":"podman","Address":"10.88.0.2")", "10.88.0.2", "10.88.0.2");
  for (const std::size_t learner : {0U, 1U}) {
    node.change_status = [learner](StatusAnswer& status) { status.members[learner].learner = true; };
    expect_two(R"("Address":"172.17.0.2","Check":{"TTL":"9s"},"ID":")" + std::to_string(learner) + "\"",
               "10.0.0.9", "10.0.0.9");
  }
}

TEST_F(BalancerTest, ARetriedDeregistrationLeavesAnotherInstanceOfTheSameClientAlone) {
  register_at(1, plain);
  register_at(2, R"("ID":"web-1","Address":"10.0.0.51","Port":80)");
  for (int attempt = 0; attempt < 2; ++attempt) put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, ARepeatedDeregistrationLeavesALaterInstanceAtAnotherAddressAlone) {
  register_at(1, plain);
  put_at(1, "service/deregister/web-1");
  register_at(2, R"("ID":"web-1","Address":"10.0.0.51","Port":80)");
  put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, AMovedInstanceIsFoundBesideThatOfAnotherClient) {
  register_at(1, checked);
  register_at(2, checked);
  client = "10.0.0.8";
  register_at(3, checked);
  client = "10.0.0.9";
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
}

// Member 1 leads, and is the only voter. Things happen to the members 2 to 5.
class RedundantRegistrationTest : public BalancerTest {
 protected:
  RedundantRegistrationTest() {
    node.change_status = [this](StatusAnswer& status) {
      status.role = MemberRole::leader;
      status.leader = LeaderInfo{NodeId{1}, {}};
      status.members.resize(1);
      status.members[0].vote = status.members[0].reachable = true;
      for (const std::uint64_t id : members) {
        MemberStatus member = status.members.front();
        member.id = NodeId{id};
        member.vote = false;
        member.reachable = !silent.contains(id);
        member.unreachable_ms = member.reachable ? 0 : 60'000;
        status.members.push_back(member);
      }
    };
    let_leader_act();
  }

  void let_leader_act() {
    node.self = NodeId{1};
    for (int i = 0; i < 3; ++i) roll_call->tick(now += std::chrono::seconds(11));
  }
  std::size_t offered() { return nlohmann::json::parse(get("/v1/health/service/web?passing").body).size(); }
  // Clients such as Prometheus judge an instance by the checks in its entry.
  bool looks_healthy() { return get("/v1/health/service/web").body.find("critical") == std::string::npos; }

  std::set<std::uint64_t> members{2, 3, 4, 5};
  std::set<std::uint64_t> silent;
  std::shared_ptr<catalog::RollCall> roll_call = std::make_shared<catalog::RollCall>(node);
  catalog::RollCall::Clock::time_point now;
};

// A program that had registered at all members once failed with the last of them.
TEST_F(RedundantRegistrationTest, OneInstanceIsOfferedAsLongAsAnyMemberThatHasReceivedItIsHealthy) {
  for (unsigned seed = 0; seed < 30; ++seed) {
    std::mt19937 random(seed);
    std::set<std::uint64_t> received;
    std::set<std::uint64_t> maintained;
    const auto is_healthy = [&](std::uint64_t id) {
      return !silent.contains(id) && !maintained.contains(id);
    };
    for (int step = 0; step < 40; ++step) {
      const std::uint64_t id = 2 + random() % 4;
      const auto action = random() % 12;
      if (!members.contains(id)) continue;
      if (action == 0) {
        members.erase(id);
        received.erase(id);
      } else if (action < 4 || silent.contains(id)) {
        if (silent.erase(id) == 0) silent.insert(id);
      } else if (action < 7) {
        if (maintained.erase(id) == 0) maintained.insert(id);
        put_at(id, maintained.contains(id) ? "maintenance?enable=true" : "maintenance?enable=false");
      } else {
        register_at(id, plain);
        received.insert(id);
      }
      let_leader_act();
      ASSERT_EQ(instances(), received.empty() ? 0U : 1U) << "seed " << seed << ", step " << step;
      ASSERT_EQ(offered(), std::ranges::any_of(received, is_healthy) ? 1U : 0U)
          << "seed " << seed << ", step " << step;
      ASSERT_EQ(looks_healthy(), offered() == instances()) << "seed " << seed << ", step " << step;
    }
    members.clear();
    let_leader_act();
    members = {2, 3, 4, 5};
    silent.clear();
  }
}

TEST_F(RedundantRegistrationTest, TheFailureOfTheLastHealthyMemberWakesABlockingQuery) {
  register_at(2, plain);
  register_at(3, plain);
  silent = {3};
  let_leader_act();
  get("/v1/health/service/web?passing&index=" + header(get("/v1/health/service/web"), "X-Consul-Index"));
  ASSERT_EQ(answered->status, 0);
  silent = {2, 3};
  let_leader_act();
  EXPECT_EQ(answered->body, "[]");
}

TEST_F(RedundantRegistrationTest, ACheckedInstanceOutlivesMaintenanceAndMayFailAfterItsMembersRemoval) {
  register_at(2, checked);
  register_at(3, checked);
  put_at(3, "check/pass/service:web-1");
  put_at(3, "maintenance?enable=true");
  EXPECT_EQ(offered(), 1U);
  put_at(3, "check/fail/service:web-1");
  members.erase(3);
  let_leader_act();
  EXPECT_EQ(put_at(2, "check/pass/service:web-1"), 200);
  EXPECT_EQ(offered(), 1U);
}

TEST_F(RedundantRegistrationTest, AMemberThatGetsAnotherInstanceWithTheIdNoLongerCounts) {
  register_at(2, plain);
  register_at(3, plain);
  register_at(2, R"("ID":"web-1","Address":"10.0.0.50","Port":81)");
  silent = {3};
  let_leader_act();
  EXPECT_EQ(offered(), 1U);
  EXPECT_THAT(answered->body, testing::HasSubstr(R"("Port":81)"));
}

}  // namespace
}  // namespace bellwether::consul::balancer_test
