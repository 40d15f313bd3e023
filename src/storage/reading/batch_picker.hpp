// storage/reading/batch_picker.hpp: picks the batches that a consumer wants from entries, until a limit is reached. The entries may
// come from the disk or from memory. They must come in the log's order, and no entry with a wanted batch may be skipped.
// Threads: one at a time. The reader thread has it during LogStore::read_parts().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/stored_batch.hpp"
#include "protocol/timestamp_filter.hpp"

namespace bellwether::storage {

struct WantedPartition {
  enum class State { open, full, unreadable };

  PartitionId partition{};
  Offset offset = 0;           // of the first message that is still wanted
  Offset until = 0;            // no batch that begins here or later is wanted
  std::uint64_t since_ms = 0;  // batches of older entries are skipped
  std::size_t bytes_left = 0;  // the partition's first batch may be larger
  std::size_t request = 0;     // the caller's number for this partition
  bool has_batch = false;
  State state = State::open;
  // The batches of later entries are skipped, too.
  std::uint64_t until_ms = UINT64_MAX;
  // A read from the disk begins with the first batch that its indexes cannot exclude.
  TimestampFilter timestamps = {};

  bool wants_more() const { return state == State::open && offset < until; }
};
using PartWant = WantedPartition;

class BatchPicker {
 public:
  struct Limits {
    std::size_t bytes_max = 0;  // the first batch may be larger
    std::size_t batches_max = 0;
    // A search by time needs only the batches' positions.
    bool wants_bytes = true;
    // The consumer takes plain messages in runs, so adjacent plain batches of an entry may be merged.
    bool wants_runs = false;
  };

  // The cache shares an entry among all consumers. An entry from the disk stays in memory for this consumer alone.
  enum class Source { cache, disk };

  // If a partition is listed more than once, only its first item is kept.
  BatchPicker(std::vector<WantedPartition> wants, const Limits& limits);

  // `offset` is the entry's first offset in `messages`; without it, that topic's batches are skipped. `kept_alive_bytes` is the size
  // of the entry's buffer. Much smaller batches are copied, so that a slow consumer holds little more memory than it receives.
  void take(Index index, const Entry& entry, std::optional<Offset> offset, std::size_t kept_alive_bytes,
            Source source = Source::cache);
  // These two take a batch of `bytes` bytes without its entry. The caller reads and adds the batch only if it is
  // admitted. Otherwise the want has moved past the batch, or has reached a limit.
  bool admits(WantedPartition& want, const StoredBatch& batch, std::size_t bytes);
  void add(WantedPartition& want, StoredBatch batch, std::size_t bytes);
  // Returns false, and ends the want or the whole read, if so many bytes would exceed a limit.
  bool fits(WantedPartition& want, std::size_t bytes);
  // Copies those batches from `first_batch` on that lie in a buffer from the disk, unless they fill most of it.
  void copy_unless_filling(const Bytes& buffer, std::size_t first_batch);
  void give_up(WantedPartition& want, const std::string& why);
  // The read has cost enough, so it ends if it has a batch. A search by time continues until each partition has its result.
  void end_early() { is_full_ = is_full_ || (limits_.wants_bytes && !batches_.empty()); }

  const Limits& limits() const { return limits_; }
  bool is_full() const { return is_full_; }
  // Returns the size of all batches that were picked.
  std::size_t bytes() const { return bytes_; }
  std::size_t batch_count() const { return batches_.size(); }
  // Counts what take() has done so far. A unit takes some nanoseconds.
  std::uint64_t work() const { return work_; }
  std::vector<WantedPartition>& wants() { return wants_; }  // sorted by partition
  std::vector<StoredBatch>& batches() { return batches_; }
  const std::string& damage() const { return damage_; }  // why the first partition was given up

 private:
  WantedPartition* find(PartitionId partition);
  bool continues_run(const StoredBatch& batch, std::size_t run_bytes) const;
  void count(WantedPartition& want, const StoredBatch& batch, std::size_t bytes);
  void copy_if_small(std::size_t first_batch, std::size_t bytes, std::size_t kept_alive_bytes, Source source);

  std::vector<WantedPartition> wants_;
  Limits limits_;
  std::vector<StoredBatch> batches_;
  std::size_t bytes_ = 0;
  std::uint64_t work_ = 0;
  bool is_full_ = false;
  std::string damage_;
};
using GroupPicker = BatchPicker;

}  // namespace bellwether::storage
