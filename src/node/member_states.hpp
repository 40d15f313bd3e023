// node/member_states.hpp: what this node tells clients about each member beyond the configuration, and whether it is cut off
// itself. It learns all of that from hellos and heartbeats, so a follower knows as much as the leader.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "node/links/in_sync.hpp"
#include "node/links/own_sync.hpp"
#include "node/links/uplink_facts.hpp"
#include "replication/replica.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class MemberStates {
 public:
  using Time = InSync::Time;

  MemberStates(
      NodeId self, const std::string& outside_address, const std::string& rack,
      std::chrono::milliseconds heartbeat, std::function<bool(NodeId)> is_down = [](NodeId) { return false; },
      std::chrono::milliseconds lost_after = service::Waits::usual_limit);

  void on_hello(NodeId from, const std::string& outside_address, const std::string& rack,
                const std::string& release);
  void on_heartbeat(NodeId from, const HeartbeatRequest& heartbeat);
  void on_accept(const Accept& accept);
  void on_reached(NodeId member, const std::string& address) { members_[member].reached_at = address; }
  void on_step(const replication::Replica& replica, Time now);
  void on_uplink(UplinkFacts facts) { uplink_ = std::move(facts); }

  const UplinkFacts& uplink() const { return uplink_; }
  service::TopicService::MemberState of(NodeId member) const;
  MemberReport report_of(NodeId member) const;
  bool is_in_doubt(NodeId member) const;
  std::string release_of(NodeId member) const;
  service::SyncState own_state() const;
  service::Contact contact() const { return own_.contact(); }
  // Returns the last entry that this node knows to be committed, whether it has that entry or not.
  Index committed() const { return committed_; }
  std::optional<Time> cut_off_since() const { return cut_off_since_; }

 private:
  struct Member {
    // The entries up to this one are committed and on the member's disk.
    Index has = 0;
    // As the leader, the member last said in an Accept that the log is committed up to this index.
    Index committed = 0;
    Time reported_at = Time::min();
    InSync in_sync;
    bool has_stopped = false;
    bool is_in_doubt = false;
    bool is_silent = false;
    std::string outside_address;
    std::string rack;
    std::string reached_at;
    std::string release;
    MemberReport report;
  };

  void follow_majority(const replication::Replica& replica, Time now);
  void observe_others(const replication::Replica& replica, Time now);
  bool takes_consumers(NodeId member) const;

  const NodeId self_;
  NodeId leader_ = nobody;
  UplinkFacts uplink_;
  const std::chrono::milliseconds lag_max_;
  std::map<NodeId, Member> members_;
  const std::function<bool(NodeId)> is_down_;
  bool is_majority_down_ = false;
  OwnSync own_;
  Index committed_ = 0;
  // This is the highest committed index in the heartbeats of the members that answer.
  Index committed_by_others_ = 0;
  // Messages arrive between two steps, and count as received at the earlier one.
  Time stepped_at_ = Time::min();
  Time others_observed_at_;
  std::optional<Time> without_majority_since_;
  std::optional<Time> cut_off_since_;
};

}  // namespace bellwether::node
