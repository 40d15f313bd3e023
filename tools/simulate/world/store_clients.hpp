// simulate/world/store_clients.hpp: clients of the key-value store. Callers send groups of commands, one at a time, and repeat
// each at any node until its fate is known (docs/internals/store.md, KV5), by the rules of the node's relays (client/attempts.hpp); some
// give up. Readers read at leaders and followers alike.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "client/attempts.hpp"
#include "protocol/command.hpp"
#include "world/cluster.hpp"

namespace bellwether::simulation {

struct GroupOfCommands {
  CommandGroup header;
  std::string commands;
};

// A question that runs the group, with all that the checkers have to know of it.
Question run_question(Cluster& cluster, const GroupOfCommands& group,
                      std::function<void(const replication::Answer&)> hear);
// A read that has to see all that was answered until now.
Question store_read_question(Cluster& cluster, std::function<void(const replication::Answer&)> hear);

class StoreClients {
 public:
  // The callers change either keys or the committed offsets of consumer groups.
  enum class Subject { keys, places };

  StoreClients(Cluster& cluster, std::uint64_t seed, Subject subject = Subject::keys)
      : cluster_(cluster), subject_(subject), revokes_logins_(seed % 4 == 0), random_(seed) {}
  StoreClients(const StoreClients&) = delete;
  StoreClients& operator=(const StoreClients&) = delete;

  // Each acts again after a random time with this mean, in units, until all are stopped.
  void add_caller(double period);
  void add_reader(double period);
  void stop() { is_stopped_ = true; }
  // Without faults a new caller is served, if the store was ever used.
  void check_liveness();

 private:
  struct Caller {
    bool makes_room = false;  // it has heard that the store is full
    client::Numbering numbering = {};
    std::optional<GroupOfCommands> under_way = {};
    std::optional<client::Attempts> attempts = {};  // at the group under way
    std::optional<Ticks> sent = {};                 // when last; none: it is to be sent again
    std::optional<NodeId> target = {};
  };

  void every(double period, const std::function<void()>& action);
  void act(Caller& caller);
  void send(Caller& caller, NodeId to);
  void hear(Caller& caller, const CommandGroup& group, const replication::Answer& answer);
  void choose_target(std::optional<NodeId>& target);
  void follow(std::optional<NodeId>& target, const replication::Refused& refused);
  GroupOfCommands next_group(const Caller& caller);
  std::string next_command(NodeId seen_at);
  command::Revoke next_login_revocation();
  command::Transaction next_transaction(NodeId seen_at, std::size_t level);
  command::Operation next_operation(NodeId seen_at, std::size_t level);
  command::Put next_put(NodeId seen_at, std::string_view key);
  command::Compare next_compare(NodeId seen_at);
  Revision revision_at(NodeId seen_at) const;
  std::optional<LeaseId> lease_at(NodeId seen_at);
  std::optional<Revision> expectation(NodeId seen_at, std::string_view key);

  Cluster& cluster_;
  const Subject subject_;
  const bool revokes_logins_;
  Random random_;  // apart from the cluster's
  std::deque<Caller> callers_;
  std::deque<std::string> values_;             // that the next command shows
  std::deque<std::optional<NodeId>> readers_;  // whom each asks
  bool is_stopped_ = false;
};

}  // namespace bellwether::simulation
