// node/reading/abort_search.hpp: holds the batches of a committed read while the abort lists of its partitions are
// searched, in rounds of bounded size (docs/internals/transactions.md, TX11).
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "records/abort_filter.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::node {

class AbortSearch {
 public:
  // Only these partitions of the read are filtered.
  using Filters = std::map<PartitionId, records::AbortFilter>;

  static constexpr storage::BatchPicker::Limits round_limits{.bytes_max = 32 * 1024, .batches_max = 1024};

  AbortSearch(storage::BatchPicker batches, Filters filters);

  bool is_done() const { return unfinished_.empty(); }
  std::vector<storage::WantedPartition> next_round();
  void take(storage::BatchPicker& items);
  // Omits the aborted batches. A partition whose list could not be followed is unreadable, and has no batches.
  storage::BatchPicker& finish();

 private:
  void give_up(PartitionId partition, const std::string& why);

  storage::BatchPicker batches_;
  Filters filters_;
  std::vector<PartitionId> unfinished_;
  // Each item may cost a read of its entry, and the first one often suffices. So the rounds begin small.
  std::size_t list_bytes_max_ = 32;
};

}  // namespace bellwether::node
