// storage/disk_space.hpp: how much of a member's disk is used, and how much messages may still take (consensus.md S5).
// Threads: a value.
#pragma once

#include <algorithm>
#include <cstdint>

namespace bellwether::storage {

struct DiskSpace {
  // The log and the archive have so many bytes, and could grow to the capacity.
  std::uint64_t used_bytes = 0;
  std::uint64_t capacity_bytes = 0;
  // The file system reports so many free bytes.
  std::uint64_t free_bytes = 0;
  // This much of the capacity is kept for everything but messages.
  std::uint64_t kept_bytes = 0;

  std::uint64_t message_bytes_max() const { return capacity_bytes - kept_bytes; }
  std::uint64_t free_for_messages() const {
    return message_bytes_max() - std::min(message_bytes_max(), used_bytes);
  }
  bool is_nearly_full() const { return used_bytes > 3 * free_for_messages(); }
  // Returns true if so little is left for messages that it is not worth losing a voter whose disk is full already.
  bool is_scarce() const {
    return free_for_messages() < std::max(capacity_bytes / 10, std::uint64_t{1} << 30);
  }
};

// The kept space holds the newest segment, the next one, the cleaner's file, the messages that were in flight, and
// checkpoints. A large disk also keeps enough for a store that grows to its default limit. On a tiny disk the log
// could not turn over, so nothing is kept.
constexpr std::uint64_t space_to_keep(std::uint64_t capacity_bytes, std::uint64_t segment_bytes,
                                      std::uint64_t checkpoint_bytes) {
  if (capacity_bytes < 4 * segment_bytes) return 0;
  const std::uint64_t least = 4 * segment_bytes + std::max(segment_bytes, 2 * checkpoint_bytes);
  const std::uint64_t most = 4 * segment_bytes + std::max(8 * segment_bytes, 4 * checkpoint_bytes);
  return std::min(std::clamp(capacity_bytes / 4, least, most), capacity_bytes / 2);
}

}  // namespace bellwether::storage
