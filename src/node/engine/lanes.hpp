// node/engine/lanes.hpp: carries what waits to the leader over a few lanes, each of which has one request under way. A lane
// ends when nothing waits, and starts again with the next request.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/engine/leader_line.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::node {

template <typename Call>
class Lanes {
 public:
  // Takes some of what waits, and returns when its fate is known.
  using CarrySome = std::function<asio::awaitable<void>(LeaderLine::Pointer, std::deque<Call>& waiting)>;

  Lanes(asio::io_context& io, NodeId self, Engine& engine, std::size_t lanes_max, CarrySome carry_some)
      : io_(io), self_(self), engine_(engine), lanes_max_(lanes_max), carry_some_(std::move(carry_some)) {}

  void add(Call call) {
    waiting_.push_back(std::move(call));
    if (idle_.empty() && all_.size() < lanes_max_) {
      all_.push_back(std::make_shared<LeaderLine>(io_, self_, engine_));
      idle_.push_back(all_.back());
    }
    if (idle_.empty()) return;
    LeaderLine::Pointer lane = std::move(idle_.back());
    idle_.pop_back();
    transport::start_coroutine(io_.get_executor(), work(std::move(lane)));
  }

  // Closes the connections to a former leader: a request there would wait until its time is over.
  void on_step() {
    const auto leader = engine_.replica().leader();
    if (!leader || leader == leader_) return;
    leader_ = leader;
    for (const LeaderLine::Pointer& lane : all_) lane->on_leader(*leader);
  }

 private:
  asio::awaitable<void> work(LeaderLine::Pointer lane) {
    while (!waiting_.empty()) co_await carry_some_(lane, waiting_);
    idle_.push_back(std::move(lane));
  }

  asio::io_context& io_;
  NodeId self_;
  Engine& engine_;
  std::size_t lanes_max_;
  CarrySome carry_some_;
  std::deque<Call> waiting_;
  std::optional<NodeId> leader_;  // the last one known
  std::vector<LeaderLine::Pointer> all_;
  std::vector<LeaderLine::Pointer> idle_;
};

}  // namespace bellwether::node
