// state/partition_holds.hpp: which open transactions hold back which partitions, and from which offsets (TX9).
// The end of a transaction removes thousands of holds in one step (TX17), so neighbours share an array.
// Threads: none, no lock. A copy costs nothing, and may go to another thread.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/topic_ids.hpp"
#include "state/tree.hpp"

namespace bellwether::state {

class PartitionHolds {
 public:
  // No two transactions have their first records at the same offset of a partition.
  using Key = std::pair<PartitionId, Offset>;

  void put(const Key& key, std::uint64_t producer);
  // Returns false if there is no such hold.
  bool erase(const Key& key);
  // Calls `visit` with each holder's producer and first offset, oldest first, until it returns false.
  void visit(PartitionId partition, const std::function<bool(std::uint64_t, Offset)>& visit) const;

 private:
  struct Hold {
    Key key;
    std::uint64_t producer = 0;
  };
  struct ByLastKey {
    using Key = PartitionHolds::Key;
    // An item has the holds after the previous item's `last`, up to its own. It has at least one.
    struct Item {
      Key last;
      SharedValue<std::vector<Hold>> holds;
    };
    struct Summary {};
    static Key key_of(const Item& item) { return item.last; }
    static Summary summary_of(const Item& /*item*/) { return {}; }
    static Summary join(Summary /*left*/, Summary /*right*/) { return {}; }
  };

  // Returns null if the key is beyond all arrays.
  const ByLastKey::Item* array_for(const Key& key) const;

  Tree<ByLastKey> arrays_;
};

}  // namespace bellwether::state
