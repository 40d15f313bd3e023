// A disk that fails, under the storage code of a real node (consensus.md S5, T31).
#include <algorithm>

#include "scenarios/questions.hpp"
#include "scenarios/stage.hpp"
#include "world/byte_disk.hpp"

namespace bellwether::simulation {
namespace {

// A service manager starts the node again while the system's memory still shows what the disk never took. What the node
// says on the strength of that is gone with the power.
void what_a_failed_sync_left_in_memory_counts_for_nothing(const Life& life) {
  Shape shape = shape_of(life, life.seed % 2 == 0 ? 1 : 3);
  shape.segment_bytes = 16384;
  Stage stage(shape);
  Cluster& cluster = stage.cluster;
  const NodeId leader = stage.steady_leader();
  const NodeId victim = shape.voters == 1 ? leader : stage.other_than(leader);
  cluster.fail_next_sync(victim);
  stage.wait_until([&] { return !cluster.machine(victim).is_running(); }, 20,
                   "the failed sync ends the process");
  cluster.start(victim);
  const Index last = cluster.history().last();
  stage.wait_until([&] { return stage.replica(victim).decided() > last; }, 40, "the node goes on");
  cluster.crash(victim, true, Crash::lose_all);
  cluster.start(victim);
  stage.expect_progress(40);
}

// The leader has dropped what a member lacks, and its disk cannot give back what stands for it. Every other seed is a quiet cluster, in
// which nothing comes behind the base.
void a_base_that_cannot_be_read_is_replaced(const Life& life) {
  Shape shape = shape_of(life, 3);
  shape.segment_bytes = 16384;
  // With an archive only the cleaner moves the base, which retention.cpp covers.
  shape.begins_with_floor_release = true;
  Stage stage(shape, false);
  Cluster& cluster = stage.cluster;
  const NodeId leader = stage.steady_leader();
  const NodeId follower = stage.other_than(leader);
  const auto decide_one = [&] {
    place_plain_entry(stage, leader);
    const Index last = stage.replica(leader).last();
    stage.wait_until(
        [&] { return std::min(stage.replica(leader).decided(), stage.replica(leader).durable()) >= last; },
        10, "the entry is decided");
  };
  stage.cut_all_of(follower, false);
  for (int i = 0; i < 5; ++i) decide_one();
  cluster.checkpoint(leader);
  cluster.machine(leader).bytes->do_all_jobs();
  cluster.compact(leader, stage.replica(leader).decided());
  stage.expect(stage.replica(leader).base() > stage.replica(follower).last(),
               "the leader has dropped it all");
  if (life.seed % 2 == 0) decide_one();
  stage.wait_until([&] { return cluster.machine(leader).bytes->break_base(); }, 10,
                   "the base is on the disk");
  cluster.heal_all();
  stage.wait_until([&] { return stage.replica(follower).decided() >= cluster.history().last(); }, 40,
                   "the follower has everything");
}

}  // namespace

std::vector<Scenario> disk_scenarios() {
  return {
      {"unreadable-base", "L7", "a base that cannot be read is replaced",
       a_base_that_cannot_be_read_is_replaced},
      {"failed-sync", "T31", "what a failed sync left in memory counts for nothing",
       what_a_failed_sync_left_in_memory_counts_for_nothing},
  };
}

}  // namespace bellwether::simulation
