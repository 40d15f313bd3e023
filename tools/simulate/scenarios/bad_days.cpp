// Leaders die while links are full and members lag. Each of these scenarios once failed with real nodes.
#include "scenarios/load_stage.hpp"

namespace bellwether::simulation {
namespace {

// Returns the follower that the bully's order prefers, which now lacks so many MiB.
NodeId let_highest_follower_lag(LoadStage& stage, std::uint64_t mib) {
  const NodeId lagging = stage.others(stage.steady_leader(0)).back();
  stage.flood.batch_bytes = scaled_mib;
  stage.let_miss(lagging, mib * scaled_mib);
  stage.flood.batch_bytes = 0;
  stage.set_link(lagging, scaled_mbit(20));
  stage.run_without_election(5);
  return lagging;
}

// The candidate was sent the same chunk in every round, and after three minutes there was no leader.
void a_candidate_on_a_slow_link_is_sent_each_chunk_once(const Life& life) {
  LoadStage stage(life, 5, scaled_mbit(1'000));
  const NodeId lagging = let_highest_follower_lag(stage, 20);
  const NodeId leader = stage.steady_leader(0);
  const std::uint64_t lacking = stage.lacks(lagging, leader);
  const std::uint64_t before = stage.cluster.bandwidth().bytes_sent_to(lagging);
  stage.cluster.crash(leader);
  stage.cut_between_others_than(lagging, true);
  const Ticks copying = lacking / scaled_mbit(20);
  stage.expect(stage.next_leader(15 + static_cast<double>(copying) / heartbeat) == lagging,
               "the only voter with a majority leads");
  stage.expect(stage.cluster.bandwidth().bytes_sent_to(lagging) - before <= lacking + 4 * scaled_mib,
               "at most one chunk is sent twice");
}

// A lag of 100 MB was within 1,000 entries, and everybody waited for the candidate to fetch it.
void a_lagging_member_leaves_the_election_to_others(const Life& life) {
  LoadStage stage(life, 5, scaled_mbit(1'000));
  const NodeId lagging = let_highest_follower_lag(stage, 20);
  const std::vector<NodeId> followers = stage.others(stage.steady_leader(0));
  stage.expect(stage.fail_over() < rounds(2), "a majority that is in sync goes on at once");
  stage.expect(stage.lacks(lagging, followers[2]) > 0, "the member still lags");
  stage.expect_leader(followers[2]);
}

// Five messages of 8 MB caused five elections.
void large_messages_cause_no_election(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(100));
  stage.flood.batch_bytes = 8 * scaled_mib;
  stage.expect(stage.run_without_election(70) > scaled_mbit(40) * heartbeat,
               "the producer gets most of the rate");
}

// A renewal waited for 3.8 s, because its read round was queued after such a message.
void renewals_overtake_large_messages(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(100));
  const NodeId leader = stage.steady_leader(0);
  const SessionId lease = stage.open_lease(leader, 100);
  stage.flood.batch_bytes = 8 * scaled_mib;
  for (int renewals = 0; renewals < 10; ++renewals) {
    stage.run_without_election(3);
    const Ticks asked_at = stage.cluster.now();
    stage.expect(stage.renew(leader, lease, 100).value_or(false), "the lease is renewed");
    stage.expect(stage.cluster.now() < asked_at + rounds(1), "the renewal waits for no message");
  }
}

// After 20 s of load, the leader's death stopped all renewals for over 45 s.
void producers_wait_for_a_slow_voter(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(200));
  stage.set_link(stage.other_than(stage.steady_leader(0)), scaled_mbit(30));
  stage.flood.batch_bytes = life.seed % 2 == 0 ? scaled_mib : scaled_mib / 8;
  stage.expect(stage.run_without_election(150) > scaled_mbit(20) * heartbeat,
               "the producer gets most of the slow link's rate");
  stage.expect(stage.fail_over() < rounds(40), "the outage does not grow with the load");
}

void producers_leave_a_very_slow_voter_behind(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(400));
  stage.set_link(stage.other_than(stage.steady_leader(0)), scaled_mbit(10));
  stage.flood.batch_bytes = scaled_mib;
  stage.run_without_election(10);
  stage.expect(stage.run_without_election(30) > scaled_mbit(20) * heartbeat,
               "the producer gets about a tenth");
  stage.run_without_election(40);
  stage.expect(stage.run_without_election(20) > scaled_mbit(260) * heartbeat,
               "the producer gets most of the rate");
}

// On equal links, a member that had been away got no more than the producer added.
void a_returning_member_gains_on_a_flood(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(100));
  const NodeId leader = stage.steady_leader(0);
  const NodeId away = stage.other_than(leader);
  stage.flood.batch_bytes = scaled_mib;
  stage.let_miss(away, 30 * scaled_mib);
  stage.run_without_election(100);
  stage.expect(stage.lacks(away, leader) < 4 * scaled_mib, "the member has caught up");
}

// A small entry that was committed together with a large one made the majority look many times faster than it was. So
// the producers' floor rate exceeded the member's rate, and the member never caught up.
void a_slow_member_gains_on_entries_of_mixed_sizes(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(100));
  const NodeId leader = stage.steady_leader(0);
  const NodeId away = stage.other_than(leader);
  stage.set_link(away, scaled_mbit(20));
  stage.flood.batch_bytes = 4 * scaled_mib;
  stage.flood.has_small_entries = true;
  stage.let_miss(away, 20 * scaled_mib);
  stage.run_without_election(300);
  stage.expect(stage.lacks(away, leader) < 12 * scaled_mib, "the member has gained on the producer");
}

