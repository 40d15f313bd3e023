#include "state/live_table.hpp"

#include <algorithm>
#include <span>

#include "state/tables.hpp"

namespace bellwether::state {

const LiveRange* LiveTable::find(PartitionId id) const {
  id = txn::partition_of(id);
  const auto found = std::ranges::lower_bound(ranges, id, {}, &LiveRange::id);
  return found != ranges.end() && found->id == id ? &*found : nullptr;
}

LiveTable live_table_of(const Tables& decided) {
  const Topics& topics = decided.logs();
  LiveTable table{.index = decided.applied(), .ranges = {}};
  table.ranges.reserve(topics.named_partitions() + 1);
  std::vector<LiveRange> copies;
  const auto add = [&](std::span<const Partition> of_one_topic) {
    const Topic& topic = *topics.find(of_one_topic.front().topic_id);
    const auto retain_bytes = topic.policy.deletes ? topic.policy.retain_bytes : std::nullopt;
    const std::uint64_t retain_ms = topic.policy.deletes ? topic.retain_ms : 0;
    for (const Partition& partition : of_one_topic) {
      const PartitionId id = partition.id;
      Offset first = partition.first;
      for (const Generation* copy : {&partition.new_copy, &partition.old_copy}) {
        if (copy->exists()) copies.push_back({copy->id, id, first, topic.policy.compacts, retain_bytes});
        first = std::max(first, copy->end);
      }
      table.ranges.push_back({id, id, first, topic.policy.compacts, retain_bytes, retain_ms});
    }
  };
  add({&topics.messages(), 1});
  for (const PartitionTable::Run& run : topics.partitions().runs()) add(run.partitions);
  std::ranges::sort(copies, {}, &LiveRange::id);
  const auto middle = table.ranges.insert(table.ranges.end(), copies.begin(), copies.end());
  std::ranges::inplace_merge(table.ranges, middle, {}, &LiveRange::id);
  return table;
}

}  // namespace bellwether::state
