// simulate/world/byte_disk.hpp: one node's disk, byte by byte: its log in the real format, written, trimmed and
// recovered by the storage code of a real node over files in memory. A crash cuts the power, or ends the process
// alone, at any operation on these files, also at those of a recovery.
// Disk beside it is what it is compared with: what may be there, as the records say.
//
// Everything random comes from a generator of its own, the ids of logs and files too.
// Threads: none. What is done in the background is done in between, now or later.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "memory_folder.hpp"
#include "replication/record.hpp"
#include "replication/stable_state.hpp"
#include "storage/log_files.hpp"
#include "storage/reading/record_reader.hpp"
#include "world/disk.hpp"
#include "world/job_queue.hpp"
#include "world/random.hpp"
#include "world/read_back.hpp"

namespace bellwether::simulation {

class ArchiveThreads;

class ByteDisk {
 public:
  ByteDisk(std::uint64_t seed, std::uint64_t segment_bytes, NodeId self);
  ~ByteDisk();
  ByteDisk(const ByteDisk&) = delete;
  ByteDisk& operator=(const ByteDisk&) = delete;

  // ---- starts
  // Sets the node's flags. Only such a disk tells its free space, so the others test writes that fail unannounced.
  void retain(const storage::Retention& retention);
  // Does to a stopped node's files what `recover` does.
  Result<void> reset(Index decided, std::vector<replication::Record> records);
  Result<void> format(std::vector<replication::Record> records);  // an empty disk: a log that says so
  Result<replication::StableState> open();                        // as a process does that starts
  // What a start would find, or go on with after damage; nothing is changed.
  Result<replication::StableState> look() const;
  // Its base with the state, from the checkpoint; null if it has none.
  replication::SnapshotPtr base_of(const replication::StableState& found) const;
  // Every entry that the segments still hold, whatever start reads.
  Result<std::map<Index, EntryPtr>> read_entries() const;

  // ---- a process; open() came before
  void hand_over(const std::vector<replication::NumberedRecord>& records);
  Result<void> sync(RecordNumber upto);  // writes and syncs what was handed over, up to there
  void do_all_jobs();                    // of those done in the background
  Result<void> wake_writer();
  Index checkpoint_due() const { return log_->checkpoints().due(); }
  void checkpoint(storage::EncodedCheckpoint checkpoint);
  ReadBack read_back(Index last) { return simulation::read_back(*log_, last); }
  void repair(std::vector<replication::RepairedEntry> entries);  // in the background
  // Of the newest checkpoint of an entry up to there, with its state; null: none, or it cannot be read.
  replication::SnapshotPtr base_upto(Index limit);
  Result<Bytes> read_state(Index index, std::uint64_t position, std::uint64_t count);
  // The entry at which the log has to begin, because nothing can be read that stands for the base; 0: that can be read.
  Index base_due() const { return log_->checkpoints().is_base_broken() ? log_->base_due(0) : 0; }
  void close_state_files();
  void write_snapshot(const replication::SnapshotPtr& snapshot);  // that was received, and may be installed

  // ---- the archive of a process
  storage::ManifestPtr manifest() const { return log_->archive().manifest(); }
  // Reads the manifest while no process runs, and returns 0 if there is none.
  Index stored_cleaned_at() const;
  bool has_damaged_archive() const { return !log_->archive().damage().empty(); }
  // Returns false if the flags are out of any run's reach.
  bool may_cut() const;
  void start_threads(const storage::CleanerEvents& events);
  ArchiveThreads* threads() { return threads_.get(); }
  // Does some of the cleaner's steps, and returns true if work is left.
  bool clean();
  // The cleaner and the writer may go on between the read's turns, and whenever it opens a file.
  void read_parts(std::shared_ptr<storage::GroupPicker> picker, Index end);

