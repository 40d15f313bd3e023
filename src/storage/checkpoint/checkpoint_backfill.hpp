// storage/checkpoint/checkpoint_backfill.hpp: writes the checkpoint that the retention needs as a base in a part of the log that has none, because
// it was written without a limit. The state there is found by replaying the log from its base. Nothing is dropped here: the new
// checkpoint becomes the base as any other does (docs/internals/storage.md).
// Cost:    what is going to be dropped is read once, and a second state is in memory meanwhile.
// Errors:  go to `on_failure`. The work goes on at the same place after a rest.
// Threads: look() from any. The work is done in `background`, a chunk of entries at a time.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "replication/checkpoint.hpp"
#include "storage/files/background.hpp"
#include "storage/log_files.hpp"
#include "storage/reading/entry_reader.hpp"
#include "storage/retention.hpp"

namespace bellwether::storage {

class CheckpointBackfill {
 public:
  // The log was opened with the checkpoint of the entry `covered`, so all entries up to there are decided and durable. Later segments
  // get their checkpoints as they are written.
  CheckpointBackfill(LogFiles& files, EntryReader& reader, Background& background, const Retention& retention,
                     Index covered, std::function<void(Error)> on_failure);

  // Begins the work if a checkpoint is missing and none is being made.
  void look(std::uint64_t now_ms);
  // Begins to make the checkpoint of this decided and durable entry, unless another one is being made.
  void make(Index index);

 private:
  std::vector<Index> borders_without_checkpoint(std::uint64_t now_ms) const;
  Index missing(std::uint64_t now_ms) const;
  void go_on();
  Result<void> begin_at_base();
  Result<void> replay(const std::vector<EntryPtr>& entries);
  Result<void> write();
  void rest(const Error& error);
  void end();

  LogFiles& files_;
  EntryReader& reader_;
  Background& background_;
  const Retention retention_;
  const Index covered_;
  const std::function<void(Error)> on_failure_;
  std::atomic<bool> is_busy_ = false;

  // The background alone uses the following.
  BaseMark base_;
  Index wanted_ = 0;
  std::optional<replication::Checkpoint> replayed_;
};

}  // namespace bellwether::storage
