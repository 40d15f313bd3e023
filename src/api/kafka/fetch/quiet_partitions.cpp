#include "api/kafka/fetch/quiet_partitions.hpp"

#include <utility>

namespace bellwether::kafka {

// Retention moves a partition's start without waking anybody, so nothing is remembered for long.
std::optional<std::vector<PartitionId>> QuietPartitions::begin(std::chrono::steady_clock::time_point now) {
  woken_ = nullptr;
  last_ = nullptr;
  std::vector<PartitionId> changed = std::exchange(changed_, {});
  if (now - cleared_at_ < std::chrono::seconds(1)) return changed;
  cleared_at_ = now;
  blocks_.clear();
  return std::nullopt;
}

QuietPartitions::Block* QuietPartitions::find(std::uint32_t key) {
  const auto found = blocks_.find(key);
  last_key_ = key;
  return last_ = found == blocks_.end() ? nullptr : &found->second;
}

bool QuietPartitions::add(PartitionId id, const FetchPartition& partition, transport::Semaphore& memory) {
  // This includes the block's wait.
  constexpr std::size_t block_bytes = 1280;
  const std::uint32_t key = number(id) / block_partitions;
  Block* block = find(key);
  if (block == nullptr) {
    auto share = memory.try_acquire(block_bytes);
    if (!share) return false;
    block = &blocks_[key];
    block->memory = std::move(share);
  }
  block->partitions[number(id) % block_partitions] = {partition.log_start_offset, partition.fetch_offset};
  if (std::exchange(block->is_watched, false)) unwatched_.push_back(key);
  return true;
}

void QuietPartitions::watch(service::TopicService& topics, const service::GrantPtr& grant) {
  constexpr int blocks_per_step = 128;
  std::vector<service::ReadPosition> ends;
  for (int left = blocks_per_step; left > 0 && has_unwatched(); --left) {
    const std::uint32_t key = unwatched_.back();
    unwatched_.pop_back();
    // The block's former wait may have ended since the validation, and has then noted the change.
    const auto found = blocks_.find(key);
    if (found == blocks_.end()) continue;
    Block& block = found->second;
    ends.clear();
    for (std::uint32_t at = 0; at < block_partitions; ++at) {
      const std::int64_t end = block.partitions[at].end;
      if (end < 0) continue;
      ends.push_back({.partition = PartitionId{key * block_partitions + at},
                      .offset = static_cast<Offset>(end),
                      .isolation = service::Isolation::uncommitted});
    }
    block.is_watched = true;
    block.wait = topics.wait(ends, grant, [this, key] { on_change(key); });
  }
}

void QuietPartitions::on_change(std::uint32_t key) {
  const auto removed = blocks_.extract(key);
  for (std::uint32_t at = 0; at < block_partitions; ++at) {
    if (removed.mapped().partitions[at].end >= 0)
      changed_.push_back(PartitionId{key * block_partitions + at});
  }
  wake_if_changed();
}

void QuietPartitions::wait(std::function<void()> woken) {
  woken_ = std::move(woken);
  wake_if_changed();
}

void QuietPartitions::wake_if_changed() {
  if (!changed_.empty() && woken_) std::exchange(woken_, nullptr)();
}

}  // namespace bellwether::kafka
