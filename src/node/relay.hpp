// node/relay.hpp: appends for clients that do not look for the leader themselves, through whoever leads: this node's core,
// or the leader's over a connection. Each lane has one group under way, which is repeated until its fate is known, under the
// name that its client gave it, or under the next number of the lane's own producer: whoever dies in between, it is stored
// once.
// Source:  consensus.md P1 to P5.
// Errors:  an answer says that nothing was stored, or, with `unknown`, that it may be; client/attempts.hpp has how long that
//          takes at most.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <functional>

#include "node/engine/engine.hpp"
#include "node/engine/lanes.hpp"
#include "node/engine/leader_line.hpp"
#include "protocol/packets.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::node {

class Relay {
 public:
  using Done = std::function<void(const Packet&)>;  // Appended or Registered, or ErrorAnswer; once

  // Each costs the cluster a place among the producers that it remembers, anew after each start of this node.
  static constexpr std::size_t lanes_max = 32;
  static constexpr std::size_t waiting_bytes_max = 64 * 1024 * 1024;  // above that: busy

  Relay(asio::io_context& io, NodeId self, Engine& engine);

  void append(AppendRequest request, Done done);         // one group, stored whole or not at all
  void register_producer(ClientName client, Done done);  // Registered; asked again it gives another one
  void change_log(ChangeLogRequest request, Done done);
  void abort_transaction(AbortTransactionRequest request, Done done);
  void on_step() {
    lanes_.on_step();
    admin_lanes_.on_step();
  }

 private:
  struct Call {
    Packet request;
    Done done;
    transport::Semaphore::Permit memory = {};
    LeaderLine::Clock::time_point began = LeaderLine::Clock::now();
  };

  static asio::awaitable<void> carry_next(LeaderLine::Pointer lane, std::deque<Call>& waiting);

  Engine& engine_;
  transport::Semaphore memory_{waiting_bytes_max};
  Lanes<Call> lanes_;
  // The deletion of a topic must not wait behind the flood that it is to end.
  Lanes<Call> admin_lanes_;
};

}  // namespace bellwether::node
