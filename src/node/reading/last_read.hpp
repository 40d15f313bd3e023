// node/reading/last_read.hpp: the result of the last small read that reached the end of one partition. All
// consumers that keep up with a partition make the same read, so only the first of them has to search.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <cstddef>

#include "service/topic_reads.hpp"

namespace bellwether::node {

class LastRead {
 public:
  // `read` began at `from` and has `bytes` in its batches.
  void remember(const service::ReadPosition& from, bool has_runs, const service::ReadResult& read,
                std::size_t bytes) {
    const service::PartitionResult& partition = read.partitions.front();
    // A filter may have omitted batches that other reads need.
    if (from.timestamps.is_set() || read.batches.empty() || partition.error != service::ReadError::none ||
        partition.next != partition.bounds.end(from.isolation))
      return;
    from_ = from;
    has_runs_ = has_runs;
    bytes_ = bytes;
    read_.batches = read.batches;
    read_.partitions = read.partitions;
  }

  // Returns null unless the remembered result is the one that this read would have.
  const service::ReadResult* find(const service::ReadPosition& from, const service::ReadLimits& limits,
                                  const service::PartitionBounds& bounds) const {
    const bool is_same = !read_.batches.empty() && from.partition == read_.batches.front().part &&
                         from.offset == from_.offset && from.isolation == from_.isolation &&
                         bounds == read_.partitions.front().bounds && limits.wants_runs == has_runs_;
    const bool fits =
        bytes_ <= std::min(from.bytes_max, limits.bytes_max) && read_.batches.size() <= limits.batches_max;
    return is_same && fits ? &read_ : nullptr;
  }

 private:
  service::ReadPosition from_;
  bool has_runs_ = false;
  std::size_t bytes_ = 0;
  service::ReadResult read_;
};

}  // namespace bellwether::node
