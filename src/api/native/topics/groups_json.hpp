// api/native/topics/groups_json.hpp: writes consumer groups as JSON, each with its lag (LG9).
// Threads: an object is made on the I/O thread, and then read on any one.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "service/group_members.hpp"
#include "service/rights.hpp"
#include "service/topic_service.hpp"
#include "state/consumer_groups.hpp"
#include "state/group_progress.hpp"
#include "state/topics_view.hpp"

namespace bellwether::http {

class GroupsJson {
 public:
  // A group is shown with its committed offsets in the topics that the grant may use, and is hidden if it has none there. Only a grant
  // for all topics sees groups with neither committed offsets nor assignments (LG8).
  GroupsJson(const state::Topics& topics, const service::TopicService& topic_service,
             const service::GrantPtr& grant, state::TopicsView::AssignedTopics assigned_topics,
             state::LockCounts locks = {}, state::QueueAgesPtr queue_ages = {});

  // Share groups show their HTTP workers, and how far their redrives have come in `groups`.
  void add_queue_facts(state::ConsumerGroups groups, service::HttpWorkersByGroup http_workers) {
    groups_ = std::move(groups);
    http_workers_ = std::move(http_workers);
  }
  // Makes of_one() list these jobs. The list is null if they are unknown.
  void list_jobs(std::optional<std::vector<service::UnfinishedJob>> jobs) {
    lists_jobs_ = true;
    jobs_ = std::move(jobs);
  }
  // Makes of_one() sum up the timers of a share group's topics.
  void add_timers(const service::TopicService& topic_service);
  // Makes of_one() say that the token may neither configure nor delete the group.
  void mark_read_only() { is_read_only_ = true; }

  std::size_t partitions() const { return view_.partition_count(); }
  std::string of_all(const state::ConsumerGroups& groups) const;
  // Returns nullopt if the group is not shown.
  std::optional<std::string> of_one(const state::ConsumerGroup& group,
                                    const std::vector<service::GroupMember>& members = {},
                                    std::string_view configs = {}) const;

 private:
  class Writer;

  state::TopicsView view_;
  bool sees_all_ = false;
  state::LockCounts locks_;
  state::ConsumerGroups groups_;
  service::HttpWorkersByGroup http_workers_;
  // The keys are the topics that have timers. Only the leader knows their status.
  std::map<std::string, std::optional<service::TimerStatus>, std::less<>> timers_;
  bool is_read_only_ = false;
  bool lists_jobs_ = false;
  std::optional<std::vector<service::UnfinishedJob>> jobs_;
};

std::string json_of_group_configs(std::string_view name, std::string_view configs);

// Names some of the members, and says when the last one times out if they have stopped.
std::string describe_members(const std::vector<service::GroupMember>& members);

}  // namespace bellwether::http
