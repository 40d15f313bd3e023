#include "state/live_table.hpp"

#include <algorithm>

#include "state/tables.hpp"

namespace bellwether::state {

const LiveRange* LiveTable::find(PartId id) const {
  id = txn::partition_of(id);
  const auto found = std::ranges::lower_bound(ranges, id, {}, &LiveRange::id);
  return found != ranges.end() && found->id == id ? &*found : nullptr;
}

LiveTable live_table_of(const Tables& decided) {
  const Logs& logs = decided.logs();
  LiveTable table{.index = decided.applied(), .ranges = {}};
  table.ranges.reserve(logs.named_parts() + 1);
  for (const auto& [name, log] : logs.all()) {
    const auto retain_bytes = log.policy.deletes ? log.policy.retain_bytes : std::nullopt;
    for (const PartId id : log.parts) {
      const Part& part = *logs.find(id);
      const bool is_spared = log.policy.compacts || part.first < part.copied_end();
      Offset first = part.first;
      for (const Generation* copy : {&part.new_copy, &part.old_copy}) {
        if (copy->exists()) table.ranges.push_back({copy->id, id, first, true, retain_bytes});
        first = std::max(first, copy->end);
      }
      table.ranges.push_back({id, id, first, is_spared, retain_bytes});
    }
  }
  std::ranges::sort(table.ranges, {}, &LiveRange::id);
  return table;
}

}  // namespace bellwether::state
