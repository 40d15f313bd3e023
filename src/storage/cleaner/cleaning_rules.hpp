// storage/cleaner/cleaning_rules.hpp: which files are worth cleaning, and where the node's retention flags cut
// (docs/internals/retention.md, RT3, RT5 and RT11).
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/ids.hpp"
#include "storage/disk_space.hpp"
#include "storage/retention.hpp"

namespace bellwether::storage {

// A packed file or a full segment, which stands for the entries (from, to].
struct Extent {
  std::uint64_t id = 0;
  Index from = 0;
  Index to = 0;
  std::uint64_t bytes = 0;
  std::uint64_t first_ms = 0;
  std::uint64_t latest_ms = 0;

  // Without its usage, all of an extent counts as live.
  bool is_known = false;
  std::uint64_t dead_bytes = 0;
  // These live bytes belong to compacted topics.
  std::uint64_t exempt_bytes = 0;
  // An attempt to rewrite the file has just failed.
  bool is_backing_off = false;
  // These live bytes are about to be trimmed, so copying them would be wasted.
  std::uint64_t expiring_bytes = 0;
  // A wrong clock has dated an entry in the future, so `latest_ms` is that of a later entry (RT24).
  bool is_redated = false;
  // Unlike the estimate of the dead bytes, this flag misses no batch.
  bool has_dead_batch = false;

  bool is_expiring() const { return expiring_bytes > bytes / 64; }
  bool is_dead() const { return dead_bytes == bytes; }
  std::uint64_t live_bytes() const { return bytes - dead_bytes; }
};

struct DiskLayout {
  std::vector<Extent> files;
  // These are the decided segments after the archive's end.
  std::vector<Extent> segments;
  // The rest of the log has so many bytes.
  std::uint64_t tail_bytes = 0;
  std::optional<DiskSpace> space = {};

  std::uint64_t bytes() const;
};

class CleaningRules {
 public:
  struct Choice {
    // The flags delete so many extents, counted through the files and then the segments.
    std::size_t count = 0;
    // The segments that stay have so many bytes that do not count for `--retain-bytes`.
    std::uint64_t uncounted_bytes = 0;
  };

  CleaningRules(const DiskLayout& layout, const Retention& retention, std::uint64_t segment_bytes,
                bool is_low_on_space);

  const DiskLayout& layout() const { return layout_; }
  std::uint64_t segment_bytes() const { return segment_bytes_; }
  bool is_low_on_space() const { return is_low_on_space_; }
  // As at the end of the log, a checkpoint has to stand for twice its size.
  bool pays_for_checkpoint(std::size_t segments, std::uint64_t checkpoint_bytes) const {
    return segments * segment_bytes_ >= 2 * checkpoint_bytes;
  }
  // Returns true if space is low, or if the files exceed `--retain-bytes`.
  bool is_pressed() const { return is_pressed_; }
  Choice choose_cut(std::uint64_t now_ms) const;
  // Returns the oldest segments, as many as the base should pass. Those up to the entry `cut` have to go.
  std::span<const Extent> segments_to_pack(Index cut) const;
  // Returns true if the segments would make a file so small that it has to be merged, and should therefore wait for
  // the next segment (RT3).
  bool would_pack_too_little(std::span<const Extent> segments) const;
  // Returns neighbours that should become one file, or none.
  std::span<const Extent> files_to_rewrite() const;

 private:
  bool is_worth_it(std::uint64_t dead_bytes, std::uint64_t bytes) const;
  std::size_t segments_before_replay() const;
  std::size_t segments_to_pack_early() const;
  std::span<const Extent> deadest_file() const;
  std::uint64_t small_file_bytes() const { return segment_bytes_ / 4; }

  const DiskLayout& layout_;
  const Retention retention_;
  const std::uint64_t segment_bytes_;
  const bool is_low_on_space_;
  bool is_pressed_;
};

}  // namespace bellwether::storage
