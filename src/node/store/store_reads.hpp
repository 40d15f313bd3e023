// node/store/store_reads.hpp: reads of the store that may have to wait. One that sees everything that was answered before it began
// asks how far the log is decided (consensus.md, Q2), and waits until the commands up to there have run; reads that wait at the same
// time share one round of that. A stale one waits for what this member has answered itself (docs/internals/store.md, KV14).
// Errors:  `no-leader` after some seconds without one.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <memory>

#include "node/engine/engine.hpp"
#include "service/store_service.hpp"

namespace bellwether::node {

class StoreReads {
 public:
  static constexpr std::chrono::seconds leader_within{5};
  // A stale read waits so long for the news that a command is decided, which the leader sends within milliseconds.
  static constexpr std::chrono::seconds decision_within{1};

  StoreReads(asio::io_context& io, NodeId self, Engine& engine) : self_(self), engine_(engine), timer_(io) {}

  void read(service::StoreService::OnStore done);
  // `answered` is the greatest revision that this member has told a client.
  void read_stale(Revision answered, service::StoreService::OnStore done);
  void on_step();

 private:
  using Clock = std::chrono::steady_clock;
  struct Waiting {
    replication::RequestId request{};
    Clock::time_point until;
    service::StoreService::OnStore done;  // empty: it was called
  };
  struct StaleRead {
    Revision revision = 0;
    Clock::time_point until;
    service::StoreService::OnStore done;
  };

  void answer(Waiting& waiting, const replication::Answer& answer);
  void arm();
  void give_up_late_ones();

  NodeId self_;
  Engine& engine_;
  asio::steady_timer timer_;
  std::deque<std::shared_ptr<Waiting>> waiting_;  // the oldest first, with some that are answered
  bool is_armed_ = false;
  // Each of these reads waits until the commands up to its entry have run.
  std::multimap<Index, service::StoreService::OnStore> behind_commands_;
  std::deque<StaleRead> stale_;
  // A stale read has waited in vain for this revision. Later ones do not, since they are to work without a leader.
  Revision given_up_ = 0;
};

}  // namespace bellwether::node
