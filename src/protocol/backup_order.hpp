// protocol/backup_order.hpp: checks that the parts of a backup follow each other (docs/internals/backups.md, RT20).
// Threads: values.
#pragma once

#include <optional>

#include "protocol/messages.hpp"

namespace bellwether {

class BackupOrder {
 public:
  explicit BackupOrder(Index last = 0, bool is_in_gap = false) : last_(last), is_in_gap_(is_in_gap) {}

  // Each of these returns false, and changes nothing, if its part cannot come next.
  bool add_entries(const EntryRange& entries) {
    if (!is_after_entry() || entries.previous != last_) return false;
    last_ = entries.end - 1;
    return true;
  }
  bool add_chunk(Index from, Index to) {
    if (snapshot_ || from != last_ || to <= from) return false;
    last_ = to;
    is_in_gap_ = true;
    return true;
  }
  bool add_snapshot_part(const SnapshotChunk& part) {
    const bool is_due = is_in_gap_ ? part.of.index == last_ : last_ == 0;
    if (!is_due || snapshot_.value_or(part.of) != part.of || part.position != snapshot_bytes_) return false;
    snapshot_ = part.of;
    snapshot_bytes_ += part.bytes.size();
    if (snapshot_bytes_ >= part.of.total) *this = BackupOrder(part.of.index);
    return true;
  }

  Index last() const { return last_; }
  bool is_in_snapshot() const { return snapshot_.has_value(); }
  // A whole snapshot counts as its last entry.
  bool is_after_entry() const { return !is_in_gap_ && !snapshot_; }

 private:
  Index last_;
  // Chunks of the archive have come, so a snapshot has to come before any entry.
  bool is_in_gap_;
  std::optional<SnapshotName> snapshot_;
  std::uint64_t snapshot_bytes_ = 0;
};

}  // namespace bellwether
