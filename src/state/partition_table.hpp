// state/partition_table.hpp: the partitions of all topics but `messages`, by id.
// Partitions that were created together have consecutive ids, and share one array. A pass over 10,000 of them
// therefore reads memory in order, while a hash table would miss the cache once for each (CA1).
// Threads: a value. A pointer is valid until the next add() or remove().
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
#include <vector>

#include "state/partition.hpp"

namespace bellwether::state {

class PartitionTable {
 public:
  // A run has partitions of one topic with consecutive ids, and is never empty.
  struct Run {
    PartitionId first{};
    std::vector<Partition> partitions;
  };

  // These two functions return null for an unknown id.
  const Partition* find(PartitionId id) const { return find_in(runs_, id); }
  Partition* find(PartitionId id) { return find_in(runs_, id); }
  // The runs ascend by id.
  std::span<const Run> runs() const { return runs_; }
  std::size_t size() const { return size_; }

  // Returns false if the id is taken.
  bool add(Partition partition);
  void remove(const std::vector<PartitionId>& all_of_a_topic);

 private:
  static auto find_in(auto& runs, PartitionId id) -> decltype(runs.front().partitions.data()) {
    const auto after = std::ranges::upper_bound(runs, id, {}, &Run::first);
    if (after == runs.begin()) return nullptr;
    auto& run = *std::prev(after);
    const std::size_t position = number(id) - number(run.first);
    return position < run.partitions.size() ? &run.partitions[position] : nullptr;
  }

  std::vector<Run> runs_;
  std::size_t size_ = 0;
};

}  // namespace bellwether::state
