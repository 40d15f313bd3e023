// simulate/world/bandwidth.hpp: links of limited rates. Each member has one rate for sending and the same for
// receiving, which its connections share evenly, as with TCP. A connection delivers its messages in order.
// Units:   bytes and ticks.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>

#include "protocol/messages.hpp"
#include "world/network.hpp"

namespace bellwether::simulation {

class Bandwidth {
 public:
  struct Events {
    std::function<void(Direction, Message)> on_carried;
    std::function<void(Direction)> on_partly_carried;
  };

  Bandwidth(Timeline& timeline, Events events) : timeline_(timeline), events_(std::move(events)) {}

  // A member that is not listed has no limit.
  std::map<NodeId, std::uint64_t> bytes_per_tick;

  void send(Direction direction, Message message, std::uint64_t bytes);
  // The member's connections are closed, and what they hold is lost.
  void disconnect(NodeId member);
  // Returns how many bytes were handed to connections to this member so far.
  std::uint64_t bytes_sent_to(NodeId member) const {
    return sent_to_.contains(member) ? sent_to_.at(member) : 0;
  }

 private:
  struct Queued {
    Message message;
    std::uint64_t bytes_left = 0;
  };

  void carry_soon();
  void carry();

  Timeline& timeline_;
  Events events_;
  // No queue is empty.
  std::map<Direction, std::deque<Queued>> queues_;
  std::map<NodeId, std::uint64_t> sent_to_;
  std::uint64_t slices_ = 0;
  bool carries_soon_ = false;
};

}  // namespace bellwether::simulation
