// Topics that fill the links and the disks leave keys and leases alone (docs/internals/backpressure.md).
#include <algorithm>

#include "replication/reserve_share.hpp"
#include "scenarios/load_stage.hpp"
#include "world/byte_disk.hpp"
#include "world/topic_clients.hpp"
#include "world/topic_load.hpp"

namespace bellwether::simulation {
namespace {

struct SharedStage : SessionStage {
  explicit SharedStage(const Shape& shape) : SessionStage(shape, false) {}

  Heard put(std::size_t bytes, const std::string& key = "key") {
    const std::string value(bytes, '.');
    command::Transaction transaction;
    transaction.operations.emplace_back(command::Put{.key = key, .value = value});
    return answer_to(steady_leader(0),
                     [&](auto hear) { return questions().run(transaction, std::move(hear)); });
  }
  Heard produce() {
    return answer_to(steady_leader(0), [this](auto hear) {
      return append_to_question(cluster, {.log = "flood"}, {.count = 60}, cluster.next_tag(),
                                std::move(hear));
    });
  }
  Ticks time_of(const std::function<bool()>& request) const {
    const Ticks start = cluster.now();
    expect(request(), "the request succeeds beside the flood");
    return cluster.now() - start;
  }

  const NodeId leader = steady_leader();
  const SessionId lease = open_lease(leader, 5'000);
};

struct FloodedStage : SharedStage {
  static constexpr std::uint64_t bytes_per_tick = 12;

  explicit FloodedStage(const Life& life) : SharedStage(quick(shape_of(life, 3))) {
    cluster.sync_time = {0.3, 0.6};
  }

  void limit_disks() {
    for (auto& [id, machine] : cluster.machines()) machine.disk_bytes_per_tick = bytes_per_tick;
  }

  void limit_links() {
    for (const NodeId id : cluster.ids()) cluster.bandwidth().bytes_per_tick[id] = 2 * bytes_per_tick;
  }

