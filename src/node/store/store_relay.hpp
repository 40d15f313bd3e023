// node/store/store_relay.hpp: commands of this member's clients on their way to whoever leads. Each lane is a caller with one
// group of commands under way, which takes all that wait; the group is repeated until its fate is known, and runs once however
// often it arrives.
// Source:  docs/internals/store.md, KV5.
// Errors:  an answer says that nothing was changed, or, with `unknown`, that the command may have been carried out.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/engine/lanes.hpp"
#include "node/engine/leader_line.hpp"
#include "service/store_service.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::node {

class StoreRelay {
 public:
  static constexpr std::size_t lanes_max = 16;
  static constexpr std::size_t group_commands_max = 64;        // the store remembers what became of each
  static constexpr std::size_t group_bytes_max = 1024 * 1024;  // unless one command is larger
  static constexpr std::size_t waiting_bytes_max = 64 * 1024 * 1024;  // above that: busy
  static_assert(group_commands_max <= LeaderSpans::traces_of_group_max);

  StoreRelay(asio::io_context& io, NodeId self, Engine& engine);

  void run(const command::Command& command, service::StoreService::OnOutcome done, const TraceParent& trace);
  void on_step() {
    lanes_.on_step();
    large_lanes_.on_step();
  }
  // Returns the greatest revision that an outcome has told.
  Revision answered() const { return answered_; }

 private:
  struct Call {
    std::string command;  // encoded
    service::StoreService::OnOutcome done;
    TraceParent trace;
    transport::Semaphore::Permit memory;
    LeaderLine::Clock::time_point began = LeaderLine::Clock::now();
    StepName name = StepName::current();
  };
  using Calls = std::vector<Call>;

  asio::awaitable<void> carry_next(LeaderLine::Pointer lane, std::deque<Call>& waiting);
  static Calls take_calls(std::deque<Call>& waiting);
  void on_answer(Calls calls, const Packet& answer);
  void tell(const Calls& calls, std::optional<std::vector<Outcome>> outcomes);

  Engine& engine_;
  transport::Semaphore memory_{waiting_bytes_max};
  Revision answered_ = 0;
  Lanes<Call> lanes_;
  // Large commands may have to wait for a voter that is behind, so they share no lane or group with small ones.
  Lanes<Call> large_lanes_;
};

}  // namespace bellwether::node
