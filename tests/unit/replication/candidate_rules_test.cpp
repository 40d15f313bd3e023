// How a leader comes to be: section 6 of the specification.
#include <gtest/gtest.h>

#include <set>

#include "table.hpp"

namespace bellwether::replication::candidate_rules_test {
namespace {

// Node 3 of three raises its ballot: nobody leads and all answer.
struct Election {
  Table table{n3, 3};
  Election() {
    table.answer_heartbeats({n1, n2}, false);
    table.end_round();
    EXPECT_EQ(table.replica->role(), Role::candidate);
  }
  Promise promise(Index last, Ballot last_ballot) const {
    Promise made;
    made.ballot = table.replica->promised();
    made.last = last;
    made.last_ballot = last_ballot;
    made.decided = 5;
    return made;
  }
  const Ballot old = ballot(1, n1);
};

TEST(CandidateRules, D1NothingIsAskedBeforeTheOwnPromiseIsDurable) {
  Election e;
  EXPECT_TRUE(e.table.sent<Prepare>().empty());
  e.table.sync();
  std::set<NodeId> asked;
  for (const auto& [to, prepare] : e.table.sent<Prepare>()) asked.insert(to);
  EXPECT_EQ(asked, (std::set{n1, n2}));
}

TEST(CandidateRules, C6AMajorityOfPromisesEstablishesALeader) {
  Election e;
  e.table.sync();
  e.table.hear(n1, e.promise(5, e.old));
  EXPECT_EQ(e.table.replica->role(), Role::leader);
}

TEST(CandidateRules, C6ThePromiseOfALearnerDoesNotCount) {
  Table table(n3, 3, 1);
  table.answer_heartbeats({n1, n2}, false);
  table.end_round();
  table.sync();
  Promise promise;
  promise.ballot = table.replica->promised();
  promise.last = table.formed;
  promise.last_ballot = ballot(1, n1);
  table.hear(n4, promise);
  EXPECT_EQ(table.replica->role(), Role::candidate);
}

TEST(CandidateRules, C8ALeaderBeginsWithAnEntryOfItsOwn) {
  Election e;
  e.table.sync();
  e.table.hear(n1, e.promise(5, e.old));
  EXPECT_EQ(e.table.replica->last(), 6u);
  EXPECT_EQ(e.table.replica->ballot_at(6), e.table.replica->promised());
  EXPECT_EQ(e.table.sent<Accept>().size(), 2u);
}

TEST(CandidateRules, C4WhatAPromiserHasMoreIsAdoptedFirst) {
  Election e;
  e.table.sync();
  const Ballot lost = ballot(2, n2);
  e.table.hear(n1, e.promise(7, lost));
  EXPECT_EQ(e.table.replica->role(), Role::candidate);
  const auto pull = e.table.sent_to<Pull>(n1);
  ASSERT_TRUE(pull);
  EXPECT_EQ(pull->last, 5u);
  e.table.hear(n1,
               Suffix{.ballot = e.table.replica->promised(), .entries = e.table.entries(5, e.old, {lost})});
  EXPECT_EQ(e.table.replica->role(), Role::candidate);
  EXPECT_EQ(e.table.sent_to<Pull>(n1)->last, 6u);
  e.table.hear(n1,
               Suffix{.ballot = e.table.replica->promised(), .entries = e.table.entries(6, lost, {lost})});
  EXPECT_EQ(e.table.replica->role(), Role::leader);
  EXPECT_EQ(e.table.replica->last(), 8u);  // adopted, and the own first entry
}

// Seen in the simulation: a candidate with a long undecided log that parts from its promiser's only at the
// end gave up again and again, because chunks that it had already didn't count as progress.
TEST(CandidateRules, C5ChunksThatAreThereAlreadyAreProgress) {
  Table table(n3, 3);
  const Ballot dead = ballot(2, n2), live = ballot(3, n2);
  table.hear(n2, Accept{.ballot = dead,
                        .entries = table.entries(5, ballot(1, n1), std::vector(9, dead)),
                        .decided = 0,
                        .read = 0});
  table.sync();
  for (int i = 0; i < 9 && table.replica->role() == Role::follower; ++i) {
    table.answer_heartbeats({n1, n2}, false, false);
    table.end_round();
  }
  ASSERT_EQ(table.replica->role(), Role::candidate);
  table.sync();
  const Ballot own = table.replica->promised();
  Promise promise;
  promise.ballot = own;
  promise.last = 15;
  promise.last_ballot = live;
  promise.missing = table.entries(5, ballot(1, n1), {dead});
  table.hear(n1, promise);
  for (Index at = 6; at < 13; ++at) {
    const auto pull = table.sent_to<Pull>(n1);
    table.answer_heartbeats({n1, n2}, false);
    table.end_round();
    ASSERT_TRUE(pull) << at;
    EXPECT_EQ(pull->last, at);
    table.hear(n1, Suffix{.ballot = own, .entries = table.entries(at, dead, {dead})});
  }
  table.hear(n1, Suffix{.ballot = own, .entries = table.entries(13, dead, {live, live})});
  EXPECT_EQ(table.replica->role(), Role::leader);
}

TEST(CandidateRules, C5APromiserThatGoesSilentIsDropped) {
  Election e;
  e.table.sync();
  e.table.hear(n1, e.promise(7, ballot(2, n2)));
  for (int round = 0; round < 3; ++round) {
    e.table.answer_heartbeats({n1, n2}, false);
    e.table.end_round();
  }
  e.table.hear(n2, e.promise(5, e.old));
  EXPECT_EQ(e.table.replica->role(), Role::leader);
  EXPECT_EQ(e.table.replica->last(), 6u);
}

// The candidate has requested entries 6 and 7 from node 1.
struct Pulling : Election {
  Pulling() {
    table.sync();
    table.hear(n1, promise(7, lost));
    EXPECT_EQ(table.sent<Pull>().size(), 1u);
  }
  void end_round() {
    table.answer_heartbeats({n1, n2}, false);
    table.end_round();
  }
  const Ballot lost = ballot(1, n2);
  const Ballot own = table.replica->promised();
  const Suffix chunk{.ballot = own, .entries = table.entries(5, old, {lost, lost})};
};

// Over a link of 20 Mbit/s, a candidate was sent the same 4 MiB in every round, and the election never ended.
TEST(CandidateRules, C5AChunkThatIsArrivingIsNotRequestedAgain) {
  Pulling e;
  e.table.hear(n2, e.promise(8, e.lost));
  for (int round = 0; round < 30; ++round) {
    e.table.replica->on_receiving(n1);
    e.end_round();
  }
  EXPECT_TRUE(e.table.sent<Pull>().empty());
  e.table.hear(n1, e.chunk);
  EXPECT_EQ(e.table.sent_to<Pull>(n2).value().last, 7u);
}

TEST(CandidateRules, C5OnlyTheResponseToAProbeShowsThatAChunkWasLost) {
  Pulling e;
  for (int round = 0; round < 2; ++round) {
    e.end_round();
    EXPECT_EQ(e.table.sent_to<Pull>(n1).value().last, 7u);
  }
  const Suffix empty{.ballot = e.own, .entries = e.table.entries(7, e.lost, {})};
  e.table.hear(n1, empty);
  EXPECT_EQ(e.table.sent_to<Pull>(n1).value().last, 5u);
  e.table.hear(n1, empty);
  EXPECT_TRUE(e.table.sent<Pull>().empty());
}

TEST(CandidateRules, C5AnOverdueChunkIsStillAdopted) {
  Pulling e;
  for (int round = 0; round < 4; ++round) e.end_round();
  e.table.hear(n1, e.chunk);
  EXPECT_EQ(e.table.replica->role(), Role::leader);
  EXPECT_EQ(e.table.replica->last(), 8u);
}

TEST(CandidateRules, C7ACandidateThatTheAdoptedLogRemovesGivesUp) {
  Election e;
  e.table.sync();
  const Ballot lost = ballot(2, n2);
  Promise promise = e.promise(6, lost);
  EntryRange removal{.previous = 5, .previous_ballot = e.old, .end = 7, .items = {}};
  removal.items.push_back(make_entry(6, lost, 0, RemoveMember{n3}));
  promise.missing = removal;
  e.table.hear(n1, promise);
  EXPECT_EQ(e.table.replica->role(), Role::follower);
}

// Two voters once waited for ever: the disk of one had gone back, and only the removed third had what it waited for.
TEST(CandidateRules, C1AVoterWhoseRemovalIsUndecidedIsAskedButNotCounted) {
  Table table{n3, 3};
  const Ballot lost = ballot(2, n1);
  EntryRange removal{.previous = 5, .previous_ballot = ballot(1, n1), .end = 7, .items = {}};
  removal.items.push_back(make_entry(6, lost, 0, RemoveMember{n2}));
  table.hear(n1, Accept{.ballot = lost, .entries = removal, .decided = 5, .read = 0});
  table.hear(n1, TakeOver{.ballot = lost});
  table.sync();
  ASSERT_TRUE(table.sent_to<Prepare>(n2));
  Promise promise;
  promise.ballot = table.replica->promised();
  table.hear(n2, promise);
  EXPECT_EQ(table.replica->role(), Role::candidate);
}

// A former leader with a long tail that had been replaced counted as in sync, and stood for election.
TEST(CandidateRules, E4EntriesThatALaterLeaderMayHaveReplacedDoNotRaiseTheRank) {
  Table table(n3, 3);
  const Ballot former = ballot(2, n1);
  const auto reported_last = [&] {
    table.hear(n1, HeartbeatRequest{});
    return table.sent_to<HeartbeatReply>(n1).value().last;
  };
  table.hear(
      n1,
      Accept{.ballot = former, .entries = table.entries(5, ballot(1, n1), {former, former}), .decided = 5});
  EXPECT_EQ(reported_last(), 7u);
  table.hear(n2, Accept{.ballot = ballot(3, n2), .entries = table.entries(6, ballot(3, n2), {})});
  EXPECT_EQ(reported_last(), 5u);
}

TEST(CandidateRules, R3ANewBallotIsAboveThePromisedOneAfterARestart) {
  Election e;
  e.table.sync();
  const Ballot first = e.table.replica->promised();
  e.table.restart();
  e.table.answer_heartbeats({n1, n2}, false);
  e.table.end_round();
  EXPECT_EQ(e.table.replica->role(), Role::candidate);
  EXPECT_GT(e.table.replica->promised(), first);
}

TEST(CandidateRules, C2AHigherBallotEndsTheCandidacy) {
  Election e;
  e.table.hear(n2, Prepare{.ballot = ballot(9, n2), .last_ballot = e.old, .last = 5, .decided = 5});
  EXPECT_EQ(e.table.replica->role(), Role::follower);
  e.table.sync();
  EXPECT_TRUE(e.table.sent_to<Promise>(n2));
  EXPECT_TRUE(e.table.sent<Prepare>().empty());
}

}  // namespace
}  // namespace bellwether::replication::candidate_rules_test
