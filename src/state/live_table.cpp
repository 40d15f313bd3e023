#include "state/live_table.hpp"

#include <algorithm>

#include "protocol/topic_configs.hpp"
#include "state/tables.hpp"

namespace bellwether::state {

const LiveRange* LiveTable::find(PartId id) const {
  const auto found = std::ranges::lower_bound(ranges, id, {}, &LiveRange::id);
  return found != ranges.end() && found->id == id ? &*found : nullptr;
}

LiveTable live_table_of(const Tables& decided) {
  const Logs& logs = decided.logs();
  LiveTable table{.index = decided.applied(), .ranges = {}};
  table.ranges.reserve(logs.named_parts() + 1);
  for (const auto& [name, log] : logs.all()) {
    const TopicPolicy policy = policy_of(log.configs);
    const auto retain_bytes = policy.deletes ? policy.retain_bytes : std::nullopt;
    for (const PartId id : log.parts)
      table.ranges.push_back({id, id, logs.find(id)->first, policy.compacts, retain_bytes});
  }
  std::ranges::sort(table.ranges, {}, &LiveRange::id);
  return table;
}

}  // namespace bellwether::state
