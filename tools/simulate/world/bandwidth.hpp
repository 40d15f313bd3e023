// simulate/world/bandwidth.hpp: links of limited rates. Each member has one rate for sending and the same for
// receiving, which its connections share evenly, as with TCP. A connection delivers its messages in order.
// Units:   bytes and ticks.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>

#include "protocol/messages.hpp"
#include "world/network.hpp"

namespace bellwether::simulation {

class Bandwidth {
 public:
  struct Events {
    std::function<void(Direction, Message)> on_carried;
    std::function<void(Direction)> on_partly_carried;
    std::function<void(Direction, bool is_stuck)> on_stuck;
    // A new connection has replaced a stuck one, whose messages are lost (E20).
    std::function<void(Direction)> on_replaced;
  };

  Bandwidth(Timeline& timeline, Events events) : timeline_(timeline), events_(std::move(events)) {}

  // A member that is not listed has no limit.
  std::map<NodeId, std::uint64_t> bytes_per_tick;
  // These limited links drop full-sized packets, so a large message blocks its connection.
  std::set<Direction> with_wrong_mtu;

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
  bool is_blocked(Direction direction) const;
  void follow_blocked();

  Timeline& timeline_;
  Events events_;
  // No queue is empty.
  std::map<Direction, std::deque<Queued>> queues_;
  std::map<NodeId, std::uint64_t> sent_to_;
  // These connections have been stuck for so many reports.
  std::map<Direction, std::uint64_t> stuck_;
  std::uint64_t slices_ = 0;
  bool carries_soon_ = false;
};

}  // namespace bellwether::simulation