  // ---- faults
  // The power fails after so many more operations of clean(), or never.
  void cut_cleaner_off(std::optional<int> operations) { cleaner_operations_left_ = operations; }
  bool has_lost_power() const { return has_lost_power_; }
  bool has_file(std::string_view suffix) const { return !files_with(suffix).empty(); }
  // Removes some file with this suffix, or changes one of its bytes. Returns false if there is none.
  bool damage_file(std::string_view suffix);
  void crash(Crash kind);
  void stop();  // in good order
  // Of a stopped one: changes bytes that were durable, and are known to have been by what is behind them. False: there
  // are none.
  bool flip_bytes();
  // Changes a bit of some entry before this position of a stopped node's log. Returns false if there is none.
  bool damage_entry_before(std::uint64_t position) { return flip_in_an_entry(files_->written(), position); }
  // Does the same to the entry with this ballot and index, even if another one has replaced it.
  bool damage_entry(replication::LogEnd entry);
  void misdirect_next_write();
  bool break_base();  // from now on its checkpoint cannot be read; false: the log has no base on the disk
  // Reads of this checkpoint fail until the next power cut. Returns false if there is no such file.
  bool break_checkpoint(Index index);
  // Once, as Linux tells it: after that the process reads what was never written down, as does the next one, until the power
  // goes or it asks for what the disk has.
  void fail_next_sync(bool fails);
  bool fails_syncs() const { return fails_syncs_; }  // a failure of this process may come from that
  void fill_up(bool is_full);
  void leave_free(std::uint64_t bytes) {
    capacity_ = used_bytes() + bytes;
    files_->set_capacity(capacity_);
  }
  std::uint64_t used_bytes() const;
  replication::Room room() const { return log_->gauge().room(0); }

  // ---- old copies (consensus.md OC1, OC2)
  // What somebody gets who copies the files now, with their births.
  storage::memory::Image copied() const { return files_->written(); }
  // These files take the place of a stopped one's. Where somebody copied them back they are born anew, and the next start is in
  // doubt. Where the whole machine went back they keep their births, and nothing shows it.
  void go_back_to(const storage::memory::Image& copy, bool is_noticed);

  // Something of it was changed behind its back: a start may refuse it.
  bool is_harmed() const { return is_harmed_; }
  bool is_about_to_be() const { return misdirected_ == Misdirected::soon; }
  // Likewise, and nothing that was written later shows it: a start cannot tell (storage.md, Limits).
  bool is_harmed_at_its_end() const { return is_harmed_ && misdirected_ == Misdirected::unnoticed; }

 private:
  using Records = std::vector<replication::NumberedRecord>;
  enum class Misdirected { no, soon, unnoticed };

  using VisitRecord = std::function<void(const storage::SegmentHeader&, const storage::StoredRecord&)>;
  struct Place {  // in a file
    std::string name;
    std::uint64_t from = 0;
    std::uint64_t end = 0;
    replication::LogEnd entry = {};
  };

  Result<replication::StableState> begin();
  Result<void> visit_records(const VisitRecord& visit) const;
  std::vector<Place> places_of_entries(std::uint64_t before) const;
  bool flip_in_an_entry(storage::memory::Image image, std::uint64_t before);
  bool flip_in_one_of(const std::vector<Place>& places, storage::memory::Image image);
  Result<void> write_and_sync(Records records);
  void read_before_sync(const Records& written);
  Records take(std::size_t count);
  void do_some_jobs();
  void note_misdirected();
  void die_while_writing();
  void die_while_starting();
  void end_process();
  void cut_power();
  void replace_files(const storage::memory::Image& image);
  std::vector<std::string> files_with(std::string_view suffix) const;
  void interrupt_read();

  Random random_;
  storage::LogOptions options_;
  std::unique_ptr<storage::memory::MemoryFolder> files_;
  JobQueue jobs_;
  std::unique_ptr<storage::LogFiles> log_;  // null: no process
  std::unique_ptr<ArchiveThreads> threads_;
  std::optional<std::uint64_t> capacity_;
  bool tells_free_bytes_ = false;
  std::optional<int> cleaner_operations_left_;
  bool has_lost_power_ = false;
  bool may_interrupt_ = false;
  std::deque<replication::NumberedRecord> queue_;
  bool has_failed_ = false;
  bool fails_syncs_ = false;
  bool is_harmed_ = false;
  Misdirected misdirected_ = Misdirected::no;
  RecordNumber last_record_ = 0;  // that was handed over and asks for a sync
};

}  // namespace bellwether::simulation
