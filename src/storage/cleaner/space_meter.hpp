// storage/cleaner/space_meter.hpp: measures the member's disk space. Segments that are made ahead or about to be
// deleted, and the cleaner's unfinished file, count as free. Otherwise messages would be refused and taken in turns.
// Threads: the cleaner's.
#pragma once

#include <array>
#include <optional>

#include "storage/disk_space.hpp"
#include "storage/log_files.hpp"

namespace bellwether::storage {

class SpaceMeter {
 public:
  SpaceMeter(LogFiles& files, std::uint64_t segment_bytes) : files_(files), segment_bytes_(segment_bytes) {}

  // Returns nullopt if the file system does not tell its free space.
  std::optional<DiskSpace> measure(const Manifest& manifest, std::uint64_t unfinished_bytes,
                                   std::uint64_t now_ms);

 private:
  std::optional<std::size_t> count_segment_files() const;

  LogFiles& files_;
  const std::uint64_t segment_bytes_;
  // Files come and go during a measurement, so the median of the last three counts.
  std::optional<std::array<std::uint64_t, 3>> capacities_;
  std::uint64_t next_sample_ms_ = 0;
};

}  // namespace bellwether::storage
