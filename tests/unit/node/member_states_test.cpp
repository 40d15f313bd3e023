#include "node/member_states.hpp"

#include <gtest/gtest.h>

#include "../replication/table.hpp"

namespace bellwether::node::member_states_test {
namespace {

using namespace std::chrono_literals;
using enum service::SyncState;
using replication::ballot, replication::n1, replication::n2, replication::n3;

// Node 1 has just restarted with the first entries of the log. Node 3 leads, and has committed two more.
class RestartedMember : public testing::Test {
 protected:
  void SetUp() override { step(); }

  service::SyncState after_accept(Ballot sender, Index committed, std::size_t entries = 0) {
    const Accept accept{.ballot = sender,
                        .entries = table_.entries(table_.formed, ballot(1, n1), std::vector(entries, sender)),
                        .decided = committed};
    states_.on_accept(accept);
    table_.hear(sender.id, accept);
    table_.sync();
    step();
    return states_.own_state();
  }
  void step() { states_.on_step(*table_.replica, MemberStates::Time::clock::now()); }

  replication::Table table_{n1, 3};
  // The heartbeat interval is so long that the real time which the test takes does not matter.
  MemberStates states_{n1, "", "", 1min};
  Ballot leader_ = ballot(3, n3);
  Index committed_ = table_.formed + 2;
};

// A member said "ready" with 5 of 100 messages when the probe arrived before any heartbeat.
TEST_F(RestartedMember, DoesNotTakeTheLeadersProbeForTheCommitIndex) {
  EXPECT_EQ(after_accept(leader_, 0), unknown);
  ASSERT_EQ(table_.replica->leader(), n3);
  EXPECT_EQ(after_accept(leader_, committed_, 1), behind);
  EXPECT_EQ(after_accept(leader_, 0), behind);
  EXPECT_EQ(after_accept(leader_, committed_, 2), in_sync);
}

TEST_F(RestartedMember, DoesNotTakeTheCommitIndexFromAFormerLeader) {
  after_accept(leader_, 0);
  EXPECT_EQ(after_accept(ballot(2, n2), table_.formed), unknown);
  ASSERT_EQ(table_.replica->leader(), n3);
  EXPECT_EQ(after_accept(leader_, committed_, 1), behind);
}

}  // namespace
}  // namespace bellwether::node::member_states_test
