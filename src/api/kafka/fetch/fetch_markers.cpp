#include "api/kafka/fetch/fetch_markers.hpp"

#include <algorithm>
#include <functional>
#include <unordered_set>

#include "records/abort_filter.hpp"
#include "records/markers.hpp"

namespace bellwether::kafka {
namespace {

// No producer has the id 0, so the marker ends nobody's transaction.
StoredBatch bridge_to(PartitionId partition, Offset next, std::uint64_t time_ms) {
  return {.part = partition,
          .offset = next - 1,
          .count = 1,
          .is_record_batch = true,
          .time_ms = time_ms,
          .bytes = records::control_batch({}, false, time_ms)};
}

// Returns the positions in `from` of the partitions in which the read has moved on without a batch.
std::vector<std::size_t> passed_without_batch(std::span<const PlannedPartition> from,
                                              const service::ReadResult& read) {
  std::unordered_set<PartitionId> with_batches;
  for (const StoredBatch& batch : read.batches) with_batches.insert(batch.part);
  std::vector<std::size_t> passed;
  for (std::size_t at = 0; at < from.size(); ++at) {
    const service::PartitionResult& partition = read.partitions[at];
    if (partition.error == service::ReadError::none && partition.next > from[at].offset &&
        !with_batches.contains(from[at].partition))
      passed.push_back(at);
  }
  return passed;
}

}  // namespace

std::vector<std::size_t> bridge_omitted(std::span<const PlannedPartition> from, const state::Topics& topics,
                                        service::ReadResult& read) {
  if (std::ranges::any_of(read.batches, records::is_omitted)) {
    std::unordered_set<PartitionId> seen;
    for (std::size_t at = read.batches.size(); at-- > 0;) {
      StoredBatch& batch = read.batches[at];
      if (seen.insert(batch.part).second && records::is_omitted(batch))
        batch = bridge_to(batch.part, batch.next(), batch.time_ms);
    }
    std::erase_if(read.batches, records::is_omitted);
  }
  std::vector<std::size_t> gaps;
  for (const std::size_t at : passed_without_batch(from, read)) {
    const state::Partition* partition = topics.find(from[at].partition);
    if (partition != nullptr && from[at].offset < partition->copied_end()) {
      read.batches.push_back(
          bridge_to(partition->id, partition->gaps.lowest(read.partitions[at].next), partition->passed_ms));
    } else {
      gaps.push_back(at);
    }
  }
  return gaps;
}

std::vector<std::size_t> remove_markers(std::span<const PlannedPartition> from, service::ReadResult& read) {
  if (std::erase_if(read.batches, std::not_fn(records::has_messages)) == 0) return {};
  std::vector<std::size_t> passed = passed_without_batch(from, read);
  std::erase_if(passed, [&read](std::size_t at) {
    return read.partitions[at].next >= read.partitions[at].bounds.end_offset;
  });
  return passed;
}

}  // namespace bellwether::kafka
