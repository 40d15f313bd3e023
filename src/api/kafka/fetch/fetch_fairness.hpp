// api/kafka/fetch/fetch_fairness.hpp: shares one connection's Fetch responses fairly among its partitions (KA12).
//
// A read returns batches in the order of the replicated log, which is cheap because partitions share its
// entries. But a backlog would fill every response and starve partitions with newer records. So the
// partitions that a response left out form a round. Later fetches read these first, until each has had a
// batch.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "service/topic_reads.hpp"

namespace bellwether::kafka {

struct FetchPartition;

struct PlannedPartition : service::ReadPosition {
  bool has_unread = false;
  // The partition's result goes to this entry of the request. A read ahead has none.
  FetchPartition* entry = nullptr;
};

// Each read lists all partitions of the fetch in the same order. Those to be skipped start past any end.
struct PlannedRead {
  std::vector<service::ReadPosition> partitions;
  std::size_t bytes_max = 0;
};

class FetchFairness {
 public:
  // Returns nullopt if one read is enough.
  std::optional<PlannedRead> first_read(std::span<const PlannedPartition> all, std::size_t bytes_max) const;
  // Records which partitions the response leaves out.
  void on_response(std::span<const PlannedPartition> all, const service::ReadResult& read);

  // If the last fetch got no memory in time, this is when it began to wait. The connection's next
  // fetch keeps that position in the queue.
  std::optional<std::chrono::steady_clock::time_point> waits_since;

 private:
  // The partitions that still wait for their turn, in ascending order.
  std::vector<PartitionId> round_;
  bool has_responded_ = false;
};

// Returns the read that fills the rest of the response with the partitions that the first read did not serve.
PlannedRead second_read(std::span<const PlannedPartition> all, const service::ReadResult& first,
                        std::size_t bytes_max);

// Combines both results as if `all` had been read once. The second is dropped if it does not fit.
service::ReadResult join_reads(std::span<const PlannedPartition> all, service::ReadResult first,
                               std::optional<service::ReadResult> second, std::size_t bytes_max);

std::size_t bytes_read(const service::ReadResult& read);

}  // namespace bellwether::kafka
