// A degraded member or network must not stop the writes, or make the leadership rotate.
#include "scenarios/load_stage.hpp"

namespace bellwether::simulation {
namespace {

// A sync then takes two to four rounds, however much it writes.
constexpr double slow_sync_factor = 133;

// This load of 5 MB/s is above the floor rate, so pacing would show.
void produce_steadily(LoadStage& stage) {
  stage.flood.batch_bytes = scaled_mib / 20;
  stage.flood.pause = rounds(0.1);
}

void drop_large_packets_of(LoadStage& stage, NodeId sender) {
  for (const NodeId receiver : stage.others(sender))
    stage.cluster.bandwidth().with_wrong_mtu.insert({sender, receiver});
}

// The heartbeats passed on their own connection, so nobody took over, and all writes stopped.
void a_leader_that_cannot_replicate_gives_up(const Life& life) {
  LoadStage stage(life, 3 + life.seed % 3, scaled_mbit(1'000));
  const NodeId leader = stage.steady_leader(0);
  const Ticks start = stage.cluster.now();
  drop_large_packets_of(stage, leader);
  produce_steadily(stage);
  stage.expect(stage.next_leader(20) != leader, "another member leads");
  stage.put(rounds(2));
  stage.run_without_election(30);
  stage.expect(stage.changes_since(start) == 1, "the leader changes once");
}

void a_leader_without_a_successor_stays(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(1'000));
  const NodeId leader = stage.steady_leader(0);
  stage.cluster.crash(stage.other_than(leader));
  drop_large_packets_of(stage, leader);
  produce_steadily(stage);
  stage.run_without_election(40);
  stage.cluster.bandwidth().with_wrong_mtu.clear();
  stage.put(rounds(3));
}

void a_wrong_mtu_everywhere_causes_ever_fewer_elections(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(1'000));
  for (const NodeId id : stage.cluster.ids()) drop_large_packets_of(stage, id);
  produce_steadily(stage);
  stage.cluster.run_for(rounds(300));
  const Ticks start = stage.cluster.now();
  stage.cluster.run_for(rounds(200));
  stage.expect(stage.changes_since(start) <= 3, "the leadership does not keep rotating");
  stage.cluster.bandwidth().with_wrong_mtu.clear();
  stage.put(rounds(20));
}

// With 10% packet loss on all links, one leader after another gave up although its entries were committed.
void a_successor_that_commits_stays(const Life& life) {
  LoadStage stage(life, 3 + life.seed % 3, scaled_mbit(1'000));
  Cluster& cluster = stage.cluster;
  const NodeId first = stage.steady_leader(0);
  stage.run_without_election(5);
  const Ticks start = cluster.now();
  // An entry is always uncommitted, and the large ones are committed more than a second apart.
  const bool has_large_entries = life.seed % 2 == 1;
  stage.flood.has_small_entries = !has_large_entries;
  stage.flood.batch_bytes = has_large_entries ? scaled_mib : scaled_mib / 20;
  stage.flood.pause = rounds(0.1);
  for (const NodeId id : cluster.ids()) {
    cluster.machine(id).slowness = 10;
    if (has_large_entries) stage.set_link(id, scaled_mbit(10));
    for (const NodeId peer : stage.others(id))
      cluster.step(id, [peer](replication::Replica& core) { core.on_link_stuck(peer, true); });
  }
  cluster.run_for(rounds(has_large_entries ? 250 : 70));
  stage.expect(stage.changes_since(start) == 1, "exactly one successor is tried");
  // The successor's entries now reach nobody.
  const NodeId second = stage.steady_leader(0);
  stage.expect(second != first, "the first leader has given up");
  drop_large_packets_of(stage, second);
  stage.expect(stage.next_leader(200) != second, "a successor that commits nothing gives up");
}

// Syncs of 300 ms at one follower made a steady producer wait for seconds.
void a_degraded_follower_delays_no_steady_producer(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(1'000));
  Cluster& cluster = stage.cluster;
  const NodeId leader = stage.steady_leader(0);
  const NodeId follower = stage.other_than(leader);
  produce_steadily(stage);
  if (life.seed % 2 == 0) stage.run_without_election(10);
  const std::uint64_t fault = life.seed / 2 % 5;
  if (fault == 0) cluster.machine(follower).slowness = slow_sync_factor;
  if (fault == 1) cluster.machine(follower).slowness = 1e6;
  if (fault == 2) cluster.network.remoteness[follower] = rounds(1.5);
  if (fault == 3) cluster.bandwidth().with_wrong_mtu.insert({leader, follower});
  if (fault == 4) stage.set_link(follower, scaled_mbit(70));
  stage.run_without_election(60);
  stage.expect(!stage.flood.was_paced, "the producer never waits");
}

// Producers got half of what the member acknowledged, so their rate fell further and further.
void pacing_for_slow_syncs_ends_with_the_flood(const Life& life) {
  LoadStage stage(life, 3, scaled_mbit(1'000));
  stage.cluster.machine(stage.other_than(stage.steady_leader(0))).slowness = slow_sync_factor;
  stage.flood.batch_bytes = scaled_mib;
  stage.wait_until([&] { return stage.flood.was_paced; }, 200, "the flood is paced");
  produce_steadily(stage);
  stage.run_without_election(40);
  stage.flood.was_paced = false;
  stage.run_without_election(30);
  stage.expect(!stage.flood.was_paced, "the steady producer does not wait");
}

// The promotion needed everything on the disk that was committed a round ago, so the newcomer never voted.
void a_newcomer_with_slow_syncs_votes(const Life& life) {
  LoadStage stage(life, 2, scaled_mbit(1'000));
  produce_steadily(stage);
  stage.clients.join(0);
  stage.wait_until([&] { return stage.cluster.ids().size() == 3; }, 10, "the newcomer starts");
  stage.cluster.machine(stage.cluster.ids().back()).slowness = slow_sync_factor;
  stage.wait_until([&] { return stage.cluster.history().members().voters().size() == 3; }, 30,
                   "the newcomer votes");
  stage.run_without_election(45);
  stage.flood.was_paced = false;
  stage.run_without_election(20);
  stage.expect(!stage.flood.was_paced, "the producer does not wait for the new voter");
}

// A preferred node whose link was down for 3 s of every 7 caused 16 elections in a minute.
void a_flapping_member_waits_ever_longer_for_the_lead(const Life& life) {
  constexpr NodeId preferred{2};
  Shape shape = quick(shape_of(life, 3));
  shape.priorities = {{NodeId{1}, 0}, {preferred, 5}, {NodeId{3}, 0}};
  Stage stage(shape, false);
  stage.steady_leader(16);
  stage.expect_leader(preferred);
  const Ticks start = stage.cluster.now();
  for (int failures = 0; failures < 3; ++failures) {
    stage.cut_all_of(preferred, life.seed % 2 == 0);
    stage.cluster.run_for(rounds(30));
    stage.cluster.heal_all();
    stage.cluster.run_for(rounds(35));
  }
  stage.expect(stage.changes_since(start) == 3, "the member gets the leadership back only once");
  stage.expect(stage.next_leader(160) == preferred, "the member leads once it is stable");
}

// A stopping leader handed over to the flapping member, because that one had the higher priority.
void a_stopping_leader_prefers_a_stable_member(const Life& life) {
  constexpr NodeId flapping{2};
  Shape shape = quick(shape_of(life, 3));
  shape.priorities = {{NodeId{1}, 0}, {flapping, 5}, {NodeId{3}, 0}};
  Stage stage(shape, false);
  stage.steady_leader(16);
  for (int failures = 0; failures < 3; ++failures) {
    stage.cut_all_of(flapping, life.seed % 2 == 0);
    stage.cluster.run_for(rounds(30));
    stage.cluster.heal_all();
    stage.cluster.run_for(rounds(35));
  }
  const NodeId leader = stage.steady_leader(0);
  stage.expect(leader != flapping, "the flapping member waits");
  const bool is_the_only_one = life.seed % 4 >= 2;
  for (const NodeId healthy : stage.others(leader)) {
    if (is_the_only_one && healthy != flapping) stage.cluster.crash(healthy);
  }
  stage.cluster.run_for(rounds(3));
  const Ticks start = stage.cluster.now();
  stage.cluster.step(leader, [](replication::Replica& core) { core.resign(); });
  stage.expect(stage.wait_for_new_leader(start, 3), "the leader hands over");
  stage.expect((stage.cluster.settled_leader()->id == flapping) == is_the_only_one,
               "the flapping member leads only if no other can");
}

}  // namespace

std::vector<Scenario> degraded_scenarios() {
  return {
      {"wrong-mtu", "T39", "a leader that cannot replicate gives up",
       a_leader_that_cannot_replicate_gives_up},
      {"wrong-mtu-of-two", "T39", "a leader without a successor stays", a_leader_without_a_successor_stays},
      {"wrong-mtu-of-all", "T39", "a wrong MTU everywhere causes ever fewer elections",
       a_wrong_mtu_everywhere_causes_ever_fewer_elections},
      {"lossy-network", "T39", "a successor that commits stays", a_successor_that_commits_stays},
      {"degraded-follower", "T39", "a degraded follower delays no steady producer",
       a_degraded_follower_delays_no_steady_producer},
      {"slow-syncs-after-flood", "T39", "pacing for slow syncs ends with the flood",
       pacing_for_slow_syncs_ends_with_the_flood},
      {"newcomer-with-slow-syncs", "T39", "a newcomer with slow syncs votes",
       a_newcomer_with_slow_syncs_votes},
      {"flapping-priority", "T39", "a flapping member waits ever longer for the lead",
       a_flapping_member_waits_ever_longer_for_the_lead},
      {"flapping-successor", "T39", "a stopping leader prefers a stable member",
       a_stopping_leader_prefers_a_stable_member},
  };
}

}  // namespace bellwether::simulation
