// state/key_tree.hpp: the records of the key-value store, ordered by key. A deleted key keeps a tombstone until its revision is
// compacted, so that a blocking query on a range learns of deletions (docs/internals/store.md, KV7).
// Threads: as a Tree.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <string_view>

#include "protocol/ids.hpp"
#include "protocol/key_range.hpp"
#include "protocol/key_record.hpp"
#include "state/tree.hpp"

namespace bellwether::state {

struct KeyOrder {
  using Item = KeyRecordPtr;
  using Key = std::string_view;
  struct Summary {
    Revision newest = 0;  // the last change of any key, deletions included
    Revision oldest_deletion = std::numeric_limits<Revision>::max();  // among the tombstones
    std::uint64_t keys = 0;                                           // without tombstones
    std::uint64_t bytes = 0;                                          // counted_bytes() of these keys
  };

  static Key key_of(const Item& record) { return record->key; }
  // A long value goes back to the kernel page by page.
  static std::size_t weight_of(const Item& record) { return 1 + record->value.size() / 4096; }
  static Summary summary_of(const Item& record) {
    if (record->is_deleted()) return {.newest = record->modified, .oldest_deletion = record->modified};
    return {.newest = record->modified, .keys = 1, .bytes = counted_bytes(*record)};
  }
  static Summary join(const Summary& left, const Summary& right) {
    return {.newest = std::max(left.newest, right.newest),
            .oldest_deletion = std::min(left.oldest_deletion, right.oldest_deletion),
            .keys = left.keys + right.keys,
            .bytes = left.bytes + right.bytes};
  }
};

class KeyTree : public Tree<KeyOrder> {
 public:
  KeyTree() = default;
  explicit KeyTree(Tree<KeyOrder> tree) : Tree<KeyOrder>(std::move(tree)) {}

  // Returns the key's current record, or null if the key is absent.
  const KeyRecord* present(std::string_view key) const {
    const Item* record = find(key);
    return record == nullptr || (*record)->is_deleted() ? nullptr : record->get();
  }

  Summary summary_of_range(const KeyRange& range) const {
    const Bounds bounds(range);
    return summary(bounds.range());
  }

  // Calls `visit` with the record of each existing key in the range, in order, until it returns false.
  template <typename Visit>
  void visit_present(const KeyRange& range, const Visit& visit) const {
    const Bounds bounds(range);
    this->visit(bounds.range(), has_keys,
                [&](const Item& record) { return record->is_deleted() || visit(record); });
  }

  // Replaces the record of each existing key in the range with the result of `change`.
  template <typename Change>
  void change_present(const KeyRange& range, const Change& change) {
    const Bounds bounds(range);
    this->change(bounds.range(), has_keys,
                 [&](const Item& record) { return record->is_deleted() ? record : change(record); });
  }

 private:
  struct Bounds {
    explicit Bounds(const KeyRange& range) : first(range.first), end(range.end) {}
    Range range() const { return {.first = &first, .end = end.empty() ? nullptr : &end}; }
    std::string_view first;
    std::string_view end;
  };

  static bool has_keys(const Summary& summary) { return summary.keys > 0; }
};

}  // namespace bellwether::state
