// state/deletion_map.hpp: where and when keys were deleted, for the deletions that the history has dropped
// (docs/internals/store.md, KV16). The map divides all possible keys into intervals, each with the revision of its
// last deletion. When there are too many, neighbours are merged and get the greater revision. So the map may
// report a deletion where there was none, but it never misses one, and its result for a range never decreases.
// Threads: as a Store. Copying costs nothing.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "base/cost.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/key_range.hpp"
#include "state/history.hpp"
#include "state/key_tree.hpp"

namespace bellwether::state {

class DeletionMap {
 public:
  // All members have to compute the same map, so a change of these limits or of the merging needs a new level.
  static constexpr std::size_t intervals_max = 4'096;
  // The deletion of a longer key counts for all keys that share so many bytes with it.
  static constexpr std::size_t prefix_bytes_max = 128;

  // An interval ends where the next one begins.
  struct Interval {
    std::string first;
    Revision deleted = 0;
  };

  // Adds the history's deletions up to that revision. Intervals that have one of `keys` are merged last.
  void add(const History& history, Revision upto, const KeyTree& keys);
  // Takes linear time in the events up to that revision.
  Cost cost_of_adding(const History& history, Revision upto) const;
  // Returns a revision after which no key of the range was deleted, which is 0 if none ever was.
  Revision last_in(const KeyRange& range) const;
  std::size_t size() const { return intervals_ ? intervals_->size() : 0; }

  void encode(FieldWriter& out) const;
  // Returns false unless encode() could have written the bytes for a store with that compacted revision.
  bool decode(FieldReader& in, Revision compacted);

 private:
  // The pointer is null until the first deletion. The first interval begins with the empty key.
  std::shared_ptr<const std::vector<Interval>> intervals_;
};

}  // namespace bellwether::state
