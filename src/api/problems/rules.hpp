// api/problems/rules.hpp: what counts as a problem. Each rule is a function of copies, so a worker can run it.
// Threads: any.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/consul/nodes.hpp"
#include "api/problems/report.hpp"
#include "service/group_members.hpp"
#include "service/topic_service.hpp"
#include "state/topics_view.hpp"

namespace bellwether::problems {

// A condition is a problem after it has lasted this long.
constexpr std::chrono::milliseconds down_after{1'000};
constexpr std::chrono::seconds behind_after{15};
constexpr std::chrono::minutes login_failing_after{1};
constexpr std::chrono::minutes overdue_after{1};
// Kafka Connect commits once a minute, and a transaction's usual timeout is a minute, too.
constexpr std::chrono::seconds stalled_after{90};
// This time applies to a group without consumers, and to a transaction that holds back only its own messages.
constexpr std::chrono::minutes abandoned_after{15};
// A consumer that begins at the end of a quiet partition has nothing to commit, and looks like one that is stuck at
// the first message. So a partition without a commit gets this long, unless a message arrives.
constexpr std::chrono::hours uncommitted_after{24};
// A share group goes on by itself after jobs have failed or were lost, so that stays a problem for this long.
constexpr std::chrono::hours lost_jobs_shown_for{1};
constexpr std::uint64_t clock_skew_ms_max = 60'000;

using Time = std::chrono::steady_clock::time_point;

// The history says since when members have been behind, and since when groups have not moved despite their lag.
struct History {
  struct Standstill {
    Offset offset = 0;
    Time since;
    // The group has no commit in the partition, and no message has arrived since it ended at `offset`.
    bool is_quiet = false;
    // A share group also makes progress when its window changes.
    std::size_t window_hash = 0;
    // Records after this start of a share group have been done since this time, whatever else has changed.
    std::optional<Time> overtaken_since = {};
  };
  struct Loss {
    // The deleted messages before this offset have been counted.
    Offset counted_end = 0;
    std::uint64_t messages = 0;
  };
  struct JobCount {
    std::uint64_t total = 0;
    // These jobs have been added since the last pause of `lost_jobs_shown_for`.
    std::uint64_t recent = 0;
    Time last = {};
  };
  // These are the three ways in which a job ends without being accepted.
  struct LostJobs {
    JobCount lost;
    JobCount skipped;
    JobCount dead_letters;
  };
  // A share group has made progress in some partition at this time.
  struct QueueProgress {
    std::size_t hash = 0;
    Time at;
  };
  // Jobs up to this offset have been at their last attempt since this time.
  struct LastAttempts {
    Offset last = 0;
    Time since;
  };
  struct Attempts {
    state::JobOutcomes outcomes;
    // These numbers of jobs were accepted in the last minute, and seen at these times.
    std::vector<std::pair<Time, std::uint64_t>> accepts = {};
    // The first and the last failure since the last accept were seen at these times.
    Time failing_since = {};
    Time failed_at = {};
  };
  std::map<NodeId, Time> behind_since;
  // The keys are the subjects of Vitals::login_failures.
  std::map<std::string, Time> login_failing_since;
  std::map<std::string, std::map<PartitionId, Standstill>> standstills;
  std::map<std::pair<std::string, PartitionId>, Loss> losses;
  std::map<std::pair<std::string, PartitionId>, LostJobs> lost_jobs;
  std::map<std::string, QueueProgress> queue_progress;
  std::map<std::pair<std::string, PartitionId>, LastAttempts> last_attempts;
  std::map<std::string, Attempts> attempts;
  std::map<std::string, std::uint64_t> lost_letters;
  // The losses that share groups have stored before this member's first look are of unknown age, and are not reported.
  bool has_seen_groups = false;
  std::uint64_t lost_messages = 0;
  // The map says when this member first saw each revision that registered a TTL check.
  std::map<Revision, Time> registrations;
  // These lines for the node's log describe what has changed since the previous history.
  std::vector<std::string> news;
};

struct MemberFacts {
  StatusAnswer status;
  service::Vitals vitals;
  service::NodeRetention retention = {};
};

struct TopicFacts {
  state::TopicsView topics;
  state::ConsumerGroups groups;
  state::Transactions transactions;
  std::uint64_t wall_clock_ms = 0;
  // These topics have the config that allows dead letters.
  std::map<std::string, bellwether::TopicRules> dead_letter_topics = {};
  // Only the leader has these counts, from service::GroupMembers::expiring_locks().
  std::map<std::string, std::uint64_t> expiring_locks = {};
  // At a follower, any share group may have such workers.
  service::HttpWorkersByGroup http_workers = service::HttpWorkersByGroup::value_type();
  // Only the leader has these counts, too.
  std::map<std::string, state::JobOutcomes> job_outcomes = {};
  std::vector<service::TimerStatus> timers = {};
};

// These functions fill in `next`, from the facts and the history before them.
void follow_members(const MemberFacts& facts, const History& before, Time now, History& next);
void follow_groups(const TopicFacts& facts, const History& before, Time now, History& next);
void follow_services(const state::Store& store, const History& before, Time now, History& next);

void check_setup(const MemberFacts& facts, Report& report);
void check_shares(const MemberFacts& facts, Report& report);
void check_members(const MemberFacts& facts, const History& history, Time now, Report& report);
void check_topics(const TopicFacts& facts, const History& history, Time now, Report& report);
void check_job_retention(const MemberFacts& member, const TopicFacts& facts, Report& report);
void check_timers(const TopicFacts& facts, Report& report);
void check_services(const state::Store& store, const consul::Nodes& nodes, const History& history, Time now,
                    Report& report);

inline std::chrono::milliseconds time_between(Time since, Time now) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now - since);
}

}  // namespace bellwether::problems
