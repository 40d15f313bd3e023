// api/http/topics/groups_json.hpp: writes consumer groups as JSON, each with its lag (LG9).
// Threads: an object is made on the I/O thread, and then read on any one.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "protocol/field_names.hpp"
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
             const service::GrantPtr& grant, const FieldNames& words,
             state::TopicsView::AssignedTopics assigned_topics, state::LockCounts locks = {});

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
  const FieldNames* words_;
  state::LockCounts locks_;
};

std::string json_of_group_configs(std::string_view name, std::string_view configs);

// Names some of the members, and says when the last one times out if they have stopped.
std::string describe_members(const std::vector<service::GroupMember>& members);

}  // namespace bellwether::http
