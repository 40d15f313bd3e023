// storage/cleaner/purge.hpp: finds the files that may still hold what was dead after one entry
// (docs/internals/retention.md, RT26). The cleaner rewrites them.
// Threads: the cleaner's.
#pragma once

#include <optional>
#include <span>

#include "storage/cleaner/cleaning_rules.hpp"
#include "storage/log_files.hpp"

namespace bellwether::storage {

class Purge {
 public:
  // The cleaner's table has reached `index`, so the files that it packs from now on are clean.
  Purge(LogFiles& files, Index index)
      : files_(files), index_(index), last_stale_id_(files.archive().last_file_id()) {}

  Index index() const { return index_; }
  // Returns the entry that the base has to reach, or nullopt while the newest segment has to end first.
  std::optional<Index> border() const;
  // Returns one packed file that has to be rewritten, or none.
  std::span<const Extent> next_file(const DiskLayout& layout) const;
  std::uint64_t left_bytes(const DiskLayout& layout) const;
  // Looks at the directory itself, since files are removed in the background and that may fail.
  bool is_done(const DiskLayout& layout) const;

 private:
  bool is_stale(const Extent& file) const {
    return file.id <= last_stale_id_ && (file.has_dead_batch || !file.is_known);
  }

  LogFiles& files_;
  const Index index_;
  const std::uint64_t last_stale_id_;
};

}  // namespace bellwether::storage
