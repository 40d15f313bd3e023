// service/group_members.hpp: the members of a consumer group. Only the Kafka front end can decode them, so it implements this
// interface for the other front ends.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "service/service.hpp"
#include "state/consumer_groups.hpp"
#include "state/group_progress.hpp"
#include "state/topics_view.hpp"

namespace bellwether::service {

struct GroupMember {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
  };

  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::uint64_t session_timeout_ms = 0;
  // The member is removed after this time unless it is heard again. Only the coordinator knows the time.
  std::optional<std::uint64_t> expires_in_ms = {};
  std::vector<Topic> assigned = {};
};

// HTTP workers are no members, so a group shows their calls instead (QU20).
struct HttpWorkers {
  std::uint64_t waiting_takes = 0;
  std::uint64_t held_locks = 0;
};
// The map has the groups that have HTTP workers. Only the leader knows them.
using HttpWorkersByGroup = std::optional<std::map<std::string, HttpWorkers>>;

// The job is locked, or waits for its retry.
struct UnfinishedJob {
  PartitionId partition{};
  Offset offset = 0;
  bool is_running = false;
  // This is the running attempt, or the next one.
  std::uint32_t attempt = 0;
  std::uint64_t age_ms = 0;
};

class GroupMembers {
 public:
  using Decode = std::function<std::vector<GroupMember>()>;

  virtual ~GroupMembers() = default;
  // Returns a function that lists the members of the group's last rebalance. Any thread may call that function,
  // and its cost is linear in ConsumerGroup::bytes().
  virtual Decode members_of(const state::ConsumerGroup& group) const = 0;
  virtual state::TopicsView::AssignedTopics assigned_topics() const = 0;
  // Returns how many records the workers of a share group have locked, for the partitions that have any. Returns
  // nullopt unless this node is the leader, because locks are only in the leader's memory (QU6).
  virtual std::optional<std::map<PartitionId, state::LockCount>> locked_records(
      std::string_view group) const = 0;
  // Returns the share groups whose locks keep expiring at workers that are alive, with the numbers of those locks.
  virtual std::map<std::string, std::uint64_t> expiring_locks() const = 0;
  // Returns the loaded share groups in which an attempt has ended. Only the leader has any.
  virtual std::map<std::string, state::JobOutcomes> job_outcomes() const = 0;
  // Returns the result of this member's last lookups, which is never null (QU26).
  virtual state::QueueAgesPtr queue_ages() const = 0;
  virtual HttpWorkersByGroup http_workers() const = 0;
  // Returns the first few of a share group's unfinished jobs, or nullopt unless this node is the leader.
  virtual std::optional<std::vector<UnfinishedJob>> unfinished_jobs(std::string_view group) const = 0;
};

// The function is empty at a node without the Kafka front end.
inline state::TopicsView::AssignedTopics assigned_topics_at(const Service& node) {
  const auto members = node.group_members();
  return members ? members->assigned_topics() : nullptr;
}

inline state::QueueAgesPtr queue_ages_at(const Service& node) {
  const auto members = node.group_members();
  return members ? members->queue_ages() : nullptr;
}

}  // namespace bellwether::service
