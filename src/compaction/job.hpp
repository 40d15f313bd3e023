// compaction/job.hpp: carries the passes of some partitions from their cursors to their ends
// (docs/internals/compaction.md, RT15 to RT18). It first reads them in rounds to find each key's latest record,
// and then once more to copy the survivors. The caller does all I/O:
//
//   until is_done():  read what wants() names,  give it to take(),  wait until its entries are decided
//
// Threads: one at a time. take() and the destructor may take seconds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "compaction/key_map.hpp"
#include "protocol/limits.hpp"
#include "protocol/stored_batch.hpp"
#include "records/unpacked.hpp"
#include "state/tables.hpp"

namespace bellwether::compaction {

struct JobOptions {
  std::uint64_t seed = 0;
  // These keys take 256 MiB.
  std::size_t keys_max = 256 * limits::mib / 24;
  // An entry has at most this many bytes, or one batch.
  std::size_t entry_bytes = limits::mib;
  std::size_t batch_bytes_max = limits::client_body_bytes_max;
};

class Job {
 public:
  struct Position {
    PartitionId partition{};
    Offset offset = 0;
  };
  struct Failure {
    PartitionId partition{};
    std::string reason;
  };

  // Leaves out the partitions whose pass has not begun.
  Job(const state::Tables& decided, std::span<const PartitionId> partitions, const JobOptions& options);

  bool is_done() const { return passes_.empty(); }
  // Returns where to read next, which may be nowhere. Ends the passes that cannot go on in this state.
  std::vector<Position> wants(const state::Topics& decided);
  // Takes a committed read that has passed the check of RT10. The batches name their partitions, not their generations.
  // `nexts` says how far the read has come. Returns the entries to append, in their order.
  std::vector<PassEntry> take(std::span<const StoredBatch> batches, std::span<const Position> nexts,
                              std::uint64_t now_ms);
  void give_up(PartitionId partition, std::string reason);
  // Returns the partitions that were given up since the last call.
  std::vector<Failure> take_failures() { return std::exchange(failures_, {}); }

 private:
  struct Pass {
    // The partition was in this state when the job began.
    state::Partition partition;
    std::uint16_t number = 0;
    std::uint64_t keep_tombstones_ms = 0;
    // The entries that were returned reach up to the cursor, and the reads up to the position.
    Offset cursor = 0;
    Offset position = 0;
    Offset last_record = 0;
    bool has_tombstones = false;
    // These members describe the offsets between cursor and position.
    std::vector<Group> groups = {};
    std::string bytes = {};
    std::size_t replaced_bytes = 0;

    bool is_read() const { return position >= partition.pass_end; }
  };

  // Returns null unless the partition has a pass that goes on at `offset`.
  Pass* advance(PartitionId partition, Offset offset);
  // Returns the number of bytes that were decompressed.
  std::size_t take_batch(Pass& pass, const StoredBatch& stored);
  std::vector<std::uint32_t> choose_survivors(Pass& pass, const StoredBatch& stored,
                                              const records::Unpacked& batch, std::uint32_t first);
  void copy(Pass& pass, const StoredBatch& stored);
  void close_entry(Pass& pass, Offset to);

  JobOptions options_;
  bool may_have_holes_;
  KeyMap keys_;
  bool is_copying_ = false;
  std::uint64_t now_ms_ = 0;
  std::map<PartitionId, Pass> passes_;
  std::vector<PassEntry> entries_;
  std::vector<Failure> failures_;
};

}  // namespace bellwether::compaction
