// node/report/disk_outlook.hpp: decides whether an operator has to act before a disk is full.
// Threads: none, no state.
#pragma once

#include <algorithm>
#include <cstdint>

#include "storage/disk_space.hpp"

namespace bellwether::node {

struct DiskOutlook {
  bool is_filling = false;
  // Files other than the node's take this much of the disk. It is 0 unless they take more than the node does.
  std::uint64_t foreign_bytes = 0;
};

// Dead data counts as free, because the cleaner frees it by itself. `disk_bytes` is 0 if the size is unknown.
inline DiskOutlook outlook_of(storage::DiskSpace space, std::uint64_t dead_bytes, std::uint64_t disk_bytes) {
  constexpr std::uint64_t plenty_bytes = std::uint64_t{10} << 30;
  dead_bytes = std::min(dead_bytes, space.used_bytes);
  space.used_bytes -= dead_bytes;
  const std::uint64_t foreign = disk_bytes - std::min(disk_bytes, space.capacity_bytes);
  if (foreign <= std::max(space.used_bytes, disk_bytes / 4)) return {space.is_nearly_full(), 0};
  const std::uint64_t left = std::min(space.free_for_messages(), space.free_bytes + dead_bytes);
  return {space.is_nearly_full() || left < std::min(disk_bytes / 10, plenty_bytes), foreign};
}

}  // namespace bellwether::node
