// What `status` tells beside numbers.
#include "node/report/story.hpp"

#include <gtest/gtest.h>

#include "../../replication/table.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node::story_test {
namespace {

using replication::Table;
using namespace replication;

void ask_join(Table& table) {
  table.ask([](Replica& replica, RequestId id) {
    Join join;
    join.token = "t9";
    join.address = "a9:1";
    replica.join(id, join);
  });
}

TEST(Story, ALeaderIsNoReasonToWonder) {
  Table table(n3, 3);
  table.make_leader({n1, n2});
  EXPECT_EQ(why_nobody_leads(*table.replica, n3), "");
}

TEST(Story, WithoutAMajorityItSaysHowManyAreNeededAndWhoIsMissing) {
  Table table(n3, 3);
  for (int i = 0; i < 3; ++i) table.end_round();
  EXPECT_EQ(why_nobody_leads(*table.replica, n3),
            "no majority: of 3 voters 2 are needed, and this node reaches 1; missing: node 1 (a1:1) and node "
            "2 (a2:1)");
}

// Each cold start named it, while the others were being started.
TEST(WayOut, NamesTheLastResortOnlyWhenWaitingIsUnlikelyToHelp) {
  Table table(n3, 3);
  for (int i = 0; i < 50; ++i) table.end_round();
  EXPECT_EQ(way_out(*table.replica).find("recover"), std::string::npos) << way_out(*table.replica);
  for (int i = 0; i < 60; ++i) table.end_round();
  EXPECT_NE(way_out(*table.replica).find("recover"), std::string::npos) << way_out(*table.replica);
}

TEST(Story, ACandidateWaitsForPromises) {
  Table table(n3, 3);
  while (table.replica->role() == Role::follower) {
    table.answer_heartbeats({n1, n2}, false, false);
    table.end_round();
  }
  EXPECT_EQ(why_nobody_leads(*table.replica, n3),
            "an election is in progress: this node is a candidate and waits for a majority");
}

TEST(Story, ALearnerWaitsForTheVoters) {
  Table table(n4, 3, 1);
  table.answer_heartbeats({n1, n2, n3}, false);
  table.end_round();
  EXPECT_EQ(why_nobody_leads(*table.replica, n4),
            "this node has no vote; it waits for the voters to elect a leader");
}

TEST(Story, AMemberThatJoinsIsAChangeUntilItVotes) {
  Table table(n3, 3);
  table.make_leader({n1, n2});
  table.sync();
  table.accept_all(n1);
  EXPECT_TRUE(changes_under_way(*table.replica).empty());
  ask_join(table);
  EXPECT_EQ(changes_under_way(*table.replica),
            std::vector<std::string>{"node 4 (a9:1) joins; a majority has not stored that yet"});
  table.sync();
  table.accept_all(n1);
  ASSERT_EQ(changes_under_way(*table.replica).size(), 1u);
  EXPECT_TRUE(changes_under_way(*table.replica)[0].starts_with("node 4 (a9:1) catches up"));
}

TEST(Story, ARemovalIsAChangeUntilItIsDecided) {
  Table table(n3, 3);
  table.make_leader({n1, n2});
  table.sync();
  table.accept_all(n1);
  table.remove(n2, n1);
  EXPECT_EQ(changes_under_way(*table.replica),
            std::vector<std::string>{"node 2 (a2:1) is removed; a majority has not stored that yet"});
}

TEST(Story, InShortSaysWhatTheMemberIsAndWhoLeads) {
  StatusAnswer status;
  status.id = NodeId{2};
  status.members.resize(3);
  status.leader = LeaderInfo{NodeId{3}, "127.0.0.1:8003"};
  EXPECT_EQ(in_short(status), "member 2 of 3, follows member 3 at 127.0.0.1:8003");
  status.role = MemberRole::learner;
  EXPECT_EQ(in_short(status), "member 2 of 3, learns from member 3 at 127.0.0.1:8003");
  status.leader->id = NodeId{2};
  EXPECT_EQ(in_short(status), "member 2 of 3, leads");
  status.leader.reset();
  status.no_leader = "no majority";
  EXPECT_EQ(in_short(status), "member 2 of 3, there is no leader: no majority");
}

}  // namespace
}  // namespace bellwether::node::story_test
