// backup/topic_reader.hpp: reads one topic of a backup as its consumers would have read it. The topic is restored into
// a scratch directory first, so that storage's own reader decides which batches count.
// Errors:  those of restore(); a backup without the topic.
// Threads: one.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "backup/reader.hpp"
#include "backup/restore.hpp"
#include "protocol/stored_batch.hpp"
#include "storage/log_store.hpp"

namespace bellwether::backup {

class TopicReader {
 public:
  // `limit.log` names the topic. Without a time, the topic is read as the backup last has it, which
  // for a deleted topic is just before the deletion.
  static Result<TopicReader> open(Reader& from, const std::filesystem::path& scratch, LogLimit limit,
                                  const Progress& progress, RestoreOptions options = {});

  const Restored& restored() const { return restored_; }
  const state::State& state() const { return log_.state.decided_state(); }
  const state::Topic& topic() const { return *state().logs().find(name_); }
  // Returns the time limit that restores an earlier, deleted topic of the same name, or 0.
  std::uint64_t namesake_ms() const { return namesake_ms_; }

  // Visits the partition's batches in order, some megabytes at a time. Messages before `first` are deleted.
  using Visit = std::function<Result<void>(const std::vector<StoredBatch>& batches, Offset first)>;
  Result<void> read(const state::Partition& partition, const Visit& visit) const;

 private:
  TopicReader() = default;

  // Returns the first batches of the range, and moves its start past them.
  Result<std::vector<StoredBatch>> read_some(state::StoredRange& range) const;
  Result<void> keep_committed(const state::Partition& partition, std::vector<StoredBatch>& batches) const;

  std::string name_;
  std::uint64_t namesake_ms_ = 0;
  Restored restored_;
  storage::LogStore::Opened log_;
};

}  // namespace bellwether::backup
