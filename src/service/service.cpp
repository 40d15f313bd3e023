#include "service/service.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "protocol/error_answer.hpp"
#include "service/group_members.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::service {

ErrorAnswer not_joined_yet() {
  return refusal(ErrorCode::no_leader, "this node has not joined a cluster yet", "try again soon");
}

void Service::move_leader(NodeId member, const GrantPtr& grant, OnAnswered done) {
  if (auto refusal = refuse(grant, access::Right::operate)) return done(*std::move(refusal));
  move_leader(member, std::move(done));
}

// Adding a topic to a group is like joining it by Kafka's protocol, which needs all topics that its members read.
std::optional<ErrorAnswer> Service::refuse_jobs(const JobsRequest& request, const GrantPtr& grant) {
  if (auto denial = refuse(grant, OfGroup{request.group.text()})) return denial;
  std::vector<std::string_view> names{request.topic};
  names.append_range(request.later_topics);
  for (const std::string_view name : names) {
    if (auto denial = refuse(grant, OfTopic{access::Right::view, name})) return denial;
  }
  const auto assigned_topics = assigned_topics_at(*this);
  if (!grant || request.action != JobsRequest::Action::take || store() == nullptr || !assigned_topics)
    return std::nullopt;
  const state::ConsumerGroups groups = store()->snapshot().readers();
  const state::ConsumerGroup* group = groups.find(request.group.text());
  const auto is_new_to_group = [&](std::string_view name) {
    const state::Topic* topic = logs()->logs().find(name);
    return topic != nullptr && group->find(topic->partitions.front()) == nullptr;
  };
  if (group == nullptr || !group->is_share() || group->members() == 0 ||
      std::ranges::none_of(names, is_new_to_group))
    return std::nullopt;
  for (const std::string& name : assigned_topics(*group).topics) {
    if (refuse(grant, OfTopic{access::Right::view, name}))
      return refusal(ErrorCode::refused,
                     "the token of " + grant->name() + " may not read every topic of the group's members",
                     "use another group");
  }
  return std::nullopt;
}

Subscription Service::call_jobs(JobsRequest request, const GrantPtr& grant, OnReply<JobsAnswer> done) {
  if (auto denial = refuse_jobs(request, grant)) return done(std::unexpected(*std::move(denial))), nullptr;
  return call_jobs(std::move(request), std::move(done));
}

Subscription Service::call_jobs(JobsRequest /*request*/, OnReply<JobsAnswer> done) {
  done(std::unexpected(not_joined_yet()));
  return nullptr;
}

}  // namespace bellwether::service
