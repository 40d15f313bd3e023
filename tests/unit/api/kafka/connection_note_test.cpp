// These tests cover what a connection proves about its next transactional request when the leader changes (TX6).
#include "api/kafka/connection_note.hpp"

#include <gtest/gtest.h>

namespace bellwether::kafka {
namespace {

// kafkajs is connected to every member, and its commit at a new leader was refused as a late one.
TEST(ConnectionNoteTest, AClientThatWasSentElsewhereIsAsRecentAsTheNextLeadershipOnly) {
  ConnectionNote note(1);
  note.on_other_leader_named();
  note.on_leading(10);
  note.on_leading(20);
  EXPECT_EQ(note.seen(), 10U);
}

TEST(ConnectionNoteTest, ASilentConnectionMayHoldADelayedRequest) {
  ConnectionNote note(1);
  note.on_leading(10);
  EXPECT_EQ(note.seen(), 1U);
  EXPECT_FALSE(note.is_outdated_in(9));
}

TEST(ConnectionNoteTest, AConnectionToAFormerCoordinatorIsOutdatedUnlessItsClientKnowsOfTheSuccessor) {
  ConnectionNote note(1);
  note.on_transaction_response(5, true, 3);
  note.on_other_leader_named();
  note.on_leading(10);
  EXPECT_EQ(note.seen(), 5U);
  EXPECT_FALSE(note.is_outdated_in(4));
  EXPECT_TRUE(note.is_outdated_in(5));
  note.on_other_coordinator_named();
  note.on_leading(20);
  EXPECT_EQ(note.seen(), 20U);
  EXPECT_FALSE(note.is_outdated_in(5));
}

}  // namespace
}  // namespace bellwether::kafka
