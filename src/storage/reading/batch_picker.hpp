// storage/reading/batch_picker.hpp: takes the groups that a reader of several parts wants out of entries, until its limits are reached. The
// entries may come from the disk and from memory. They have to come in the log's order, and none may be left out that has a wanted group.
// Threads: one at a time. The reader thread has it during LogStore::read_parts().
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/stored_batch.hpp"

namespace bellwether::storage {

// What a reader wants of one part.
struct WantedPartition {
  enum class State { open, full, unreadable };

  PartitionId partition{};
  Offset offset = 0;           // of the first message that is still wanted
  Offset until = 0;            // no group that begins here or later is wanted
  std::uint64_t since_ms = 0;  // groups of older entries are passed over
  std::size_t bytes_left = 0;  // the part's first group may be larger
  std::size_t request = 0;     // the reader's own number for it
  bool has_batch = false;
  State state = State::open;
  // The groups of later entries are passed over, too.
  std::uint64_t until_ms = UINT64_MAX;

  bool wants_more() const { return state == State::open && offset < until; }
};
using PartWant = WantedPartition;

class BatchPicker {
 public:
  struct Limits {
    std::size_t bytes_max = 0;  // the first group may be larger
    std::size_t batches_max = 0;
    bool wants_bytes = true;  // a search by time needs only the places of groups
    // The reader takes plain messages in runs, so neighbouring plain groups of an entry may become one.
    bool wants_runs = false;
  };

  // The cache shares an entry among all readers. An entry from the disk is alive for this reader alone.
  enum class Source { cache, disk };

  // Of several wants of one part the first one stays.
  BatchPicker(std::vector<WantedPartition> wants, const Limits& limits);

  // `offset` is that of the entry's first message of `messages`; without it those groups are passed over. `kept_alive_bytes` is the size
  // of the buffer that the entry lies in: groups that are small beside it are copied, so that a slow reader keeps little more than it gets.
  void take(Index index, const Entry& entry, std::optional<Offset> offset, std::size_t kept_alive_bytes,
            Source source = Source::cache);
  // These two take a batch of `bytes` bytes without its entry. The caller reads and adds the batch only if it is
  // admitted. Otherwise the want has moved past the batch, or has reached a limit.
  bool admits(WantedPartition& want, const StoredBatch& batch, std::size_t bytes);
  void add(WantedPartition& want, StoredBatch batch, std::size_t bytes);
  // Returns false, and ends the want or the whole read, if so many bytes would exceed a limit.
  bool fits(WantedPartition& want, std::size_t bytes);
  void give_up(WantedPartition& want, const std::string& why);
  // The read has cost enough, so it ends if it has a group. A search by time goes on until each part has its answer.
  void end_early() { is_full_ = is_full_ || (limits_.wants_bytes && !batches_.empty()); }

  const Limits& limits() const { return limits_; }
  bool is_full() const { return is_full_; }
  // Returns the size of all groups that were picked.
  std::size_t bytes() const { return bytes_; }
  // Counts what take() has done so far. A unit takes some nanoseconds.
  std::uint64_t work() const { return work_; }
  std::vector<WantedPartition>& wants() { return wants_; }  // ascending by part
  std::vector<StoredBatch>& batches() { return batches_; }
  const std::string& damage() const { return damage_; }  // why the first part was given up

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
