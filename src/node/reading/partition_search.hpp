// node/reading/partition_search.hpp: fills a BatchPicker in the order of the log: first from the disk, for
// partitions whose offsets precede the entry cache, and then from that cache. A consumer that keeps up never
// touches the disk.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "base/step_name.hpp"
#include "node/engine/engine.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::node {

class PartitionSearch : public std::enable_shared_from_this<PartitionSearch> {
 public:
  // Each want ends at its `until`, which the engine's cache must have reached. Destroying the search cancels
  // it.
  PartitionSearch(asio::io_context& io, Engine& engine, std::vector<storage::WantedPartition> wants,
                  const storage::BatchPicker::Limits& limits);

  // Calls `done` once, possibly at once. Messages that were dropped in the meantime may have been skipped.
  void start(std::function<void(storage::BatchPicker&)> done);

 private:
  std::function<void()> continuation();
  void go_on();
  void check_disk_read();
  bool aim_at_disk();
  bool read_memory();

  asio::io_context& io_;
  Engine& engine_;
  const std::shared_ptr<storage::BatchPicker> picker_;
  // These are the original offsets and ends of the picker's wants.
  std::vector<Offset> starts_;
  std::vector<Offset> ends_;
  bool has_read_disk_ = false;
  const StepName name_ = StepName::current();
  std::function<void(storage::BatchPicker&)> done_;
};

}  // namespace bellwether::node
