// storage/part_reader.hpp: reads the batches that a GroupPicker wants, in the log's order: each by itself if the index lists it, and
// otherwise with its entry, which is read once for all partitions.
// A long read takes turns with the other work of the reader thread.
// Errors:  a part whose entry cannot be read is given up in the picker, and the other parts go on.
// Threads: read() from any; all else on the reader thread.
#pragma once

#include <functional>
#include <memory>

#include "storage/entry_reader.hpp"
#include "storage/group_picker.hpp"
#include "storage/log_map.hpp"
#include "storage/part_finder.hpp"

namespace bellwether::storage {

class PartReader {
 public:
  PartReader(const LogMap& map, EntryReader& entries)
      : map_(map), entries_(entries), finder_(map, entries.indexes()) {}

  // As LogStore::read_parts().
  void read(std::shared_ptr<GroupPicker> picker, Index end, std::function<void()> done);

 private:
  class Read;

  void take_turn_soon(std::shared_ptr<Read> read, std::function<void()> done);

  const LogMap& map_;
  EntryReader& entries_;
  PartFinder finder_;
};

}  // namespace bellwether::storage
