// node/compaction_runner.hpp: at the leader, begins the compaction passes that are due, and does the reading and
// appending for their job (docs/internals/compaction.md). One job runs at a time.
// Threads: the I/O thread. The job works on a thread of its own, so that it delays no request.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <functional>
#include <memory>

#include "node/engine/engine.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class CompactionRunner {
 public:
  // `is_a_disk_filling` returns true if the disk of any member is about to be full.
  CompactionRunner(asio::io_context& io, service::TopicService& topics, Engine& engine,
                   std::function<bool()> is_a_disk_filling);

  void on_decided(const Entry& entry);
  void on_installed();
  // Returns the number of partitions whose pass is due and has failed, or cannot begin.
  std::size_t overdue_passes() const;
  // Compacts what all partitions had when a purge first named this entry, and returns how far that has come (RT26).
  PurgeAnswer purge(Index index);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace bellwether::node
