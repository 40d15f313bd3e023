// api/kafka/share/key_order.hpp: the keys of a partition's unfinished records, which decide whose turn it is (OR1). The
// keys are learned in the order of their offsets, and are never stored.
// Cost:    mark_heads() is linear in the records. Finishing a record costs nothing here, because one step may
//          acknowledge 80,000 of them (CA1).
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <utility>
#include <vector>

#include "api/kafka/share/record_keys.hpp"
#include "base/assert.hpp"

namespace bellwether::kafka {

class KeyOrder {
 public:
  // The keys of all records before this offset are known.
  Offset known_end() const { return known_end_; }

  void add(Offset offset, RecordKey key) {
    BELLWETHER_ASSERT(offset >= known_end_);
    known_end_ = offset + 1;
    if (key != RecordKey::none) keyed_.push_back({offset, key});
  }

  // Sets `is_head` of each slot whose key is known, and which no earlier slot blocks. A record with a removed key blocks
  // all later ones that have a key. The slots ascend by `offset`, and the keys of records without a slot are forgotten.
  template <typename Slots>
  void mark_heads(Slots& slots) {
    std::vector<RecordKey> seen(std::bit_ceil(2 * keyed_.size() + 1), RecordKey::none);
    bool has_removed_key = false;
    auto kept = keyed_.begin();
    auto next = keyed_.begin();
    for (auto& slot : slots) {
      if (slot.offset >= known_end_) break;
      while (next != keyed_.end() && next->offset < slot.offset) ++next;
      if (next == keyed_.end() || next->offset != slot.offset) {
        slot.is_head = true;
        continue;
      }
      const bool is_removed = next->key == RecordKey::removed;
      slot.is_head = is_removed || (insert(seen, next->key) && !has_removed_key);
      has_removed_key = has_removed_key || is_removed;
      *kept++ = *next++;
    }
    keyed_.erase(kept, keyed_.end());
    if (keyed_.size() < keyed_.capacity() / 4) keyed_.shrink_to_fit();
  }

 private:
  struct Keyed {
    Offset offset = 0;
    RecordKey key = RecordKey::none;
  };

  // Returns false if the key is in the table already. The table has open addressing, and is at most half full.
  static bool insert(std::vector<RecordKey>& table, RecordKey key) {
    const std::size_t mask = table.size() - 1;
    std::size_t at = std::to_underlying(key) & mask;
    while (table[at] != RecordKey::none && table[at] != key) at = (at + 1) & mask;
    return std::exchange(table[at], key) == RecordKey::none;
  }

  std::vector<Keyed> keyed_;
  Offset known_end_ = 0;
};

}  // namespace bellwether::kafka
