#include "api/kafka/quiet_partitions.hpp"

#include <utility>

namespace bellwether::kafka {

// Retention moves a partition's start without waking anybody, so nothing is remembered for long.
void QuietPartitions::begin(std::chrono::steady_clock::time_point now) {
  has_changed_ = false;
  woken_ = nullptr;
  last_ = nullptr;
  if (now - cleared_at_ < std::chrono::seconds(1)) return;
  cleared_at_ = now;
  blocks_.clear();
}

QuietPartitions::Block* QuietPartitions::find(std::uint32_t key) {
  if (last_ != nullptr && key == last_key_) return last_;
  const auto found = blocks_.find(key);
  last_key_ = key;
  return last_ = found == blocks_.end() ? nullptr : &found->second;
}

bool QuietPartitions::fill(PartId id, FetchPartition& partition) {
  const Block* block = find(number(id) / block_partitions);
  if (block == nullptr) return false;
  const Offsets& known = block->partitions[number(id) % block_partitions];
  if (known.end < 0 || known.end != partition.fetch_offset) return false;
  partition.log_start_offset = known.start;
  partition.high_watermark = partition.last_stable_offset = known.end;
  return true;
}

bool QuietPartitions::add(PartId id, const FetchPartition& partition, Quota& memory) {
  // This includes the block's wait.
  constexpr std::size_t block_bytes = 1280;
  const std::uint32_t key = number(id) / block_partitions;
  Block* block = find(key);
  if (block == nullptr) {
    auto share = memory.take(block_bytes);
    if (!share) return false;
    block = &blocks_[key];
    block->memory = std::move(share);
  }
  block->partitions[number(id) % block_partitions] = {partition.log_start_offset, partition.fetch_offset};
  if (std::exchange(block->is_watched, false)) unwatched_.push_back(key);
  return true;
}

void QuietPartitions::watch(service::LogService& logs, const service::GrantPtr& grant) {
  constexpr int blocks_per_step = 128;
  std::vector<service::PartFrom> ends;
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
      ends.push_back({.part = PartId{key * block_partitions + at},
                      .offset = static_cast<Offset>(end),
                      .isolation = service::Isolation::uncommitted});
    }
    block.is_watched = true;
    block.wait = logs.wait(ends, grant, [this, key] {
      has_changed_ = true;
      wake_if_changed();
      blocks_.erase(key);
    });
  }
}

void QuietPartitions::wait(std::function<void()> woken) {
  woken_ = std::move(woken);
  wake_if_changed();
}

void QuietPartitions::wake_if_changed() {
  if (has_changed_ && woken_) std::exchange(woken_, nullptr)();
}

}  // namespace bellwether::kafka
