// Leaders die during floods and catch-ups, on links and disks of unequal rates. The other generators check that the
// cluster recovers in the end, and this one how long that takes (L-d, L-e).
#include "checks/liveness.hpp"
#include "generators/generators.hpp"
#include "scenarios/load_stage.hpp"

namespace bellwether::simulation {
namespace {

void choose_rates(LoadStage& stage, Random& chance, std::uint64_t link_rate) {
  const NodeId slow = chance.pick(stage.cluster.ids());
  if (chance.chance(0.5)) stage.set_link(slow, link_rate / chance.one_of<std::uint64_t>({2, 5}));
  // A leader hands over if a sync takes 8 rounds, which would be an election with a cause (H3).
  for (auto& [id, machine] : stage.cluster.machines())
    machine.disk_bytes_per_tick = scaled_mbit(chance.one_of<std::uint64_t>({0, 400, 1'000}));
}

}  // namespace

Outcome load(const Life& life) {
  Random chance(life.seed * 49979687 + 29);
  const std::uint64_t voters = life.nodes == 0 ? chance.one_of<std::uint64_t>({3, 3, 4, 5, 5})
                                               : std::max<std::uint64_t>(life.nodes, 3);
  const std::uint64_t link_rate = scaled_mbit(chance.one_of<std::uint64_t>({100, 100, 200, 1'000}));
  LoadStage stage(life, voters, link_rate);
  Cluster& cluster = stage.cluster;
  choose_rates(stage, chance, link_rate);
  stage.flood.batch_bytes = chance.one_of({scaled_mib / 4, scaled_mib, scaled_mib, 8 * scaled_mib});
  for (int kills = 0; kills < 3; ++kills) {
    stage.run_without_election(chance.between(1, 20));
    const NodeId leader = cluster.settled_leader()->id;
    if (chance.chance(0.6)) stage.let_miss(chance.pick(stage.others(leader)), chance.below(30) * scaled_mib);
    stage.run_without_election(chance.between(0.1, 8));
    stage.fail_over(chance.chance(0.8));
    cluster.start(leader);
  }
  stage.flood.batch_bytes = 0;
  stage.expect(check_liveness(cluster, stage.clients), "a majority is left");
  return {cluster.totals, cluster.events(), cluster.fingerprint(), cluster.now()};
}

}  // namespace bellwether::simulation
