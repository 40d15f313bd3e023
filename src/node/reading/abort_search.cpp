#include "node/reading/abort_search.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace bellwether::node {

AbortSearch::AbortSearch(storage::GroupPicker batches, Filters filters)
    : batches_(std::move(batches)), filters_(std::move(filters)) {
  for (const StoredGroup& batch : batches_.groups()) {
    if (const auto found = filters_.find(batch.part); found != filters_.end()) found->second.add(batch);
  }
  std::erase_if(filters_, [](const auto& each) { return !each.second.wants(); });
  for (const auto& [partition, filter] : filters_) unfinished_.push_back(partition);
}

std::vector<storage::PartWant> AbortSearch::next_round() {
  std::vector<storage::PartWant> wants;
  for (const PartId partition : std::exchange(unfinished_, {})) {
    const records::AbortFilter& filter = filters_.at(partition);
    wants.push_back({.part = txn::abort_list_of(partition),
                     .offset = filter.wants().value(),
                     .until = filter.aborts_end(),
                     .bytes_left = list_bytes_max_});
  }
  list_bytes_max_ = std::min(8 * list_bytes_max_, round_limits.bytes_max);
  return wants;
}

void AbortSearch::take(storage::GroupPicker& items) {
  std::set<PartId> broken;
  for (const StoredGroup& item : items.groups()) {
    records::AbortFilter& filter = filters_.at(txn::partition_of(item.part));
    if (filter.wants() && !filter.take(item)) broken.insert(item.part);
  }
  for (const storage::PartWant& list : items.wants()) {
    const PartId partition = txn::partition_of(list.part);
    const auto position = filters_.at(partition).wants();
    if (!position) continue;
    if (list.state == storage::PartWant::State::unreadable) {
      give_up(partition, items.damage());
    } else if (list.offset >= list.until || broken.contains(list.part)) {
      give_up(partition,
              "the abort of a transaction is missing at offset " + std::to_string(*position) + " or later");
    } else {
      unfinished_.push_back(partition);
    }
  }
}

// The want loses its progress, so that the next read begins where this one did.
void AbortSearch::give_up(PartId partition, const std::string& why) {
  storage::PartWant& want =
      *std::ranges::lower_bound(batches_.wants(), partition, {}, &storage::PartWant::part);
  want.offset = 0;
  want.has_group = false;
  batches_.give_up(want, why);
}

storage::GroupPicker& AbortSearch::finish() {
  std::erase_if(batches_.groups(), [this](const StoredGroup& batch) {
    const auto found = filters_.find(batch.part);
    return found != filters_.end() && found->second.wants();
  });
  for (StoredGroup& batch : batches_.groups()) {
    if (const auto found = filters_.find(batch.part); found != filters_.end()) found->second.apply(batch);
  }
  return batches_;
}

}  // namespace bellwether::node
