// node/joining/recovered_elsewhere.hpp: finds out whether this node's cluster was given up and goes on as another cluster, the
// successor, without this node (consensus.md F3). A member of the successor says so to every node that greets it under the old
// name or asks for its status.
//
// A person may have recovered the cluster by mistake, while a majority of it was still there. Then the old cluster goes on,
// and its members ignore the successor. So a node gives up only if it has heard of a successor and then knows no leader for a
// while, or if a person has started it with --rejoin after the recovery.
// A successor of which the node knows while it keeps a leader is a rival, and never stops the node at a later outage (F7).
// If a cluster was recovered twice, there are two successors, and a person has to choose one of them by --clusterip.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "protocol/ids.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

// A cluster that goes on in the place of this node's cluster.
struct Successor {
  std::string cluster;
  // The member of the successor that said so.
  LeaderInfo member;

  friend bool operator==(const Successor&, const Successor&) = default;
};

// Returns the successors of `cluster` by what members say in their status.
std::vector<Successor> successors_among(const std::string& cluster,
                                        const std::vector<Inquiry::Finding>& findings);

class RecoveredElsewhere {
 public:
  using Clock = std::chrono::steady_clock;
  // Long enough for members that start together to elect a leader.
  static constexpr std::chrono::seconds patience{3};
  // Beyond this number, the oldest rival is forgotten.
  static constexpr std::size_t rivals_max = 64;

  // A leader that has lost its majority notices that within two heartbeats, and its followers within two more.
  static constexpr int heartbeats_to_confirm_leader = 5;

  // `meant` has the addresses of --clusterip if the user gave some.
  RecoveredElsewhere(std::vector<std::string> meant, bool rejoins, std::vector<std::string> rivals = {},
                     std::chrono::milliseconds heartbeat = {})
      : meant_(std::move(meant)),
        rejoins_(rejoins),
        rivals_(std::move(rivals)),
        confirms_after_(heartbeat * heartbeats_to_confirm_leader) {}

  void hear(const Successor& successor);
  // Without --rejoin, the findings count only if no member of `cluster` itself is among them.
  void hear(const std::string& cluster, const std::vector<Inquiry::Finding>& findings);
  // Notes a successor that cannot stop this node, but becomes a rival if the node keeps its leader.
  void note_possible_rival(const std::string& successor);
  // Returns the ids of the rivals, the oldest first.
  const std::vector<std::string>& rivals() const { return rivals_; }
  // Forgets the successor of which this member told, since a member of this node's own cluster is at its address now.
  void on_member_up(const LeaderInfo& member);
  // Returns the successors once this node has waited long enough for a leader of its own cluster, and none before. Returns
  // several if no --clusterip chooses one of them. Has to be called often.
  std::vector<Successor> on_step(bool has_leader, Clock::time_point now);

 private:
  void confirm_rivals(Clock::time_point now);
  bool is_meant(const LeaderInfo& member) const;
  bool is_asked_to_join(const LeaderInfo& member) const;

  std::vector<std::string> meant_;
  bool rejoins_;
  std::vector<std::string> rivals_;
  std::chrono::milliseconds confirms_after_;
  // The node has known of each of these successors, and has had a leader, since that time.
  std::map<std::string, std::optional<Clock::time_point>> possible_rivals_;
  // The node gives up without waiting for a leader.
  bool is_urgent_ = false;
  // This process has been connected to members of its own cluster with these addresses.
  std::map<NodeId, std::string> met_;
  // The member that told of each successor, by the successor's name.
  std::map<std::string, LeaderInfo> successors_;
  std::optional<Clock::time_point> leaderless_since_;
};

}  // namespace bellwether::node
