// api/kafka/share/job_packing.hpp: takes the locked records of a `take` out of their batches, and gives each its receipt.
// Cost:    the batches are decompressed, one at a time.
// Threads: any.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/kafka/share/share_queue.hpp"
#include "base/cost.hpp"
#include "protocol/job_calls.hpp"
#include "protocol/packets.hpp"

namespace bellwether::kafka {

struct LockedJobs {
  std::vector<StoredBatch> batches;
  ShareQueue::Acquired acquired;
  // The map has each acquired partition's number within its topic.
  std::map<PartitionId, std::uint32_t> numbers;
  LockOwner owner = LockOwner::none;
  std::string receipt_scope;

  Cost cost() const;
};

struct PackedJobs {
  JobsAnswer answer;
  // These receipts belong to the jobs of the answer.
  std::vector<JobReceipt> sent = {};
  // Compaction has removed these records from their batches.
  std::vector<JobReceipt> holes = {};
  // A response cannot carry these records, because they are too large or unreadable. Each has the reason of its failure.
  std::vector<std::pair<JobReceipt, std::string>> undeliverable = {};
  // These records did not fit into the response, which has limits::share_fetch_bytes_max and one more record.
  std::vector<JobReceipt> left_over = {};
};

PackedJobs pack_jobs(const LockedJobs& locked);

}  // namespace bellwether::kafka
