// node/report/one_way_links.hpp: finds members between which connections succeed in one direction only, as with a
// firewall or a wrong --advertise. Each member sends on a connection that it has dialled, so both directions are needed.
// Threads: values.
#pragma once

#include <chrono>
#include <map>
#include <optional>

#include "protocol/ids.hpp"

namespace bellwether::node {

class OneWayLinks {
 public:
  using Clock = std::chrono::steady_clock;
  using Time = Clock::time_point;

  // A member dials back at once, but an earlier attempt may first take 2 s to time out.
  static constexpr std::chrono::seconds one_way_after{3};
  // The connection of a machine that was switched off stays open for a while.
  static constexpr std::chrono::seconds heard_within{5};

  // These two functions concern the connection that this node dials.
  void on_up(NodeId id, Time now) {
    Link& link = links_[id];
    link.is_up = true;
    link.first_unanswered.reset();
    if (!link.is_accepted && !link.awaited_since) link.awaited_since = now;
  }
  void on_down(NodeId id) {
    links_[id].is_up = false;
    links_[id].awaited_since.reset();
  }

  // These three functions concern the connection that the other member dials.
  void on_accepted(NodeId id) {
    links_[id].is_accepted = true;
    links_[id].awaited_since.reset();
  }
  void on_closed(NodeId id) {
    links_[id].is_accepted = false;
    links_[id].first_unanswered.reset();
  }
  // `loses_packets` says whether this node's packets to that member get lost.
  void on_heartbeat(NodeId id, bool loses_packets, Time now) {
    Link& link = links_[id];
    if (now - link.heard_at > heard_within || (link.is_up && !loses_packets)) link.first_unanswered.reset();
    if ((!link.is_up || loses_packets) && !link.first_unanswered) link.first_unanswered = now;
    link.heard_at = now;
  }

  // Returns true if the member keeps sending heartbeats, while this node cannot connect to it.
  bool cannot_connect_to(NodeId id, Time now) const {
    const auto found = links_.find(id);
    if (found == links_.end()) return false;
    const Link& link = found->second;
    return link.first_unanswered && link.heard_at - *link.first_unanswered >= one_way_after &&
           now - link.heard_at <= heard_within;
  }
  // Returns true if the member has accepted this node's connection, and has not connected back.
  bool is_not_dialled_by(NodeId id, Time now) const {
    const auto found = links_.find(id);
    return found != links_.end() && now - found->second.awaited_since.value_or(now) >= one_way_after;
  }

 private:
  struct Link {
    bool is_up = false;
    bool is_accepted = false;
    std::optional<Time> awaited_since;
    // This node could answer none of the member's heartbeats since this one.
    std::optional<Time> first_unanswered;
    Time heard_at;
  };

  std::map<NodeId, Link> links_;
};

}  // namespace bellwether::node
