// node/reading/misdated_batches.hpp: searches partitions by time, although a wrong clock has dated some batches in the
// future. Such a run of batches is at least as old as the next batch with a credible time, and as its discovery by this
// member (docs/internals/retention.md, RT24).
// Cost:    each run is read once, and then costs a search one more round.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "base/lifetime.hpp"
#include "node/reading/partition_reads.hpp"

namespace bellwether::node {

class MisdatedBatches {
 public:
  MisdatedBatches(asio::io_context& io, const Engine& engine, PartitionReads& partitions)
      : io_(io), engine_(engine), partitions_(partitions) {}

  // Works like TopicService::find_times().
  void find_times(std::vector<service::TimeLookup> wanted, PartitionReads::OnTimes done);

 private:
  struct Run {
    Offset first = 0;
    // This is the time of the batch after the run, if there was one.
    std::optional<std::uint64_t> next_ms;
    std::chrono::steady_clock::time_point found_at;
  };

  void on_found(std::vector<service::TimeLookup> wanted, std::vector<service::OffsetAndTime> times,
                PartitionReads::OnTimes done);
  // Returns false if the end of a run could not be found.
  bool remember(const std::vector<service::TimeLookup>& starts,
                const std::vector<service::OffsetAndTime>& ends);

  asio::io_context& io_;
  const Engine& engine_;
  PartitionReads& partitions_;
  // The key has the partition and the run's end.
  std::map<std::pair<PartitionId, Offset>, Run> runs_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
