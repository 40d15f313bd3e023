// api/kafka/fetch/quiet_partitions.hpp: remembers which of a connection's partitions are read to their end, and watches
// them from one Fetch to the next (KA15). A request then neither looks them up, nor reads them, nor registers
// with them. This also serves librdkafka, which has no fetch sessions.
//
// Partitions with neighbouring ids share a block and one wait. A change to any of them removes the block,
// and the next validation adds those that are still quiet.
// Threads: the I/O thread.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include "api/kafka/fetch/fetch_messages.hpp"
#include "service/topic_service.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::kafka {

class QuietPartitions {
 public:
  static constexpr std::uint32_t block_partitions = 16;

  // A validation calls begin(), then fill() or add() for each partition, and then watch() until none is
  // unwatched. A change in between is not missed, because a wait for an outdated offset ends at once.
  // begin() returns the partitions that have stopped being quiet since its last call, or nullopt if all have.
  std::optional<std::vector<PartitionId>> begin(std::chrono::steady_clock::time_point now);
  // Sets the partition's offsets and returns true if it is known to end at its fetch_offset.
  // It is inline, because it runs for every partition of every request without a session.
  bool fill(PartitionId id, FetchPartition& partition) {
    const std::uint32_t key = number(id) / block_partitions;
    const Block* block = last_ != nullptr && key == last_key_ ? last_ : find(key);
    if (block == nullptr) return false;
    const Offsets& known = block->partitions[number(id) % block_partitions];
    if (known.end < 0 || known.end != partition.fetch_offset) return false;
    partition.log_start_offset = known.start;
    partition.high_watermark = partition.last_stable_offset = known.end;
    return true;
  }
  // Takes a partition that ends at its fetch_offset, and has no open transaction.
  // Returns false if there is no memory for it.
  bool add(PartitionId id, const FetchPartition& partition, transport::Semaphore& memory);
  bool has_unwatched() const { return !unwatched_.empty(); }
  // Watches as many of the added partitions as fit into one step (CA1).
  void watch(service::TopicService& topics, const service::GrantPtr& grant);

  // Calls `woken` once, possibly at once, when a partition has changed since begin().
  void wait(std::function<void()> woken);

 private:
  struct Offsets {
    std::int64_t start = -1;
    std::int64_t end = -1;
  };
  struct Block {
    std::array<Offsets, block_partitions> partitions;
    bool is_watched = true;
    Subscription wait;
    transport::Semaphore::Permit memory;
  };

  // Returns null if there is no such block.
  Block* find(std::uint32_t key);
  void on_change(std::uint32_t key);
  void wake_if_changed();

  std::unordered_map<std::uint32_t, Block> blocks_;
  std::vector<std::uint32_t> unwatched_;
  // Requests mostly list partitions in order, so fill() tries the last block first.
  Block* last_ = nullptr;
  std::uint32_t last_key_ = 0;
  std::chrono::steady_clock::time_point cleared_at_;
  std::vector<PartitionId> changed_;
  std::function<void()> woken_;
};

}  // namespace bellwether::kafka
