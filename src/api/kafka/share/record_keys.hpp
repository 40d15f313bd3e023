// api/kafka/share/record_keys.hpp: hashes the keys of the records that a fetch has read for an ordered group (OR1).
// Cost:    the batches are decompressed, one at a time.
// Threads: any.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/cost.hpp"
#include "protocol/stored_batch.hpp"

namespace bellwether::kafka {

// All other values are hashes. Two keys with the same hash only wait for each other, so a collision breaks no order.
enum class RecordKey : std::uint64_t {
  none,
  // Compaction has removed the record, so it may have had any key.
  removed
};

RecordKey hash_record_key(std::span<const std::byte> key);

// These are the keys of consecutive offsets of one batch.
struct KeyRun {
  Offset first = 0;
  std::vector<RecordKey> keys;
};
// The runs of each partition ascend.
using RecordKeys = std::map<PartitionId, std::vector<KeyRun>>;

// The group needs the keys of the offsets [first, end) of the batch.
struct WantedKeys {
  StoredBatch batch;
  Offset first = 0;
  Offset end = 0;
};

Cost cost_to_hash_keys(std::span<const WantedKeys> wanted);
RecordKeys hash_keys(std::span<const WantedKeys> wanted);

}  // namespace bellwether::kafka
