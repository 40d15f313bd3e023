// storage/checkpoint/checkpoint_keeper.hpp: when a checkpoint is due, when one that was handed over may be written (not before
// every record that was handed over with or before it is durable, so that what it covers is in the log, too), and
// which are kept.
//
// The log may grow by twice the size of the last checkpoint before the next one is due, so that checkpoints are at most a
// third of what is written. A state of up to half a segment is written with each segment.
// Threads: any; on_failure, `done` and the writing in the background, but for make_base() and write_base() on their caller's.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/background.hpp"
#include "storage/log_map.hpp"

namespace bellwether::storage {

class CheckpointKeeper {
 public:
  using Done = std::function<void(Result<void>)>;

  struct Start {
    Index due = 0;             // the newest segment began behind that entry, and no checkpoint reaches so far
    std::vector<Index> there;  // in any order
    Index base = 0;
    Index newest = 0;  // that can be read
  };

  // `follows_segments`: one is kept for each segment.
  CheckpointKeeper(Folder& folder, StorageId log, Background& background, LogMap& map, bool follows_segments,
                   Start start, std::function<void(Error)> on_failure);

  // From now on old checkpoints stay at least so many times their size apart, as bases for the cleaner (RT3).
  static constexpr std::uint64_t spacing_ratio = 16;
  void keep_some_for_the_base() { keeps_some_ = true; }

  // A new one is wanted from that entry on.
  Index due() const { return due_; }
  void on_segment_full(const SegmentPlace& segment);
  std::uint64_t newest_bytes() const;  // of the newest one's file; 0: there is none

  // To be written when record `after` is durable; replaces one that still waits, which it covers.
  void hand_over(EncodedCheckpoint checkpoint, RecordNumber after, Done done);
  void on_durable(RecordNumber upto);
  // Writes the checkpoint of an entry that a later checkpoint covers already. The background has to call it.
  Result<void> write_earlier(const EncodedCheckpoint& checkpoint);
  Result<StoredCheckpoint> read(Index index) const { return read_checkpoint(folder_, log_, index); }

  // The checkpoint of this entry stays until a later base is durable. Returns whether there is one.
  bool hold(Index index);
  // The state behind a base that a record is about to name is on the disk when it returns, and stays. A snapshot without its
  // state is the name of a checkpoint that is held already.
  Result<void> make_base(const replication::SnapshotPtr& base);
  // The same for one that no record may ever name: it does not stay for long, and make_base() would write it again.
  Result<void> write_base(const replication::SnapshotPtr& base);
  void on_base_durable(Index base);  // that record is: those before it go

  std::vector<Index> all() const;  // that are on the disk, ascending
  void forget(Index index);        // it cannot be read
  // Nor can a member be sent it. If it is the base's, a new one is due at once, and is_base_broken() until the log begins there. Each
  // read that fails is to be told: the new one may find no room, or be broken, too. If nothing is decided behind the base, its own
  // checkpoint is written anew.
  void on_broken(Index index);
  bool is_base_broken() const;
  // Forgets and returns the checkpoints whose files are gone. A new one is due until the newest one has been replaced.
  std::vector<Index> find_lost();

 private:
  struct Waiting {
    EncodedCheckpoint checkpoint;
    RecordNumber after = 0;
    std::vector<Done> done;
  };

  void write(const Waiting& waiting);
  void on_written(Index index);
  Result<void> name(StagedFile& file, Index index);
  Result<void> settle(Index base);
  void remove_surplus();
  Result<void> remove(Index index);
  bool is_due(std::uint64_t log_end, std::uint64_t segment_bytes) const;
  void add(Index index, std::uint64_t bytes);

  Folder& folder_;
  const StorageId log_;
  Background& background_;
  LogMap& map_;
  const bool follows_segments_;
  const std::function<void(Error)> on_failure_;
  std::atomic<Index> due_;
  std::atomic<bool> keeps_some_ = false;

  // Held while names come and go, which takes moments: none goes that hold() has found. Taken before mutex_.
  std::mutex files_;

  mutable std::mutex mutex_;  // guards the following
  std::optional<Waiting> waiting_;
  RecordNumber durable_ = 0;
  std::vector<Index> all_;
  Index base_ = 0;  // whose checkpoint stands for itself
  Index latest_base_ =
      0;  // that the log has got to; without room for its checkpoint it is another one for long
  std::set<Index> held_;   // for records that name them soon
  Index broken_ = 0;       // see on_broken()
  int being_written_ = 0;  // one that failed counts for some time more
  Index newest_ = 0;
  Index newest_lost_ = 0;
  std::uint64_t newest_bytes_ = 0;
  Index made_base_ = 0;  // by this process, so it need not be read to know that it is whole
};

}  // namespace bellwether::storage
