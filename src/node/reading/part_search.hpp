// node/reading/part_search.hpp: fills a GroupPicker in the log's order: first from the disk, for the parts whose offsets lie before what
// the entry cache has, and then from that cache. A reader at the end of its parts never touches the disk.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "base/step_name.hpp"
#include "node/engine/engine.hpp"
#include "storage/group_picker.hpp"

namespace bellwether::node {

class PartSearch : public std::enable_shared_from_this<PartSearch> {
 public:
  // Each want ends at its `until`, which the engine's cache has heard of. The search stops where its last owner lets go of it.
  PartSearch(asio::io_context& io, Engine& engine, std::vector<storage::PartWant> wants,
             const storage::GroupPicker::Limits& limits);

  // Calls `done` once, maybe at once. Messages that were dropped meanwhile may have been passed over.
  void start(std::function<void(storage::GroupPicker&)> done);

 private:
  std::function<void()> continuation();
  void go_on();
  bool aim_at_disk();
  bool read_memory();

  asio::io_context& io_;
  Engine& engine_;
  const std::shared_ptr<storage::GroupPicker> picker_;
  std::vector<Offset> ends_;  // of the picker's wants
  const StepName name_ = StepName::current();
  std::function<void(storage::GroupPicker&)> done_;
};

}  // namespace bellwether::node
