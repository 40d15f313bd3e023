// node/engine/compactor.hpp: connects the replica with the cleaner, and moves the base (consensus.md K1, and
// docs/internals/retention.md). Until the cluster keeps archives, the base follows the retention flags alone.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>

#include "base/lifetime.hpp"
#include "node/engine/engine.hpp"
#include "storage/cleaner/cleaner_view.hpp"

namespace bellwether::node {

class Compactor {
 public:
  static constexpr std::chrono::milliseconds looks_every{500};

  // `on_readable` is called when reads that have failed may succeed.
  Compactor(asio::io_context& io, NodeId self, Engine& engine, EntryAttacher::Send send,
            std::function<void()> on_readable);

  void on_step();
  // Has the cleaner erase what was dead after this entry, and returns how far it has come (RT26).
  PurgeAnswer purge(Index index);

 private:
  storage::CleanerEvents cleaner_events();
  // Returns a function for any thread, which calls `handler` on this one unless the node has ended.
  template <typename Handler>
  auto posted(Handler handler);
  void look_later();
  void look();
  void tell_cleaner();
  void on_purge(storage::PurgeProgress progress);
  void move_base(Index index);
  void on_read(Result<replication::SnapshotPtr> base);
  bool may_be_base(Index index) const;
  void announce_dropped();

  asio::io_context& io_;
  const NodeId self_;
  Engine& engine_;
  const EntryAttacher::Send send_;
  const std::function<void()> on_readable_;
  asio::steady_timer timer_;
  const StepName step_name_{"cleaner"};
  bool reading_ = false;
  bool may_read_disk_ = true;
  // The cleaner has been told of the snapshot of this entry.
  Index awaited_ = 0;
  Index purge_ = 0;
  storage::PurgeProgress purge_progress_;
  bool writes_checkpoint_ = false;
  std::string checkpoint_failure_;
  state::NextOffsets announced_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
