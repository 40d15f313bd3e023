// A log with named parts as a plain list of entries, and what a reader has to find in it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/stored_batch.hpp"
#include "replication/stable_state.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::storage::test {

// Everything that a group says, but its bytes only by their front and their size.
inline std::string text_of(const StoredBatch& batch) {
  return std::to_string(number(batch.part)) + ":" + std::to_string(batch.offset) + "+" +
         std::to_string(batch.count) + (batch.is_record_batch ? " batch" : "") + " in " +
         std::to_string(batch.index) + " at " + std::to_string(batch.time_ms) + " " +
         std::string(batch.bytes.text().substr(0, 24)) + " " + std::to_string(batch.bytes.size());
}

inline std::vector<std::string> texts_of(const std::vector<StoredBatch>& batches) {
  std::vector<std::string> texts;
  for (const StoredBatch& batch : batches) texts.push_back(text_of(batch));
  return texts;
}

class LogOfParts {
 public:
  struct NewGroup {
    std::uint32_t part = 0;
    std::uint32_t count = 1;
    std::size_t bytes = 30;
    bool is_record_batch = false;
  };

  // Entry 3 makes the log `orders` with the parts 1 to `parts`.
  explicit LogOfParts(std::uint32_t parts) {
    add(InitCluster{"owls", "token", "127.0.0.1:1", 0});
    add(RaiseLevel{state::logs_level});
    add(SetLog{"orders", parts});
  }

  EntryPtr add(EntryContent content, std::vector<Bytes> bytes = {}) {
    entries_.push_back(make_entry(last() + 1, ballot, ++time_ms, std::move(content), std::move(bytes)));
    state_.apply(last(), *entries_.back());
    return entries_.back();
  }

  // The bytes of each group begin with mark_of() its entry.
  EntryPtr add_groups(const std::vector<NewGroup>& groups) {
    Batch batch;
    std::vector<Bytes> bytes;
    std::map<PartitionId, Offset> added;
    for (const NewGroup& wanted : groups) {
      const PartitionId partition{wanted.part};
      const Offset offset =
          next(partition) + std::exchange(added[partition], added[partition] + wanted.count);
      std::string text =
          mark_of(last() + 1) + std::to_string(bytes.size()) + "/" + std::to_string(ballot.round);
      text.resize(wanted.bytes, '.');
      bytes.push_back(Bytes::of(std::move(text)));
      batch.groups.push_back({.count = wanted.count,
                              .bytes = static_cast<std::uint32_t>(wanted.bytes),
                              .part = partition,
                              .is_record_batch = wanted.is_record_batch,
                              .offset = partition == messages_part ? 0 : offset});
      batches_.push_back(
          {partition, offset, wanted.count, wanted.is_record_batch, last() + 1, time_ms + 1, bytes.back()});
    }
    return add(std::move(batch), std::move(bytes));
  }

  // Leaves the gap of LG13 in each named part.
  EntryPtr recover() {
    return add(ResetCluster{"owls" + std::to_string(last()), state_.cluster(), state_.epoch() + 1, NodeId{1},
                            "token", "127.0.0.1:1", 0});
  }

  // Another leader goes on from there.
  void truncate(Index from) {
    entries_.resize(from - 1);
    std::erase_if(batches_, [from](const StoredBatch& batch) { return batch.index >= from; });
    state_ = state_behind(last());
    ++ballot.round;
  }

  static std::string mark_of(Index index) { return "<entry " + std::to_string(index) + ">"; }
  Index last() const { return entries_.size(); }
  const EntryPtr& at(Index index) const { return entries_.at(index - 1); }
  const state::Topics& topics() const { return state_.logs(); }
  Offset next(PartitionId partition) const { return topics().find(partition)->next; }
  const std::vector<StoredBatch>& batches() const { return batches_; }
  // Returns the groups of the entries before `end` that have messages from these offsets on.
  std::vector<StoredBatch> batches_from(const std::map<PartitionId, Offset>& offsets,
                                        Index end = ~Index{0}) const {
    std::vector<StoredBatch> found;
    for (const StoredBatch& batch : batches_) {
      const auto from = offsets.find(batch.part);
      if (from != offsets.end() && batch.next() > from->second && batch.index < end) found.push_back(batch);
    }
    return found;
  }
  replication::AppendRecord record_from(Index first) const {
    return {first, {entries_.begin() + static_cast<std::ptrdiff_t>(first - 1), entries_.end()}};
  }
  state::State state_behind(Index index) const {
    state::State state;
    while (state.applied() < index) state.apply(state.applied() + 1, *at(state.applied() + 1));
    return state;
  }
  replication::SnapshotPtr snapshot(Index index) const {
    return std::make_shared<const replication::Snapshot>(replication::Snapshot{
        .index = index, .ballot = at(index)->ballot, .state = Bytes::of(state::encode(state_behind(index)))});
  }

  Ballot ballot{.round = 1, .priority = 0, .id = NodeId{1}};
  std::uint64_t time_ms = 1'000;  // of the last entry

 private:
  std::vector<EntryPtr> entries_;
  std::vector<StoredBatch> batches_;
  state::State state_;
};

}  // namespace bellwether::storage::test
