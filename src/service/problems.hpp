// service/problems.hpp: what the node knows for the list of problems, and how HTTP gets that list from api/problems.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "service/rights.hpp"

namespace bellwether::service {

// These are the facts that the status lacks. They name all topics, whoever asks.
struct Vitals {
  struct Member {
    MemberReport report = {};
    bool is_in_sync = true;
    // The member refuses this node's link for this reason.
    std::string refusal = {};
    bool loses_packets = false;
    // The member sends heartbeats to this node, which cannot connect to it.
    bool is_blocked = false;
    // The member has accepted this node's connection, and does not connect back.
    bool does_not_connect = false;
  };

  std::map<NodeId, Member> members;
  std::vector<std::string> topics_cut_short;
  std::string fastest_topic;
  // Each text has the form "what is in use; what to do".
  std::vector<std::string> near_limits;
  std::vector<std::string> expiries;
  std::uint64_t damaged_files = 0;
  bool is_disk_stalled = false;
  // Members that this node has reached cannot connect to it.
  bool is_blocked = false;
  // The text says why this node, as the leader, cannot commit. It is empty otherwise.
  std::string commit_stall;
};

struct ProblemQuery {
  GrantPtr grant = {};
  // A name selects only the problems that affect this topic, or this group.
  std::string topic = {};
  std::string group = {};
  // This time replaces each of the times for which a condition has to last.
  std::optional<std::chrono::milliseconds> after = {};
};

class ProblemList {
 public:
  virtual ~ProblemList() = default;
  // Calls `done` with the JSON of GET /v1/problems. The node has to be a member, but needs no leader.
  virtual void list(ProblemQuery query, std::function<void(std::string)> done) = 0;
};

}  // namespace bellwether::service