// A chunk took longer than producers wait for a member that makes no progress. So the member counted as too slow for
// most of the time, although it was several times faster than the floor rate, and it never caught up.
void a_member_gains_although_each_chunk_takes_long(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(20));
  const NodeId leader = stage.steady_leader(0);
  const NodeId away = stage.other_than(leader);
  stage.set_link(away, scaled_mbit(10));
  stage.flood.batch_bytes = 16 * scaled_mib;
  stage.let_miss(away, 80 * scaled_mib);
  stage.run_without_election(2'000);
  stage.expect(stage.lacks(away, leader) < 40 * scaled_mib, "the member has gained on the producer");
}

// The only voter committed at the rate of its disk. A tenth of that was more than its link carried, so no new member
// ever caught up, and the cluster stayed without fault tolerance.
void a_newcomer_gains_on_the_only_voter(const Life& life) {
  LoadStage stage(life, 1, scaled_mbit(20));
  stage.flood.batch_bytes = scaled_mib / 8;
  stage.run_without_election(4);
  stage.clients.join(0);
  stage.wait_until([&] { return stage.cluster.history().members().voters().size() == 2; }, 400,
                   "the newcomer votes");
}

// Messages filled one disk completely, and after the next failure not even the topic could be deleted.
void messages_spare_one_voters_kept_space(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(100));
  Cluster& cluster = stage.cluster;
  const NodeId leader = stage.steady_leader(0);
  const NodeId full = stage.other_than(leader);
  const auto refuses_after = [&](replication::Room room, bool is_scarce) {
    cluster.set_room(full, room);
    cluster.step(leader, [=](replication::Replica& core) { core.on_scarce_space(leader, is_scarce); });
    stage.run_without_election(3);
    return stage.replica(leader).lacks_room_for_messages();
  };
  stage.expect(!refuses_after(replication::Room::enough, true), "messages go on while all have space");
  stage.expect(!refuses_after(replication::Room::kept, false), "one small disk does not stop the messages");
  stage.expect(!refuses_after(replication::Room::none, true),
               "nor does a disk that has no kept space to lose");
  stage.expect(refuses_after(replication::Room::kept, true),
               "messages stop if the majority would soon follow");
  stage.fail_over();
}

// The replacement became a fourth voter beside the dead one, and the next failure stopped the cluster.
void a_newcomer_takes_the_vote_of_a_dead_voter(const Life& life) {
  Shape shape = quick(shape_of(life, life.seed % 8 == 7 ? limits::voters_max : 3 + life.seed % 3));
  shape.demote_after = rounds(20);
  Stage stage(shape, false);
  Cluster& cluster = stage.cluster;
  const auto voters = [&] { return cluster.history().members().voters(); };
  const NodeId dead = stage.other_than(stage.steady_leader());
  cluster.crash(dead);
  // In every second run the newcomer is quick, and has taken over by its priority when the time is up.
  const bool newcomer_leads = life.seed % 2 == 0;
  cluster.run_for(rounds(newcomer_leads ? 2 : 30));
  stage.expect(voters().contains(dead), "silence alone costs no vote");
  stage.clients.join(newcomer_leads ? 1 : 0);
  stage.wait_until([&] { return !voters().contains(dead) && voters().size() == shape.voters; }, 40,
                   "the vote moves");
  cluster.run_for(rounds(3));
  const Ticks killed_at = cluster.now();
  cluster.crash(stage.steady_leader(0));
  stage.expect(stage.wait_for_new_leader(killed_at, 4), "the cluster survives the next failure");
  cluster.start(dead);
  stage.wait_until([&] { return voters().contains(dead); }, 40, "the member gets its vote back");
}

}  // namespace

std::vector<Scenario> bad_day_scenarios() {
  return {
      {"candidate-on-slow-link", "T36", "a candidate on a slow link is sent each chunk once",
       a_candidate_on_a_slow_link_is_sent_each_chunk_once},
      {"lagging-member", "T36", "a lagging member leaves the election to others",
       a_lagging_member_leaves_the_election_to_others},
      {"large-messages", "T36", "large messages cause no election", large_messages_cause_no_election},
      {"renewal-overtakes", "T36", "renewals overtake large messages", renewals_overtake_large_messages},
      {"slow-voter", "T37", "producers wait for a slow voter", producers_wait_for_a_slow_voter},
      {"very-slow-voter", "T37", "producers leave a very slow voter behind",
       producers_leave_a_very_slow_voter_behind},
      {"catch-up-in-flood", "T37", "a returning member gains on a flood",
       a_returning_member_gains_on_a_flood},
      {"catch-up-in-mixed-load", "T37", "a slow member gains on entries of mixed sizes",
       a_slow_member_gains_on_entries_of_mixed_sizes},
      {"catch-up-in-slow-chunks", "T37", "a member gains although each chunk takes long",
       a_member_gains_although_each_chunk_takes_long},
      {"catch-up-with-only-voter", "T37", "a newcomer gains on the only voter",
       a_newcomer_gains_on_the_only_voter},
      {"one-full-disk", "T30", "messages spare one voter's kept space", messages_spare_one_voters_kept_space},
      {"replaced-voter", "T38", "a newcomer takes the vote of a dead voter",
       a_newcomer_takes_the_vote_of_a_dead_voter},
  };
}

}  // namespace bellwether::simulation
