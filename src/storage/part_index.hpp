// storage/part_index.hpp: for each named part, the entries of one segment that have its messages. `messages` has no list: its offsets
// stand in the points of the SegmentIndex.
// Bounds:  32 bytes for each entry and part, which is less than the group takes in the segment.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/ids.hpp"

namespace bellwether::storage {

// The entries [first, end).
struct EntryRun {
  Index first = 0;
  Index end = 0;

  friend bool operator==(const EntryRun&, const EntryRun&) = default;
};

// The messages of one part in one entry.
struct PartPoint {
  Index index = 0;
  std::uint64_t position = 0;  // of the record that appends the entry, in the log
  Offset offset = 0;           // of the first message
  std::uint32_t count = 0;
  std::uint32_t record_bytes = 0;

  Offset next() const { return offset + count; }
  friend bool operator==(const PartPoint&, const PartPoint&) = default;
};

// Looks for a part's entries among `entries` that have messages from `offset` on.
struct PartQuery {
  PartId part{};
  Offset offset = 0;
  EntryRun entries;
  std::size_t points_max = 1;
};

// What one segment answers to a PartQuery.
struct PartFinding {
  // The segment has such entries, and their messages begin at this offset or later.
  std::optional<Offset> begins;
  std::vector<PartPoint> points;  // the first ones
  Index passed = 0;               // the part's last entry that ends before the offset; 0 if none is known
  std::vector<EntryRun> unread;   // all of the segment, as in PartIndex
};

class PartIndex {
 public:
  using Lists = std::unordered_map<PartId, std::vector<PartPoint>>;

  void append(Index index, const Entry& entry, std::uint64_t position);
  // These entries cannot be read, so they may have messages of any part.
  void append_unread(const EntryRun& entries);
  void truncate(Index from);

  bool is_empty() const { return lists_.empty() && unread_.empty(); }
  PartFinding find(const PartQuery& query) const;
  const Lists& lists() const { return lists_; }  // none is empty
  const std::vector<EntryRun>& unread() const { return unread_; }
  // For an index that is read from its file, list by list. The list is not empty.
  void put_list(PartId part, std::vector<PartPoint> list);

 private:
  Lists lists_;
  std::vector<EntryRun> unread_;
  Index last_ = 0;  // no list has a later entry
};

}  // namespace bellwether::storage
