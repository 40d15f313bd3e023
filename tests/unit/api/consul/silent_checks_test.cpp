// An election does not restart the TTL of a silent check (docs/internals/services.md, SV10).
#include "api/catalog/silent_checks.hpp"

#include <map>

#include "fixture.hpp"

namespace bellwether::consul::silent_checks_test {
namespace {

// The fixture expires sessions as a leader does (SE3, SE6).
class SilentChecksTest : public FrontEndTest {
 protected:
  SilentChecksTest() {
    node.change_status = [](StatusAnswer& status) { status.role = MemberRole::leader; };
    node.keys.on_renewal = [this](const SessionId& id) { renewed_ms[id] = now_ms; };
    node.keys.time_left = [this](const Session& session) {
      return std::min(left_ms(session), session.ttl_ms);
    };
    elect();
  }

  std::uint64_t left_ms(const Session& session) {
    const std::uint64_t end_ms =
        renewed_ms.try_emplace(session.id, now_ms).first->second + session.ttl_ms * 5 / 4;
    return end_ms - std::min(end_ms, now_ms);
  }
  void elect() {
    renewed_ms.clear();
    checks = std::make_shared<catalog::SilentChecks>(node);
  }
  void step() {
    checks->tick(catalog::SilentChecks::Clock::time_point(std::chrono::milliseconds(now_ms)));
    const state::Store store = node.keys.store;
    store.sessions().visit_sessions([&](const Session& session) {
      if (left_ms(session) == 0) node.keys.run(command::End{session.id}, [](const auto&) {});
    });
    now_ms += 200;
  }
  void pass(std::uint64_t seconds) {
    for (const std::uint64_t end_ms = now_ms + 1'000 * seconds; now_ms < end_ms;) step();
  }
  void add(std::uint64_t ttl_s) {
    put("/v1/agent/service/register",
        R"({"Name":"job","Check":{"Status":"passing","TTL":")" + std::to_string(ttl_s) + R"(s"}})");
  }
  void report() { EXPECT_EQ(put("/v1/agent/check/pass/service:job", "").status, 200); }
  catalog::CheckState stored() {
    return catalog::find(node.keys.store, {"job", node.self, "job"}).value().states.at(0);
  }
  std::uint64_t seconds_until_critical() {
    const std::uint64_t began_ms = now_ms;
    while (stored().finding.health == catalog::Health::passing) step();
    return (now_ms - began_ms) / 1'000;
  }

  std::uint64_t now_ms = 0;
  std::map<SessionId, std::uint64_t> renewed_ms;
  std::shared_ptr<catalog::SilentChecks> checks;
};

TEST_F(SilentChecksTest, ACheckFailsInTimeWithoutAnElection) {
  for (const std::uint64_t ttl_s : {10U, 31U, 40U, 60U, 600U}) {
    add(ttl_s);
    EXPECT_THAT(seconds_until_critical() - ttl_s * 5 / 4, testing::Le(4U)) << ttl_s;
    pass(5);
    EXPECT_EQ(node.keys.store.sessions().size(), 0U);
  }
}

// A nightly job's failure once stayed hidden for another day after each election.
TEST_F(SilentChecksTest, AnElectionAddsLittleToTheTimeOfASilentCheck) {
  for (std::uint64_t silence_s = 520; silence_s < 1'250; silence_s += 90) {
    add(1'000);
    pass(silence_s);
    elect();
    EXPECT_THAT(silence_s + seconds_until_critical() - 1'250, testing::Le(170U)) << silence_s;
  }
}

TEST_F(SilentChecksTest, ANewLeaderLeavesTimeToRetryAReport) {
  add(40);
  pass(49);
  elect();
  EXPECT_THAT(seconds_until_critical(), testing::AllOf(testing::Ge(25U), testing::Le(30U)));
}

TEST_F(SilentChecksTest, ACheckThatReportsWithinHalfOfItsTtlWritesNothing) {
  add(60);
  const Revision revision = node.keys.store.revision();
  for (int round = 0; round < 10; ++round) {
    pass(29);
    report();
  }
  EXPECT_EQ(node.keys.store.revision(), revision);
}

TEST_F(SilentChecksTest, AReportRestoresTheWholeTtl) {
  add(100);
  pass(90);
  report();
  elect();
  EXPECT_GE(seconds_until_critical(), 125U);
}

TEST_F(SilentChecksTest, AReportThatRenewsTheReplacedSessionStillCounts) {
  add(100);
  const SessionId first = stored().session;
  while (stored().session == first) step();
  renewed_ms[first] = now_ms;
  EXPECT_GE(seconds_until_critical(), 125U);
}

TEST_F(SilentChecksTest, AReportThatAFullStoreRefusesKeepsTheCheckPassing) {
  add(40);
  pass(24);
  node.keys.is_full = true;
  for (int round = 0; round < 5; ++round) {
    EXPECT_EQ(put("/v1/agent/check/pass/service:job", "").status, 507);
    pass(27);
    ASSERT_EQ(stored().finding.health, catalog::Health::passing);
  }
}

TEST_F(SilentChecksTest, AHandoverKeepsTheLatestOutput) {
  add(100);
  put("/v1/agent/check/pass/service:job?note=finished", "");
  pass(90);
  EXPECT_THAT(get("/v1/agent/checks").body, testing::HasSubstr("finished"));
}

TEST_F(SilentChecksTest, SessionsOfClientsAreLeftAlone) {
  const std::string id = nlohmann::json::parse(put("/v1/session/create", R"({"TTL":"100s"})").body).at("ID");
  put("/v1/kv/lock?acquire=" + id, "");
  const Revision revision = node.keys.store.revision();
  pass(190);
  EXPECT_EQ(node.keys.store.revision(), revision);
}

}  // namespace
}  // namespace bellwether::consul::silent_checks_test
