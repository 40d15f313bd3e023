#include "ctl/cluster/diagnosis.hpp"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace bellwether::ctl::diagnosis_test {
namespace {

using nlohmann::json;

class Diagnose : public testing::Test {
 protected:
  // Member 3 leads.
  Diagnose() {
    StatusAnswer status;
    status.leader = LeaderInfo{NodeId{3}, "n3"};
    for (const unsigned id : {1U, 2U, 3U}) {
      status.members.emplace_back().id = NodeId{id};
      status.members.back().address = "n" + std::to_string(id);
    }
    for (const MemberStatus& member : status.members) {
      status.id = member.id;
      all.push_back({member.address, true, status, std::string(R"({"problems":[],"silences":[]})")});
    }
    all[2].status->role = MemberRole::leader;
  }
  void lists(std::size_t id, const char* kind, const char* subject, const char* severity = "warning",
             const char* field = "problems") {
    json list = json::parse(*all[id - 1].list);
    list[field].push_back(
        {{"kind", kind}, {"subject", subject}, {"severity", severity}, {"summary", std::to_string(id)}});
    all[id - 1].list = list.dump();
  }
  std::string shown(const char* field = "kind", const std::string& scope = "") const {
    const json list = json::parse(diagnose(all, scope).value().json);
    std::string text;
    for (const json& problem : list.at("problems"))
      text.append(text.empty() ? "" : " ").append(problem.value(field, ""));
    return text;
  }

  std::vector<Examination> all;
};

TEST_F(Diagnose, FindsAnotherCluster) {
  EXPECT_EQ(shown(), "");
  all.push_back(all[0]);
  all.back().status->cluster = "other";
  lists(4, "disk-full", "1");
  EXPECT_EQ(shown(), "split-cluster");
}

TEST_F(Diagnose, ReportsAMemberThatCannotBeAskedOnce) {
  all[0] = {"n1", false};
  all.push_back({"name-of-n1", true});
  EXPECT_EQ(shown(), "member-unchecked");
  lists(3, "member-down", "1");
  EXPECT_EQ(shown(), "member-down");
}

TEST_F(Diagnose, ReportsAnAddressOfNoMemberUnlessItIsSilenced) {
  all.push_back({"n4", true});
  EXPECT_EQ(shown("subject"), "n4");
  lists(1, "member-unchecked", "n4", "", "silences");
  EXPECT_EQ(shown(), "");
}

TEST_F(Diagnose, ShowsTheBackupOnceInTheLeadersWords) {
  for (const std::size_t id : {1U, 2U, 3U}) lists(id, "backup-failing", "cluster");
  EXPECT_EQ(shown("summary"), "3");
}

TEST_F(Diagnose, SortsTheProblemsOfAllMembers) {
  lists(3, "critical-service", "web", "critical");
  lists(3, "too-few-voters", "cluster");
  lists(1, "disk-stalled", "1", "critical");
  EXPECT_EQ(shown(), "disk-stalled too-few-voters critical-service");
  EXPECT_EQ(shown("kind", "applications"), "critical-service");
}

TEST_F(Diagnose, DoesNotAdviseRemovingMembersOnTheWordOfOneThatIsCutOff) {
  all[0].status->leader.reset();
  lists(1, "no-leader", "1", "critical");
  lists(1, "member-down", "3");
  EXPECT_EQ(shown(), "no-leader");
}

}  // namespace
}  // namespace bellwether::ctl::diagnosis_test
