#include "state/partition_table.hpp"

#include <utility>

namespace bellwether::state {

bool PartitionTable::add(Partition partition) {
  if (find(partition.id) != nullptr) return false;
  const auto after = std::ranges::upper_bound(runs_, partition.id, {}, &Run::first);
  const Partition* before = after == runs_.begin() ? nullptr : &std::prev(after)->partitions.back();
  const bool continues_run = before != nullptr && before->topic_id == partition.topic_id &&
                             number(before->id) + 1 == number(partition.id);
  const auto run = continues_run ? std::prev(after) : runs_.insert(after, {partition.id, {}});
  run->partitions.push_back(std::move(partition));
  ++size_;
  return true;
}

void PartitionTable::remove(const std::vector<PartitionId>& all_of_a_topic) {
  for (const PartitionId id : all_of_a_topic) {
    const auto run = std::ranges::lower_bound(runs_, id, {}, &Run::first);
    if (run != runs_.end() && run->first == id) run->partitions.clear();
  }
  std::erase_if(runs_, [](const Run& run) { return run.partitions.empty(); });
  size_ -= all_of_a_topic.size();
}

}  // namespace bellwether::state
