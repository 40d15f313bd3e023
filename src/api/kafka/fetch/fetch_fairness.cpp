#include "api/kafka/fetch/fetch_fairness.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <utility>

namespace bellwether::kafka {
namespace {

constexpr Offset beyond_any_end = std::numeric_limits<Offset>::max();

// Returns for each partition whether the read has given it a batch or an error.
std::vector<bool> served_by(std::span<const PlannedPartition> all, const service::ReadResult& read) {
  std::vector<PartitionId> with_batches;
  for (const StoredBatch& batch : read.batches) with_batches.push_back(batch.part);
  std::ranges::sort(with_batches);
  std::vector<bool> served(all.size());
  for (std::size_t at = 0; at < all.size(); ++at) {
    const service::PartitionResult& partition = read.partitions[at];
    served[at] = partition.error != service::ReadError::none ||
                 std::ranges::binary_search(with_batches, all[at].partition);
  }
  return served;
}

}  // namespace

std::size_t bytes_read(const service::ReadResult& read) {
  std::size_t bytes = 0;
  for (const StoredBatch& batch : read.batches) bytes += batch.bytes.size();
  return bytes;
}

std::optional<PlannedRead> FetchFairness::first_read(std::span<const PlannedPartition> all,
                                                     std::size_t bytes_max) const {
  if (std::ranges::count_if(all, &PlannedPartition::has_unread) < 2) return std::nullopt;
  std::vector<std::size_t> chosen;
  for (std::size_t at = 0; at < all.size(); ++at) {
    if (!all[at].has_unread) continue;
    // A client that opens a connection per fetch has no rounds, and relies on its request's order (KIP-74).
    if (has_responded_ ? std::ranges::binary_search(round_, all[at].partition) : chosen.empty())
      chosen.push_back(at);
  }
  if (has_responded_) bytes_max /= 2;
  if (chosen.empty()) return std::nullopt;
  PlannedRead read{{all.begin(), all.end()}, bytes_max};
  for (service::ReadPosition& partition : read.partitions) partition.offset = beyond_any_end;
  for (const std::size_t at : chosen)
    read.partitions[at] = {all[at].partition, all[at].offset,
                           std::min(all[at].bytes_max, bytes_max / chosen.size()), all[at].isolation};
  return read;
}

void FetchFairness::on_response(std::span<const PlannedPartition> all, const service::ReadResult& read) {
  has_responded_ = true;
  const auto has_more = [all](const service::PartitionResult& partition) {
    return partition.next < partition.bounds.end(all.front().isolation);
  };
  if (std::ranges::none_of(read.partitions, has_more)) return round_.clear();
  const std::vector<bool> served = served_by(all, read);
  std::vector<PartitionId> left_out;
  for (std::size_t at = 0; at < all.size(); ++at) {
    if (!served[at] && has_more(read.partitions[at])) left_out.push_back(all[at].partition);
  }
  std::ranges::sort(left_out);
  // No partition joins a round that has begun, so every round ends.
  std::vector<PartitionId> rest;
  std::ranges::set_intersection(left_out, round_, std::back_inserter(rest));
  round_ = rest.empty() ? std::move(left_out) : std::move(rest);
}

PlannedRead second_read(std::span<const PlannedPartition> all, const service::ReadResult& first,
                        std::size_t bytes_max) {
  PlannedRead read{{all.begin(), all.end()}, bytes_max - std::min(bytes_max, bytes_read(first))};
  const std::vector<bool> served = served_by(all, first);
  for (std::size_t at = 0; at < all.size(); ++at) {
    if (served[at]) read.partitions[at].offset = beyond_any_end;
  }
  return read;
}

service::ReadResult join_reads(std::span<const PlannedPartition> all, service::ReadResult first,
                               std::optional<service::ReadResult> second, std::size_t bytes_max) {
  // A read always returns its first batch, but only the first batch of a response may exceed the limit.
  if (second && !first.batches.empty() && bytes_read(first) + bytes_read(*second) > bytes_max) second.reset();
  const std::vector<bool> served = served_by(all, first);
  for (std::size_t at = 0; at < all.size(); ++at) {
    service::PartitionResult& partition = first.partitions[at];
    if (served[at]) continue;
    if (second) partition = second->partitions[at];
    if (partition.next == beyond_any_end) partition.next = all[at].offset;
  }
  if (!second) return first;
  std::ranges::move(second->batches, std::back_inserter(first.batches));
  using Leases = std::pair<Reservation, Reservation>;
  first.lease = std::make_shared<Leases>(std::move(first.lease), std::move(second->lease));
  return first;
}

}  // namespace bellwether::kafka
