// api/catalog/roll_call.hpp: at the leader, looks who is there and does the chores that follow from it (api/catalog/silent_members.hpp).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "api/catalog/registry.hpp"
#include "api/catalog/silent_members.hpp"
#include "service/service.hpp"

namespace bellwether::catalog {

class RollCall : public std::enable_shared_from_this<RollCall> {
 public:
  using Clock = std::chrono::steady_clock;

  // `service` outlives the roll call, and its store is there when tick() is called.
  explicit RollCall(service::Service& service) : service_(service), registry_(service) {}

  void tick(Clock::time_point now);

 private:
  void carry_out(const Chores& chores);
  void remove_dead_hosts(const std::set<NodeId>& critical_hosts, Clock::time_point now);

  service::Service& service_;
  Registry registry_;
  // All members that there have been since this process has had a vote.
  std::set<NodeId> fellows_;
  std::optional<Clock::time_point> leads_since_;
  // These times count only within one unbroken leadership.
  std::map<NodeId, Clock::time_point> critical_since_;
  // The store is searched when the roll or a node's record has changed, while chores are left, and otherwise now and then.
  Roll roll_;
  Revision nodes_index_ = 0;
  Clock::time_point next_search_;
  bool is_searching_ = false;
};

}  // namespace bellwether::catalog
