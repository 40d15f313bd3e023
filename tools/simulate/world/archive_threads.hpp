// simulate/world/archive_threads.hpp: the cleaner, the reader and the checkpoint backfill of one process. A real node
// gives each a thread, whereas here they work only when they are called.
#pragma once

#include <functional>
#include <memory>

#include "storage/checkpoint/checkpoint_backfill.hpp"
#include "storage/cleaner/cleaner.hpp"
#include "storage/reading/partition_reader.hpp"
#include "world/job_queue.hpp"

namespace bellwether::simulation {

class ArchiveThreads {
 public:
  ArchiveThreads(storage::LogFiles& files, const storage::LogOptions& options,
                 const storage::CleanerEvents& events);

  void on_view(storage::CleanerView view);
  void on_message(NodeId from, const Message& message) { cleaner_.on_message(from, message); }
  // Does up to so many steps, and returns true if work is left.
  bool work(std::uint64_t steps);
  std::function<bool()> begin_read(std::shared_ptr<storage::BatchPicker> picker, Index end);

 private:
  bool backfill();

  JobQueue backfill_jobs_;
  storage::EntryReader entries_;
  storage::PartitionReader partitions_;
  // The backfill has a reader of its own, because it may run in the middle of a read.
  std::optional<storage::EntryReader> backfill_entries_;
  std::optional<storage::CheckpointBackfill> backfill_;
  storage::Cleaner cleaner_;
};

}  // namespace bellwether::simulation
