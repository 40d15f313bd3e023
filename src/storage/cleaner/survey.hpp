// storage/cleaner/survey.hpp: finds out how much of each file is dead. A sweep reads the usage of all files.
// Between sweeps only new files are measured, which is safe because dead data stays dead.
// Threads: the cleaner's.
#pragma once

#include <map>
#include <optional>
#include <unordered_map>

#include "storage/cleaner/batch_source.hpp"
#include "storage/cleaner/cleaning_rules.hpp"
#include "storage/cleaner/disk_report.hpp"

namespace bellwether::storage {

class Survey {
 public:
  struct Terms {
    const Manifest& manifest;
    const state::LiveTable& table;
    Index settled = 0;
    // A partition's partly expired batches usually count as live, because the rest will soon expire, too.
    bool counts_partly_dead = false;
    std::uint64_t agreed_ms = 0;
  };

  Survey(LogFiles& files, BatchSource& source) : files_(files), source_(source) {}

  DiskLayout layout(const Terms& terms);
  DiskReport sweep(const Terms& terms);
  // Estimates the part of the newest segment that is written.
  Extent newest_segment(const Terms& terms);
  // Returns how long to wait after the last sweep, so that sweeps take a small share of a core.
  std::uint64_t pause_ms() const { return (packed_.size() + segments_.size()) / 4 + lines_ / 250; }
  // Returns true if the last sweep counted on further appends. They may never come, so the sweep has to be repeated.
  bool expects_growth() const { return expects_growth_; }
  void on_scanned(std::uint64_t segment) { segments_.erase(segment); }

 private:
  // A sweep goes from the newest file to the oldest, and has met so much of a partition.
  struct Met {
    Offset first = 0;
    std::uint64_t bytes = 0;
    // So many of these bytes were appended within the last seconds.
    std::uint64_t recent_bytes = 0;
  };

  void redate(DiskLayout& layout, const Terms& terms);
  std::optional<std::uint64_t> time_of_entry(Index index);
  void measure(Extent& extent, std::uint64_t used_bytes, const Usage& usage, const Terms& terms);
  bool is_outgrown_soon(const UsageLine& line, const state::LiveRange& range) const;
  void add_to_report(const Usage& usage, const Terms& terms, bool is_recent);

  LogFiles& files_;
  BatchSource& source_;
  std::map<std::uint64_t, Extent> packed_;
  std::map<std::uint64_t, Extent> segments_;
  std::map<Index, std::optional<std::uint64_t>> entry_times_;
  std::uint64_t lines_ = 0;
  bool expects_growth_ = false;
  // These two are used during a sweep.
  std::optional<DiskReport> report_;
  std::unordered_map<PartitionId, Met> met_;
};

}  // namespace bellwether::storage
