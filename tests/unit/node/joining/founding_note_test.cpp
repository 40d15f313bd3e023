#include "node/joining/founding_note.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::founding_note_test {
namespace {

constexpr std::uint64_t day_ms = 86'400'000;

class Founder : public testing::Test {
 protected:
  Founder() {
    members.apply(1, InitCluster{"new", "token", "a:1", 0});
    for (const char* address : {"a:1", "b:1", "c:1", "d:1", "e:1"})
      claimant.members.emplace_back().address = address;
  }
  void add(const std::string& address, bool votes) {
    const NodeId id = members.next_id();
    members.apply(members.changed_at() + 1, AddMember{.id = id, .token = address, .address = address});
    if (votes) members.apply(members.changed_at() + 1, PromoteMember{id});
  }
  bool gives_way(std::uint64_t now_ms = day_ms) const {
    return must_give_way({"new", day_ms}, members, claimant, now_ms);
  }

  state::Members members;
  StatusAnswer claimant;
};

TEST_F(Founder, HeedsNoNewcomerThatStillCopiesTheLog) {
  claimant.id = NodeId{6};
  EXPECT_FALSE(may_claim(claimant));
  claimant.members.back().id = claimant.id;
  EXPECT_FALSE(may_claim(claimant));
  claimant.members.back().vote = true;
  EXPECT_TRUE(may_claim(claimant));
}

TEST_F(Founder, GivesWayOnlyOnItsFirstDay) {
  EXPECT_TRUE(gives_way(0)) << "the clock was set back";
  EXPECT_TRUE(gives_way(2 * day_ms));
  EXPECT_FALSE(gives_way(2 * day_ms + 1));
}

TEST_F(Founder, GivesWayWithLearnersButNotWithAVoterOfItsOwn) {
  claimant.leader = LeaderInfo{NodeId{5}, "e:1"};
  add("x:1", false);
  EXPECT_TRUE(gives_way());
  add("y:1", true);
  EXPECT_FALSE(gives_way());
}

TEST_F(Founder, WithASecondClaimedVoterGivesWayOnlyToAWorkingCluster) {
  add("b:1", true);
  EXPECT_FALSE(gives_way());
  claimant.leader = LeaderInfo{NodeId{5}, "e:1"};
  EXPECT_TRUE(gives_way());
}

}  // namespace
}  // namespace bellwether::node::founding_note_test
