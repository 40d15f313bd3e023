#include "node/reading/abort_search.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace bellwether::node {

AbortSearch::AbortSearch(storage::BatchPicker batches, Filters filters)
    : batches_(std::move(batches)), filters_(std::move(filters)) {
  for (const StoredBatch& batch : batches_.batches()) {
    if (const auto found = filters_.find(batch.part); found != filters_.end()) found->second.add(batch);
  }
  std::erase_if(filters_, [](const auto& each) { return !each.second.wants(); });
  for (const auto& [partition, filter] : filters_) unfinished_.push_back(partition);
}

std::vector<storage::WantedPartition> AbortSearch::next_round() {
  std::vector<storage::WantedPartition> wants;
  for (const PartitionId partition : std::exchange(unfinished_, {})) {
    const records::AbortFilter& filter = filters_.at(partition);
    wants.push_back({.partition = txn::abort_list_of(partition),
                     .offset = filter.wants().value(),
                     .until = filter.aborts_end(),
                     .bytes_left = list_bytes_max_});
  }
  list_bytes_max_ = std::min(8 * list_bytes_max_, round_limits.bytes_max);
  return wants;
}

void AbortSearch::take(storage::BatchPicker& items) {
  std::set<PartitionId> broken;
  for (const StoredBatch& item : items.batches()) {
    records::AbortFilter& filter = filters_.at(txn::partition_of(item.part));
    if (filter.wants() && !filter.take(item)) broken.insert(item.part);
  }
  for (const storage::WantedPartition& list : items.wants()) {
    const PartitionId partition = txn::partition_of(list.partition);
    const auto position = filters_.at(partition).wants();
    if (!position) continue;
    if (list.state == storage::WantedPartition::State::unreadable) {
      give_up(partition, items.damage());
    } else if (list.offset >= list.until || broken.contains(list.partition)) {
      give_up(partition,
              "the abort of a transaction is missing at offset " + std::to_string(*position) + " or later");
    } else {
      unfinished_.push_back(partition);
    }
  }
}

// The want loses its progress, so that the next read begins where this one did.
void AbortSearch::give_up(PartitionId partition, const std::string& why) {
  storage::WantedPartition& want =
      *std::ranges::lower_bound(batches_.wants(), partition, {}, &storage::WantedPartition::partition);
  want.offset = 0;
  want.has_batch = false;
  batches_.give_up(want, why);
}

storage::BatchPicker& AbortSearch::finish() {
  std::erase_if(batches_.batches(), [this](const StoredBatch& batch) {
    const auto found = filters_.find(batch.part);
    return found != filters_.end() && found->second.wants();
  });
  for (StoredBatch& batch : batches_.batches()) {
    if (const auto found = filters_.find(batch.part); found != filters_.end()) found->second.apply(batch);
  }
  return batches_;
}

}  // namespace bellwether::node
