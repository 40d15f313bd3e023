#include "scenarios/scenario.hpp"

namespace bellwether::simulation {

const std::vector<Scenario>& all_scenarios() {
  static const std::vector<Scenario> all = [] {
    std::vector<Scenario> together;
    for (const auto& part :
         {partition_scenarios(), failover_scenarios(),      log_scenarios(),        damage_scenarios(),
          disk_scenarios(),      snapshot_scenarios(),      membership_scenarios(), client_scenarios(),
          read_scenarios(),      hand_over_scenarios(),     room_scenarios(),       rule_scenarios(),
          recovery_scenarios(),  store_scenarios(),         session_scenarios(),    old_copy_scenarios(),
          link_scenarios(),      large_command_scenarios(), named_log_scenarios(),  retention_scenarios(),
          isolation_scenarios(), bad_day_scenarios(),       degraded_scenarios(),   compaction_scenarios(),
          share_scenarios(),     timer_scenarios(),         level_scenarios()}) {
      together.insert(together.end(), part.begin(), part.end());
    }
    return together;
  }();
  return all;
}

}  // namespace bellwether::simulation
