// node/engine/entry_cache.hpp: the newest entries of the log in memory, without a gap up to its end. What is not
// durable yet is always here; older entries stay as long as they fit into the bound, so that peers and
// tails that keep up never touch the disk.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/ids.hpp"
#include "replication/record.hpp"

namespace bellwether::node {

class EntryCache {
 public:
  static constexpr std::size_t bytes_max_default = 64 * 1024 * 1024;

  // A log that ends at `last`, all of it durable and none of it here.
  explicit EntryCache(Index last, std::size_t bytes_max = bytes_max_default)
      : bytes_max_(bytes_max), first_(last + 1) {}

  void on_record(const replication::Record& record);  // every record that goes to the disk, in order
  void on_durable(Index upto);                        // lets older entries go
  void on_decided(Index index, Offset offset);        // every decided entry, in order

  Index first() const { return first_; }                  // of what is here
  Index end() const { return first_ + entries_.size(); }  // one behind the log's last entry
  bool has(Index index) const { return index >= first_ && index < end(); }
  const EntryPtr& at(Index index) const;  // has(index)
  // Of [from, to), all of them here, as many as fit into bytes_max, at least one.
  std::vector<EntryPtr> copy(Index from, Index to, std::size_t bytes_max) const;
  std::size_t bytes() const { return bytes_; }

  // The entry that brings this decided message and its own first message's offset; none: not here.
  std::optional<std::pair<Index, Offset>> bringing(Offset offset) const;
  std::optional<Offset> offset_of(Index index) const;  // of its first message; none: not decided, or not here

  // These three know the decided entries alone, and any part.
  // Returns the offset of the part's first message here. Nullopt, or the part's next offset, says that none is here.
  std::optional<Offset> first_offset(PartId part) const;
  // Returns the first entry from `from` on that has messages of the part from `offset` on.
  std::optional<Index> next_entry(PartId part, Offset offset, Index from) const;
  // Returns an entry before which all entries here are older than `time_ms`.
  Index before_time(std::uint64_t time_ms) const;

 private:
  struct Decided {
    Offset offset = 0;
    // The clocks of leaders may step back, so this is the latest time of this entry and of all before it.
    std::uint64_t latest_ms = 0;
  };
  // The messages of one named part in one entry.
  struct PartEntry {
    Index index = 0;
    Offset offset = 0;
    Offset next = 0;
    // The partition's abort list ends here after this entry. Its items share the entries and the offsets of their
    // markers, so an abort need not make thousands of further lists (TX17).
    Offset aborts_end = 0;
  };

  // Even a deque of one element takes 600 bytes, and a pass over thousands of them takes milliseconds (CA1). So a
  // list begins as a vector, and becomes a deque before removing its first element gets costly.
  using PartEntries = std::variant<std::vector<PartEntry>, std::deque<PartEntry>>;

  void list_batch(Index index, const Group& group);
  void forget_parts_of_first();
  void append(const replication::AppendRecord& record);
  void truncate(Index from);
  void install(Index base);
  void drop_surplus();

  std::size_t bytes_max_;
  Index first_;
  Index durable_ = 0;
  std::deque<EntryPtr> entries_;
  // Each decided entry from offsets_first_ on has an element here.
  std::deque<Decided> offsets_;
  Index offsets_first_ = 0;
  // The same entries are listed here by their named parts. No list is empty.
  std::unordered_map<PartId, PartEntries> parts_;
  std::size_t bytes_ = 0;
};

}  // namespace bellwether::node