  void flood() { producer.batch_bytes = 1'200; }

  void expect_isolation(double rounds_max) {
    const Ticks start = cluster.now();
    producer.sent_bytes = 0;
    while (cluster.now() < start + rounds(30)) {
      expect(time_of([this] { return is_done(*put(1)); }) < rounds(rounds_max), "a put waits only briefly");
      expect(time_of([this] { return renew(leader, lease, 5'000).value_or(false); }) < rounds(rounds_max),
             "a renewal waits only briefly");
    }
    expect(producer.sent_bytes > (cluster.now() - start) * bytes_per_tick * 2 / 3,
           "the producer gets most of the rate");
  }

  Flood producer{cluster};
};

// One producer on a link of 100 Mbit/s once delayed renewals until Patroni demoted its primary.
void a_flood_delays_commands_only_briefly(const Life& life) {
  FloodedStage stage(life);
  if (life.seed % 2 == 0) stage.limit_disks();
  if (life.seed % 2 == 1) stage.limit_links();
  stage.flood();
  stage.cluster.run_for(rounds(5));
  stage.expect_isolation(1.5);
}

// A read once took 3.6 s at the follower that got the smaller share of the leader's uplink.
void a_flood_waits_only_for_a_slightly_slower_follower(const Life& life) {
  FloodedStage stage(life);
  stage.limit_disks();
  const NodeId slow = stage.other_than(stage.leader);
  stage.cluster.machine(slow).disk_bytes_per_tick = FloodedStage::bytes_per_tick * 5 / 6;
  stage.flood();
  stage.cluster.run_for(rounds(100));
  const Index decided = stage.cluster.history().last();
  stage.wait_until([&] { return stage.replica(slow).durable() >= decided; }, 6, "the follower keeps up");
  stage.cluster.machine(slow).slowness = 10'000;
  stage.cluster.run_for(rounds(60));
  stage.expect_isolation(1.5);
}

void a_long_link_keeps_its_throughput(const Life& life) {
  FloodedStage stage(life);
  stage.limit_links();
  stage.flood();
  stage.cluster.run_for(rounds(3));
  stage.cluster.network.distance = rounds(0.35);
  stage.cluster.run_for(rounds(40));
  stage.expect_isolation(3);
}

// The leader once counted a dead voter as having space, and overran the reserve of the only other one.
void a_silent_voter_has_no_space(const Life& life) {
  SharedStage stage(quick(shape_of(life, 3)));
  const std::vector<NodeId> followers = stage.others(stage.leader);
  stage.cluster.set_room(followers[0], life.seed % 2 == 0 ? replication::Room::kept : replication::Room::low);
  stage.cluster.run_for(rounds(3));
  stage.expect(is_stored(stage.produce()), "a majority has space");
  stage.cluster.crash(followers[1]);
  stage.cluster.run_for(rounds(4));
  stage.expect(refusal(stage.produce()) == ErrorCode::disk_full, "messages are refused");
  stage.expect(is_done(*stage.put(1)), "keys go on");
}

// A follower's disk filled up after it had replied to a round's heartbeat. At the end of the round the leader believed
// that older reply, accepted messages again, and refused the next large put without waiting for the cleaner.
void a_heartbeat_does_not_hide_a_newer_report(const Life& life) {
  SharedStage stage(quick(shape_of(life, 3)));
  Cluster& cluster = stage.cluster;
  const std::vector<NodeId> followers = stage.others(stage.leader);
  cluster.crash(followers[1]);
  cluster.run_for(rounds(4) + cluster.random.below(rounds(1)));
  for (const auto room : {replication::Room::kept, replication::Room::low}) {
    cluster.set_room(followers[0], room);
    stage.expect(is_done(*stage.put(1)), "a small put succeeds, and its acknowledgement reports the disk");
  }
  for (const Ticks end = cluster.now() + rounds(2); cluster.now() < end; cluster.run_for(units(0.5)))
    stage.expect(stage.replica(stage.leader).lacks_room_for_messages(), "messages stay refused");
  cluster.after(rounds(1), [&] { cluster.set_room(followers[0], replication::Room::kept); });
  stage.expect(is_done(*stage.put(replication::ReserveShare::group_bytes_max)),
               "a large put waits for the cleaner");
}

void a_full_disk_refuses_only_messages(const Life& life) {
  Shape shape = quick(shape_of(life, 3));
  shape.segment_bytes = 16'384;
  shape.retentions = {{}};
  shape.history.events_max = 1;
  SharedStage stage(shape);
  Cluster& cluster = stage.cluster;
  stage.expect(is_stored(stage.produce()), "the topic is created");
  for (const NodeId id : cluster.ids())
    cluster.machine(id).bytes->leave_free((11 + cluster.random.below(4)) * shape.segment_bytes);
  if (life.seed % 2 == 0) cluster.crash(stage.other_than(stage.leader));
  for (int left = 500, refused = 0; refused < 5; --left) {
    stage.expect(left > 0, "the disks fill up");
    refused = refusal(stage.produce()) == ErrorCode::disk_full ? refused + 1 : 0;
    cluster.run_for(units(refused > 0 ? 40 : 3));
  }
  constexpr std::size_t value_bytes = 1'000;
  // A store that had grown to the size of a segment once stopped the cleaner, because no checkpoint paid off.
  const std::uint64_t keys = life.seed % 4 < 2 ? 1 : 14;
  for (std::uint64_t put = 0; put * value_bytes < 15 * shape.segment_bytes; ++put) {
    stage.expect(is_done(*stage.put(value_bytes, std::to_string(put % keys))),
                 "puts of several times the kept space succeed");
    cluster.run_for(units(5));
  }
  stage.expect(stage.acquire(stage.steady_leader(0), stage.open(stage.steady_leader(0), 100)),
               "a lock is taken");
  TopicLoad(cluster, life.seed).trim("flood", 0);
  cluster.run_for(rounds(15));
  stage.expect(is_stored(stage.produce()), "a trim gets the cluster out");
}

}  // namespace

std::vector<Scenario> isolation_scenarios() {
  return {
      {"flood", "", "a flood delays commands only briefly", a_flood_delays_commands_only_briefly},
      {"flood-and-slow-follower", "", "a flood waits only for a slightly slower follower",
       a_flood_waits_only_for_a_slightly_slower_follower},
      {"flood-on-long-link", "", "a long link keeps its throughput", a_long_link_keeps_its_throughput},
      {"full-and-silent", "T30", "a silent voter has no space", a_silent_voter_has_no_space},
      {"full-within-a-round", "T30", "a heartbeat does not hide a newer report of a full disk",
       a_heartbeat_does_not_hide_a_newer_report},
      {"kept-space", "T30", "a full disk refuses only messages", a_full_disk_refuses_only_messages},
  };
}

}  // namespace bellwether::simulation
