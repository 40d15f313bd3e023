// What becomes of services and sessions when their member is silent, comes back or is removed.
#include "api/catalog/roll_call.hpp"
#include "fixture.hpp"

namespace bellwether::consul::absences_test {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Member 1 leads, member 3 gives it a majority, and member 2 is the one that things happen to.
class AbsencesTest : public FrontEndTest {
 protected:
  AbsencesTest() {
    node.change_status = [this](StatusAnswer& status) {
      status.role = MemberRole::leader;
      status.leader = LeaderInfo{NodeId{1}, {}};
      status.members.push_back(status.members.front());
      status.members[2].id = NodeId{3};
      status.members[2].reachable = has_majority;
      for (MemberStatus& member : status.members) member.vote = true;
      status.members[1].reachable = !silent_since;
      status.members[1].unreachable_ms =
          static_cast<std::uint64_t>(seconds(now - silent_since.value_or(now)).count()) * 1'000;
      if (is_removed) status.members.erase(status.members.begin() + 1);
    };
  }

  // Returns the body of the answer of member 2.
  std::string at_member_2(const std::string& target, const std::string& body) {
    node.self = NodeId{2};
    EXPECT_EQ(put(target, body).status, 200) << answered->body;
    node.self = NodeId{1};
    return answered->body;
  }
  void add_service(const std::string& fields) {
    at_member_2("/v1/agent/service/register", R"({"Name":"web",)" + fields + "}");
  }
  void let_pass(seconds time) {
    for (const auto end = now + time; now < end; now += seconds(1))
      roll_call->tick(catalog::RollCall::Clock::time_point(now));
  }
  std::vector<std::string> listed(const std::string& target, const std::string& pointer) {
    std::vector<std::string> texts;
    for (const auto& item : nlohmann::json::parse(get(target).body))
      texts.push_back(item.at(nlohmann::json::json_pointer(pointer)));
    std::ranges::sort(texts);
    return texts;
  }
  std::vector<std::string> passing() { return listed("/v1/health/service/web?passing", "/Service/ID"); }
  std::vector<std::string> sessions() { return listed("/v1/session/list", "/Name"); }
  void open_sessions() {
    at_member_2("/v1/session/create", R"({"Name":"plain"})");
    at_member_2("/v1/session/create", R"({"Name":"ttl","TTL":"1h"})");
    at_member_2("/v1/session/create", R"({"Name":"unchecked","Checks":[]})");
    put("/v1/session/create", R"({"Name":"elsewhere"})");
  }

