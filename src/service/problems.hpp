// service/problems.hpp: what the node knows for the list of problems, and how HTTP gets that list from api/problems.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/share_rule.hpp"
#include "service/reply.hpp"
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
    // See Hello::shared_flags.
    std::vector<std::string> shared_flags = {};
    // The member's clock is so far ahead of this node's.
    std::optional<std::int64_t> clock_ahead_ms = {};
    // The member has failed so many times in a row, and has not been stable since.
    std::uint64_t recent_failures = 0;
    // The member runs, but takes no part, because its files may be an old copy (OC3).
    bool is_in_doubt = false;
  };
  // Unfinished jobs or dead letters of this share group keep a message of this age from expiring (QU24).
  struct Hold {
    std::string group;
    bool is_for_letters = false;
    std::uint64_t age_ms = 0;
  };
  struct Topic {
    std::string name;
    std::uint64_t partitions = 1;
    std::uint64_t live_bytes = 0;
    // These two are 0 without a limit. The size is that of each partition.
    std::uint64_t retain_ms = 0;
    std::uint64_t retain_bytes = 0;
    bool is_compacted = false;
    bool is_cut_short = false;
    // The topic's `retain_ms` also deletes unfinished jobs.
    bool expires_jobs = false;
    std::optional<Hold> hold = {};
  };
  struct Notice {
    std::string subject;
    std::string text;
    bool is_critical = false;
    // Clients are refused already, so the report does not wait.
    bool is_immediate = false;
  };

  std::map<NodeId, Member> members;
  std::vector<Topic> topics;
  std::string fastest_topic;
  // Each text has the form "what is in use; what to do".
  std::vector<Notice> near_limits;
  std::vector<UsedUpShare> used_up_shares;
  std::vector<Notice> expiries;
  // The subject is the label of a provider whose keys cannot be fetched, or empty for the file of --logins.
  std::vector<Notice> login_failures;
  // Each text names a flag, and says why a restarted node could not use its file.
  std::vector<std::string> unusable_files;
  std::uint64_t damaged_files = 0;
  std::uint64_t damaged_ranges = 0;
  bool is_disk_stalled = false;
  // This node's syncs usually take so long. It is nullopt unless they are slow.
  std::optional<std::chrono::milliseconds> slow_sync;
  // This node limits its consumers, because commits wait for the link to that member.
  NodeId consumers_limited_for = nobody;
  // This node leads and serves all consumers itself, and they have recently filled its uplink.
  bool could_spread_consumers = false;
  // Members that this node has reached cannot connect to it.
  bool is_blocked = false;
  // The text says why this node, as the leader, cannot commit. It is empty otherwise.
  std::string commit_stall;
  bool has_lost_members = false;
  // The member has lately met another cluster at these addresses. Like the next two texts, this one is usually empty.
  std::string other_cluster_at;
  // The node was restored from this bucket, and has no --bucket.
  std::string unused_bucket;
  // The text says who makes use of --allow-open.
  std::string open_access;
};

struct ProblemQuery {
  GrantPtr grant = {};
  // A name selects only the problems that affect this topic, or this group.
  std::string topic = {};
  std::string group = {};
  // This time replaces each of the times for which a condition has to last.
  std::optional<std::chrono::milliseconds> after = {};
  // The scope is "cluster" or "applications", or empty for both.
  std::string scope = {};
};

struct SilenceChange {
  std::string kind;
  std::string subject = {};
  std::string reason = {};
  // The silence lasts so long, or for good if this is 0.
  std::uint64_t for_ms = 0;
  // Unless this is 0, the problem is reported after all once it has lasted so long.
  std::uint64_t pause_ms = 0;
  bool removes = false;
};

class ProblemList {
 public:
  virtual ~ProblemList() = default;
  // Calls `done` with the JSON of GET /v1/problems. The node has to be a member, but needs no leader.
  virtual void list(ProblemQuery query, std::function<void(std::string)> done) = 0;
  virtual void silence(SilenceChange change, const GrantPtr& grant, OnReply<Done> done) = 0;
  // Returns a function for any thread, which writes the metrics that name subjects. Adds its cost to `cost`.
  virtual std::function<std::string()> metrics_for(const GrantPtr& grant, Cost& cost) const = 0;
  // Brings the next regular check forward, at most once a second.
  virtual void look_soon() = 0;
};

}  // namespace bellwether::service
