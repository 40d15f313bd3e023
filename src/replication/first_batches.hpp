// replication/first_batches.hpp: remembers the first batch of each open transaction in each partition. It may be a late
// batch of an aborted transaction, and the true first batch must not count as its retry (TX19).
// Bounds:  one item for each partition of an open transaction. A new leader begins without any.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "protocol/entry.hpp"

namespace bellwether::replication {

class FirstBatches {
 public:
  void note(const Group& batch, std::uint32_t crc) {
    batches_.try_emplace({batch.number.producer, batch.part}, Batch{batch.number.first, crc});
  }
  // Returns true if a batch with other content has taken the sequence number.
  bool has_other(const Group& batch, std::uint32_t crc) const {
    const auto first = batches_.find({batch.number.producer, batch.part});
    return first != batches_.end() && first->second.sequence == batch.number.first &&
           first->second.crc != crc;
  }
  void on_end(std::uint64_t producer) {
    batches_.erase(batches_.lower_bound({producer, {}}), batches_.lower_bound({producer + 1, {}}));
  }

 private:
  struct Batch {
    std::uint32_t sequence = 0;
    std::uint32_t crc = 0;
  };

  std::map<std::pair<std::uint64_t, PartitionId>, Batch> batches_;
};

}  // namespace bellwether::replication