  const std::string check = R"("Check":{"TTL":"1h","Status":"passing"})";
  const std::shared_ptr<catalog::RollCall> roll_call = std::make_shared<catalog::RollCall>(node);
  seconds now{1};
  std::optional<seconds> silent_since;
  bool is_removed = false;
  bool has_majority = true;
};

TEST_F(AbsencesTest, AServiceWithoutACheckFailsWithItsMemberAndWakesThoseWhoWait) {
  add_service(R"("ID":"plain")");
  add_service(R"("ID":"checked",)" + check);
  silent_since = now;
  let_pass(seconds(9));
  EXPECT_THAT(passing(), ElementsAre("checked", "plain"));
  get("/v1/health/service/web?passing&index=" + header(*answered, "X-Consul-Index"));
  let_pass(seconds(2));
  EXPECT_EQ(nlohmann::json::parse(answered->body).size(), 1U);
  EXPECT_THAT(passing(), ElementsAre("checked"));
  EXPECT_THAT(listed("/v1/health/service/web", "/Checks/0/Status"), ElementsAre("critical", "passing"));
  EXPECT_THAT(listed("/v1/health/state/critical", "/CheckID"), ElementsAre("serfHealth"));
  EXPECT_THAT(get("/v1/services").body, HasSubstr("its member is silent"));

  get("/v1/health/service/web?passing&index=" + header(get("/v1/health/service/web"), "X-Consul-Index"));
  silent_since.reset();
  let_pass(seconds(1));
  EXPECT_EQ(nlohmann::json::parse(answered->body).size(), 2U);
}

TEST_F(AbsencesTest, AFailedCheckOfAMemberTakesOutItsServices) {
  add_service(check);
  put("/v1/agent/service/register", R"({"Name":"web","ID":"other"})");
  at_member_2("/v1/agent/check/register", R"({"Name":"disk","TTL":"60s","Status":"passing"})");
  EXPECT_THAT(passing(), ElementsAre("other", "web"));
  get("/v1/health/service/web?index=" + header(*answered, "X-Consul-Index"));
  const auto waits = answered;
  const auto call = waiting;
  put("/v1/agent/check/fail/disk", "");
  EXPECT_THAT(waits->body, HasSubstr(R"("CheckID":"disk","Name":"disk","Status":"critical")"));
  EXPECT_THAT(passing(), ElementsAre("other"));
  node.self = NodeId{2};
  EXPECT_EQ(get("/v1/agent/health/service/name/web").status, 503);
}

TEST_F(AbsencesTest, OnlyASessionWithoutATtlThatNamesSerfHealthEndsAndOnlyAfterFiveMinutes) {
  open_sessions();
  const Revision revision = node.keys.store.revision();
  silent_since = now;
  let_pass(minutes(5));
  EXPECT_EQ(node.keys.store.revision(), revision);
  let_pass(seconds(1));
  EXPECT_THAT(sessions(), ElementsAre("elsewhere", "ttl", "unchecked"));
}

TEST_F(AbsencesTest, SilenceDoesNotCountWhileTheLeaderIsCutOffItself) {
  open_sessions();
  silent_since = now;
  let_pass(minutes(4));
  has_majority = false;
  let_pass(minutes(10));
  has_majority = true;
  let_pass(minutes(4));
  EXPECT_EQ(sessions().size(), 4U);
}

TEST_F(AbsencesTest, ARemovedMemberTakesAlongWhatCannotDoWithoutIt) {
  open_sessions();
  for (int i = 0; i < 50; ++i) add_service(R"("ID":")" + std::to_string(i) + "\"");
  add_service(R"("ID":"nowhere",)" + check);
  add_service(R"("ID":"works","Address":"10.0.0.2",)" + check);
  at_member_2("/v1/agent/check/register", R"({"Name":"disk","TTL":"60s"})");
  let_pass(seconds(1));
  is_removed = true;
  let_pass(seconds(2));
  EXPECT_THAT(sessions(), ElementsAre("elsewhere", "ttl", "unchecked"));
  EXPECT_THAT(listed("/v1/catalog/service/web", "/ServiceID"), ElementsAre("works"));
  EXPECT_THAT(passing(), ElementsAre("works"));
  put("/v1/agent/check/fail/service:works", "");
  let_pass(seconds(11));
  EXPECT_THAT(listed("/v1/catalog/service/web", "/ServiceID"), IsEmpty());
}

TEST_F(AbsencesTest, ARestoredClusterKeepsWhatTheMembersOfItsBackupHad) {
  open_sessions();
  add_service(R"("Address":"10.0.0.2","Port":80)");
  is_removed = true;
  let_pass(minutes(6));
  EXPECT_EQ(sessions().size(), 4U);
  EXPECT_THAT(listed("/v1/catalog/service/web", "/ServiceID"), ElementsAre("web"));
}

// Such an instance once passed with an empty address, and its program had no reason to register again.
TEST_F(AbsencesTest, ARestoredClusterDeregistersTheInstancesThatHadTheAddressOfTheirMember) {
  add_service(check);
  put("/v1/agent/service/register", R"({"Name":"web","ID":"here"})");
  put("/v1/catalog/register",
      R"({"Node":"rds","Address":"192.0.2.7","Service":{"Service":"web","ID":"external"}})");
  is_removed = true;
  let_pass(seconds(2));
  EXPECT_THAT(listed("/v1/catalog/service/web", "/ServiceID"), ElementsAre("external", "here"));
  EXPECT_EQ(put("/v1/agent/check/pass/service:web", "").status, 404);
}

// 172.17.0.2 is the first container of every Docker host.
TEST_F(AbsencesTest, AServiceMovesOnlyFromASilentMember) {
  const auto members_after = [this](const std::string& port) {
    put("/v1/agent/service/register", R"({"Name":"web","Address":"172.17.0.2","Port":)" + port + "}");
    return listed("/v1/catalog/service/web", "/Node");
  };
  add_service(R"("Address":"172.17.0.2","Port":80)");
  EXPECT_THAT(members_after("80"), ElementsAre("node-1", "node-2"));
  silent_since = now - seconds(10);
  EXPECT_THAT(members_after("81"), ElementsAre("node-1", "node-2")) << "another program stays";
  EXPECT_THAT(members_after("80"), ElementsAre("node-1")) << "the same program is listed once";
}

}  // namespace
}  // namespace bellwether::consul::absences_test
