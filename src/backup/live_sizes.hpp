// backup/live_sizes.hpp: estimates how many bytes of a backup's batches are live. Only the backup's end tells which
// ones are, so the sizes are summed up by ranges of offsets on the way there.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "state/live_table.hpp"
#include "storage/archive/chunk.hpp"

namespace bellwether::backup {

// Returns the size of the batch in a packed file.
inline std::uint64_t packed_bytes_of(const StoredBatch& batch) {
  return storage::packed_header_bytes + batch.bytes.size();
}

class LiveSizes {
 public:
  // The batches come in the log's order.
  void add(const StoredBatch& batch);
  // Returns the packed size of the live batches in the entries up to `table.index`. Each partition's figure is off by
  // at most 128 KiB or 1/128 of all that the backup has of it, plus two batches.
  std::uint64_t live_bytes(const state::LiveTable& table, const storage::Cut& cut) const;

 private:
  struct Range {
    Index first_entry = 0;
    Index last_entry = 0;
    Offset first = 0;
    Offset next = 0;
    std::uint64_t bytes = 0;
  };
  struct Sizes {
    std::uint64_t bytes = 0;
    std::vector<Range> ranges;
  };

  std::map<PartitionId, Sizes> partitions_;
};

}  // namespace bellwether::backup
