// storage/reading/partition_reader.hpp: reads the batches that a BatchPicker wants, in the log's order: each by itself if the index
// lists it, and otherwise with its entry, which is read once for all partitions.
// The archive comes first. A long read takes turns with the other work of the reader thread.
// Errors:  the picker gives up a partition whose entry cannot be read, and the other partitions continue.
// Threads: read() from any; all else on the reader thread.
#pragma once

#include <functional>
#include <memory>

#include "storage/log_map.hpp"
#include "storage/reading/archive_read.hpp"
#include "storage/reading/batch_picker.hpp"
#include "storage/reading/entry_reader.hpp"
#include "storage/reading/partition_finder.hpp"
#include "storage/reading/timestamp_skips.hpp"

namespace bellwether::storage {

class PartitionReader {
 public:
  PartitionReader(const LogMap& map, EntryReader& entries, Archive& archive)
      : map_(map), entries_(entries), finder_(map, entries.indexes()), archive_(archive) {}

  // As LogStore::read_parts().
  void read(std::shared_ptr<BatchPicker> picker, Index end, std::function<void()> done);
  // Returns the same read as a function that takes one turn, and returns true after the last one.
  std::function<bool()> begin_read(std::shared_ptr<BatchPicker> picker, Index end);

 private:
  class Read;

  void take_turn_soon(std::function<bool()> read, std::function<void()> done);

  const LogMap& map_;
  EntryReader& entries_;
  PartitionFinder finder_;
  Archive& archive_;
  PackedUsages usages_;
  FileBounds bounds_;
};

}  // namespace bellwether::storage
