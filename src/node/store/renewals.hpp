// node/store/renewals.hpp: the renewals of this member's clients on their way to whoever leads, many in one packet. Another one
// of them carries the questions how much time a session has left.
// Source:  docs/internals/store.md, SE4.
// Errors:  `no-leader` after some seconds without one. A renewal may be repeated at will.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>

#include "node/engine/engine.hpp"
#include "node/engine/lanes.hpp"
#include "node/engine/leader_line.hpp"
#include "service/store_service.hpp"

namespace bellwether::node {

class Renewals {
 public:
  static constexpr std::size_t lines_max = 4;
  static constexpr std::size_t together_max = 1'000;  // so that their ids fit the line of a packet

  enum class Kind { renew, ask_time_left };

  Renewals(asio::io_context& io, NodeId self, Engine& engine, Kind kind);

  // `done` gets the time that is left, if this one asks for it, and nullopt if the session is gone.
  void add(const SessionId& session, service::StoreService::OnTimeLeft done);
  void on_step() { lines_.on_step(); }

 private:
  struct Call {
    SessionId session;
    service::StoreService::OnTimeLeft done;
    LeaderLine::Clock::time_point began;
  };

  asio::awaitable<void> carry_some(LeaderLine::Pointer line, std::deque<Call>& waiting);

  Kind kind_;
  Lanes<Call> lines_;
};

}  // namespace bellwether::node
