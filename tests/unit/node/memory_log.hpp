// tests/unit/node/memory_log.hpp: a log store without a disk: what is written is durable when the test says
// so, and reads wait until the test lets them through.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "state/state_encoding.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/log_store.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::node::test {

class MemoryLog : public storage::LogStore {
 public:
  void write(std::vector<replication::NumberedRecord> records) override {
    for (auto& [number, record] : records) {
      written = number;
      if (const auto* appended = std::get_if<replication::AppendRecord>(&record)) {
        for (const auto& entry : appended->entries) append(entry);
      }
    }
  }
  void append(const EntryPtr& entry) { entries.push_back(entry); }
  std::size_t unsynced_bytes() const override { return 0; }
  replication::Room room(std::uint64_t) const override { return room_left; }
  bool fits(std::uint64_t) const override { return is_sure; }
  void read(Index from, Index end, std::size_t bytes_max, ReadDone done) override {
    reads.push_back([done = std::move(done), found = entries_of(from, end, bytes_max)] { done(found); });
  }
  void read_messages(Offset, Index, std::size_t, MessagesDone) override {}
  void read_parts(std::shared_ptr<storage::GroupPicker> picker, Index end,
                  std::function<void()> done) override {
    reads.push_back([this, picker = std::move(picker), end, done = std::move(done)] {
      if (is_damaged) ++damaged_reads;
      Offset offset = 0;
      for (Index index = 1; index < end && !is_damaged; ++index) {
        const Entry& entry = *entries.at(index - 1);
        if (index > the_base.index) picker->take(index, entry, offset, entry.encoded_bytes);
        offset += entry.message_count();
      }
      for (storage::PartWant& want : picker->wants()) {
        if (!want.wants_more() || picker->is_full()) continue;
        if (is_damaged) picker->give_up(want, "it is damaged");
        if (!is_damaged) want.offset = want.until;
      }
      done();
    });
  }
  void write_repair(std::vector<replication::RepairedEntry> repaired, RepairDone done) override {
    for (auto& one : repaired) repairs.push_back(std::move(one));
    repairs_done.push_back(std::move(done));
  }
  Index checkpoint_due() const override { return due; }
  void write_checkpoint(storage::EncodedCheckpoint checkpoint, CheckpointDone done) override {
    due = no_checkpoint_due;
    checkpoints.push_back(std::move(checkpoint));
    if (done) checkpoints_done.push_back(std::move(done));
  }
  std::uint64_t position_behind(Index index) const override { return index; }
  storage::BaseMark base() const override { return the_base; }
  storage::ManifestPtr archive() const override { return the_archive; }
  void drop_messages_before(Offset first) {
    the_archive =
        std::make_shared<storage::Manifest>(storage::Manifest{.cut = {1, {{messages_part, first}}}});
  }
  Index base_due(std::uint64_t) const override { return 0; }
  void read_snapshot(Index, SnapshotDone) override {}
  void read_state(Index index, std::uint64_t position, std::uint64_t count, StateDone done) override {
    const auto found = states.find(index);
    if (found == states.end()) {
      reads.push_back([done = std::move(done)] {
        done(failure(std::errc::no_such_file_or_directory, "there is no such checkpoint"));
      });
      return;
    }
    reads.push_back([done = std::move(done), bytes = found->second.slice(position, count)] { done(bytes); });
  }
  void write_snapshot(replication::SnapshotPtr snapshot, CheckpointDone done) override {
    states[snapshot->index] = Bytes::of(state::encode(replication::decoded_state_of(*snapshot).value()));
    done({});
  }
  void close() override {}

  void let_reads_through() {
    for (const auto& read : std::exchange(reads, {})) read();
  }

  replication::Room room_left = replication::Room::enough;
  bool is_sure = true;
  RecordNumber written = 0;
  std::vector<EntryPtr> entries;
  std::vector<std::function<void()>> reads;
  Index due = no_checkpoint_due;
  std::vector<storage::EncodedCheckpoint> checkpoints;
  std::vector<CheckpointDone> checkpoints_done;
  storage::BaseMark the_base;
  storage::ManifestPtr the_archive;
  bool is_damaged = false;
  int damaged_reads = 0;
  std::vector<replication::RepairedEntry> repairs;
  std::vector<RepairDone> repairs_done;
  std::map<Index, Bytes> states;  // in checkpoints

 private:
  std::vector<EntryPtr> entries_of(Index from, Index end, std::size_t bytes_max) const {
    std::vector<EntryPtr> found;
    std::size_t bytes = 0;
    for (Index i = from; i < end; ++i) {
      const auto& entry = entries.at(i - 1);
      bytes += entry->encoded_bytes;
      if (!found.empty() && bytes > bytes_max) break;
      found.push_back(entry);
    }
    return found;
  }
};

}  // namespace bellwether::node::test
