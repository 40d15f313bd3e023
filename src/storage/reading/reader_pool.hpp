// storage/reading/reader_pool.hpp: the threads that read the log. The first serves all kinds of reads. The others read
// partitions while it is busy with that, so that one consumer does not wait for another one's disk reads.
// Each thread has its own open files, indexes and buffers, which stay empty until it is needed.
// Threads: stop() from one thread, everything else from any.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "storage/reading/entry_reader.hpp"
#include "storage/reading/partition_reader.hpp"

namespace bellwether::storage {

class ReaderPool {
 public:
  static constexpr std::size_t reader_threads = 3;

  ReaderPool(Archive& archive, const LogMap& map, const SegmentIndexes::OnRebuilt& on_rebuilt,
             const EntryReader::OnDamage& on_damage);
  ~ReaderPool() { stop(); }

  EntryReader& first() { return readers_.front().entries; }
  // LogStore::read_parts() has the contract.
  void read_parts(std::shared_ptr<BatchPicker> picker, Index end, std::function<void()> done);
  void forget_before(std::uint64_t segment);
  // Calls `done` on a reader thread, once all of them see the repair files as they are now.
  void forget_repairs(const std::function<void()>& done);
  void stop();

 private:
  struct Reader {
    Reader(Archive& archive, const LogMap& map, const SegmentIndexes::OnRebuilt& on_rebuilt,
           const EntryReader::OnDamage& on_damage)
        : entries(archive.folder(), map, on_rebuilt, on_damage), partitions(map, entries, archive) {}

    EntryReader entries;
    PartitionReader partitions;
    std::atomic<int> reads_in_flight = 0;
  };

  std::deque<Reader> readers_;
};

}  // namespace bellwether::storage
