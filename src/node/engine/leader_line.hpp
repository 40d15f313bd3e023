// node/engine/leader_line.hpp: takes one request after the other to whoever leads: to this node's core, or to another member
// over a connection. A request is repeated for as long as client/attempts.hpp says. The line is a producer or a caller of its own, so
// what it repeats is carried out once.
// Errors:  `unknown` says that the request may have been carried out. A named append gets a final refusal even then.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "client/attempts.hpp"
#include "client/member_connection.hpp"
#include "node/engine/engine.hpp"
#include "protocol/packets.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {

class LeaderLine : public std::enable_shared_from_this<LeaderLine> {
 public:
  using Pointer = std::shared_ptr<LeaderLine>;
  using Clock = std::chrono::steady_clock;

  LeaderLine(asio::io_context& io, NodeId self, Engine& engine)
      : io_(io), self_(self), engine_(engine), wakeup_(io.get_executor()) {}

  // Takes an AppendRequest, a RegisterRequest, a ChangeTopicRequest, an AbortTransactionRequest, a RunRequest or a
  // RenewRequest that has waited since `began`. Returns the answer that belongs to it, or an ErrorAnswer.
  // The line numbers commands, and appends that have neither a producer nor a key.
  asio::awaitable<Packet> carry(Packet request, Clock::time_point began);
  // Closes the connection if it leads to another member than the one that leads now.
  void on_leader(NodeId leader);

 private:
  struct Attempt {
    std::optional<Packet> answer;
    bool may_be_done = false;  // the request was sent, and no answer came
    // This text says why there is no connection to the leader.
    std::string unreached;
  };

  Packet numbered(Packet request, const client::Attempts& attempts);
  asio::awaitable<Attempt> begin_caller();
  asio::awaitable<Attempt> ask(Packet request);
  asio::awaitable<void> pause();
  asio::awaitable<Attempt> ask_here(Packet request, std::chrono::milliseconds within);
  asio::awaitable<Attempt> ask_at(NodeId leader, Packet request, std::chrono::milliseconds within);
  // Returns nullopt if the asker was refused at once.
  std::optional<replication::RequestId> submit(Asker asker, const Packet& request);
  asio::awaitable<std::optional<replication::RequestId>> submit_in_turn(Asker asker, Packet request);

  asio::io_context& io_;
  NodeId self_;
  Engine& engine_;
  client::Numbering numbering_;
  Clock::time_point succeeded_at_;
  client::MemberConnection::Pointer connection_;
  NodeId connected_to_ = nobody;
  transport::Wakeup wakeup_;
};

// Returns what a client is told whose append or commands may have been carried out.
ErrorAnswer unknown_fate(client::Attempts::Kind kind);

}  // namespace bellwether::node
