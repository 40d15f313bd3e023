#include "state/topics_view.hpp"

#include <algorithm>
#include <utility>

#include "state/group_progress.hpp"

namespace bellwether::state {

TopicsView::TopicsView(const Topics& topics, const Viewer& viewer)
    : assigned_topics_(viewer.assigned_topics), queue_ages_(viewer.queue_ages) {
  topics_.reserve(topics.all().size());
  partitions_.reserve(topics.named_partitions() + 1);
  for (const auto& [name, named] : topics.all()) {
    Topic topic{.name = name,
                .may_be_named = viewer.may_name(name),
                .first_partition = partitions_.size(),
                .partitions = named.partitions.size()};
    for (const PartitionId id : named.partitions) {
      const state::Partition& partition = *topics.find(id);
      const Offset first = std::min(viewer.first_kept(id), partition.next);
      partitions_.push_back({id, topics_.size(), first, partition.next, partition.gaps,
                             partition.committed_end(), partition.deleted_end(first), queue_ages_.get()});
      topic.messages += partition.gaps.count(0, partition.next);
      topic.kept_messages += partition.gaps.count(first, partition.next);
      topic.bytes += partition.bytes;
      topic.lag_max += partitions_.back().kept_from(first);
      topic.held_back += partition.gaps.count(partition.last_stable_offset(), partition.next);
    }
    topics_.push_back(std::move(topic));
  }
}

std::uint64_t TopicsView::Partition::kept_from(Offset committed) const {
  return gaps.count(std::max(committed, first), committed_end);
}

TopicsView::Lags::Lags(const TopicsView& view) : view_(view) {
  for (const Partition& partition : view.partitions_) by_id_.emplace(partition.id, &partition);
}

const TopicsView::Partition* TopicsView::Lags::find(PartitionId id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? nullptr : found->second;
}

std::set<std::size_t> TopicsView::Lags::assigned_to(const ConsumerGroup& group) const {
  std::set<std::size_t> positions;
  if (!view_.assigned_topics_ || group.members() == 0) return positions;
  const Assignment assignment = view_.assigned_topics_(group);
  for (const std::string& name : assignment.topics) {
    const auto topic = std::ranges::lower_bound(view_.topics_, name, {}, &Topic::name);
    if (topic != view_.topics_.end() && topic->name == name)
      positions.insert(static_cast<std::size_t>(topic - view_.topics_.begin()));
  }
  for (const PartitionId id : assignment.partitions) {
    if (const Partition* partition = find(id)) positions.insert(partition->topic);
  }
  return positions;
}

std::map<std::size_t, std::uint64_t> TopicsView::Lags::of(const ConsumerGroup& group) const {
  std::map<std::size_t, std::uint64_t> by_topic;
  if (view_.queue_ages_ && delay_of(group) > 0) return due_jobs_of(group);
  for (const std::size_t topic : assigned_to(group)) by_topic[topic] = view_.topics_[topic].lag_max;
  group.visit_places([&](const CommittedOffset& committed) {
    const auto found = by_id_.find(committed.part);
    if (found == by_id_.end()) return;
    const Partition& partition = *found->second;
    const auto lag = by_topic.try_emplace(partition.topic, view_.topics_[partition.topic].lag_max).first;
    lag->second -= partition.kept_from(partition.first) - lag_of(group, committed, partition);
  });
  return by_topic;
}

std::map<std::size_t, std::uint64_t> TopicsView::Lags::due_jobs_of(const ConsumerGroup& group) const {
  std::map<std::size_t, std::uint64_t> by_topic;
  for (const std::size_t topic : assigned_to(group)) by_topic[topic] = 0;
  group.visit_places([&](const CommittedOffset& start) {
    if (const Partition* partition = find(start.part)) by_topic[partition->topic] = 0;
  });
  // No job is due in a partition that has no age.
  for (const QueueAge& age : view_.queue_ages_->of(group.name())) {
    const Partition* partition = find(age.partition);
    if (partition != nullptr && by_topic.contains(partition->topic))
      by_topic[partition->topic] += lag_of(group, *partition);
  }
  return by_topic;
}

std::map<std::size_t, std::uint64_t> TopicsView::Lags::lost_by(const ConsumerGroup& group) const {
  std::map<std::size_t, std::uint64_t> by_topic;
  group.visit_places([&](const CommittedOffset& committed) {
    const auto found = by_id_.find(committed.part);
    if (found == by_id_.end()) return;
    const Partition& partition = *found->second;
    const std::uint64_t lost = deleted_unfinished(group, committed, partition);
    if (lost > 0) by_topic[partition.topic] += lost;
  });
  return by_topic;
}

}  // namespace bellwether::state
