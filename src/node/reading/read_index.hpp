// node/reading/read_index.hpp: asks the leader for its commit index, which covers everything that was
// acknowledged before. This is Raft's ReadIndex, the first step of a linearizable read (consensus.md Q2).
// While there is no leader, the request is retried for up to 5 s.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>

#include "node/engine/engine.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class ReadIndex : public std::enable_shared_from_this<ReadIndex> {
 public:
  static constexpr std::chrono::seconds timeout{5};
  using Done = std::function<void(std::expected<Index, ErrorAnswer>)>;

  // The error has this hint if no leader responds in time.
  ReadIndex(asio::io_context& io, Engine& engine, std::string hint);

  // May be called once. It calls `done` when this member has committed that index, possibly before it
  // returns.
  void ask(Done done);
  // Cancels the request, so that `done` is not called.
  void cancel();

 private:
  void ask_leader();
  void on_answer(const replication::Answer& answer);
  void on_refused(const replication::Refused& refused);
  void finish(std::expected<Index, ErrorAnswer> answer);

  Engine& engine_;
  const std::string hint_;
  asio::steady_timer timer_;
  std::chrono::steady_clock::time_point deadline_;
  std::optional<replication::RequestId> asked_;
  // This function is empty once it was called or the request was cancelled.
  Done done_;
};

}  // namespace bellwether::node
