#include "checks/topic_model.hpp"

#include <algorithm>
#include <variant>

#include "checks/epoch_model.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

std::map<std::string, TopicModel::Topic>::iterator TopicModel::topic_with(TopicId id) {
  const auto found = std::ranges::find(topics_, id, [](const auto& topic) { return topic.second.id; });
  if (found == topics_.end()) throw Violation("LG5: an entry changes a log that is not there");
  return found;
}

void TopicModel::follow(const EntryContent& content, TopicId new_id) {
  has_level_ = has_level_ || level_raised_by(content) >= state::logs_level;
  if (std::holds_alternative<Noop>(content)) {
    leaderships_ += has_level_ ? 1 : 0;
  } else if (const auto* set = std::get_if<SetLog>(&content)) {
    if (!has_level_) throw Violation("KV11: a log is made before the level is raised");
    Topic& topic = topics_.try_emplace(set->name, Topic{new_id, {}}).first->second;
    if (set->parts < topic.partitions.size()) throw Violation("LG2: a log gets fewer parts");
    topic.configs = set->configs;
    while (topic.partitions.size() < set->parts) {
      partitions_[PartitionId{++partitions_made_}].number =
          static_cast<std::uint32_t>(topic.partitions.size());
      topic.partitions.push_back(PartitionId{partitions_made_});
    }
  } else if (const auto* removal = std::get_if<RemoveLog>(&content)) {
    if (removal->id == messages_log) throw Violation("LG5: an entry removes the topic `messages`");
    const auto topic = topic_with(removal->id);
    for (const PartitionId partition : topic->second.partitions) partitions_.erase(partition);
    ++removals_[topic->first];
    topics_.erase(topic);
  } else if (const auto* trim = std::get_if<TrimLog>(&content)) {
    const Topic& topic = topic_with(trim->id)->second;
    for (std::size_t at = 0; at < trim->firsts.size(); ++at) {
      Partition& partition = partitions_.at(topic.partitions.at(at));
      partition.first = std::max(partition.first, std::min(trim->firsts[at], partition.next));
    }
  } else if (const auto* batch = std::get_if<Batch>(&content)) {
    if (batch->step) follow(*batch->step);
  } else if (const auto* reset = std::get_if<ResetCluster>(&content)) {
    skip_lost_offsets(*reset);
  }
}

void TopicModel::skip_lost_offsets(const ResetCluster& reset) {
  const EpochModel epoch(reset.epoch);
  if (has_level_) leaderships_ = epoch.leaderships_after(leaderships_);
  if (epoch.is_dated()) ++total_;
  std::size_t at = 0;
  for (auto& [id, partition] : partitions_) {
    if (id == messages_part) continue;
    const Offset next =
        reset.skips.empty() ? epoch.offset_after(partition.next) : partition.next + reset.skips.at(at++);
    total_ = epoch.is_dated() ? std::max(total_, next) : total_ + next - partition.next;
    partition.next = next;
  }
  if (at == reset.skips.size()) return;
  partitions_.at(messages_part).next += reset.skips.at(at);
  total_ = std::max(total_, next_of_messages());
}

void TopicModel::follow(const PassStep& step) {
  Partition& partition = partitions_.at(step.partition);
  if (step.begins()) {
    if (partition.pass_end) throw Violation("RT14: a pass begins during another one");
    partition.pass_end = step.to;
    partition.generations.emplace(partition.generations.begin(), PartitionId{++partitions_made_}, 0);
    return;
  }
  if (!partition.pass_end || partition.generations.front() != std::pair(step.generation, step.from))
    throw Violation("RT15: a copy does not go on at the cursor");
  partition.generations.front().second = step.to;
  if (step.to < *partition.pass_end) return;
  partition.pass_end.reset();
  partition.generations.resize(1);
}

std::map<PartitionId, Offset> TopicModel::live_firsts() const {
  std::map<PartitionId, Offset> firsts;
  for (const auto& [id, partition] : partitions_) {
    Offset first = partition.first;
    for (const auto& [generation, end] : partition.generations)
      firsts[generation] = std::exchange(first, std::max(first, end));
    firsts[id] = firsts[txn::abort_list_of(id)] = first;
  }
  return firsts;
}

TopicModel::Placed TopicModel::place(const Group& group) {
  if (!group.is_plain_in_messages() && !has_level_)
    throw Violation("KV11: a group that older releases cannot read stands before the level is raised");
  const auto found = partitions_.find(group.part);
  if (found == partitions_.end()) throw Violation("LG5: a group stands in a part that is not there");
  Partition& partition = found->second;
  if (group.part != messages_part && group.offset != partition.next)
    throw Violation("LG2: the offsets of a part have a gap, or are used twice");
  if (group.number.producer != 0 && !group.number.is_transactional) count_on(group);
  const Placed placed{partition.next, partition.number, total_ - partition.next};
  partition.next += group.count;
  partition.messages += group.count;
  total_ += group.count;
  return placed;
}

void TopicModel::count_on(const Group& group) {
  const auto [known, is_new] = next_numbers_.try_emplace({group.number.producer, group.part}, group.number);
  BatchNumber& next = known->second;
  const bool begins_anew = group.number.epoch > next.epoch && group.number.first == 0;
  if (group.number != next && !begins_anew)
    throw Violation("KA6: a batch is stored out of its producer's order");
  next = group.number;
  next.first = (next.first + group.count) & 0x7fff'ffff;
}

TopicId TopicModel::id_of(const std::string& topic) const {
  const auto found = topics_.find(topic);
  return found == topics_.end() ? no_log_id : found->second.id;
}

std::optional<PartitionId> TopicModel::part_of(const std::string& topic, std::uint32_t number) const {
  const auto found = topics_.find(topic);
  if (found == topics_.end() || number >= found->second.partitions.size()) return std::nullopt;
  return found->second.partitions[number];
}

std::uint64_t TopicModel::removals_of(const std::string& topic) const {
  const auto found = removals_.find(topic);
  return found == removals_.end() ? 0 : found->second;
}

bool TopicModel::is_next(const BatchNumber& number, PartitionId partition) const {
  const auto found = next_numbers_.find({number.producer, partition});
  return found != next_numbers_.end() && found->second == number;
}

std::string TopicModel::difference(const state::Tables& tables) const {
  const state::Topics& other = tables.logs();
  if (tables.leaderships() != leaderships_) return "KA2: another count of leaderships";
  if (other.all().size() != topics_.size() || other.total() != total_) return "LG2: other logs";
  for (const auto& [name, topic] : topics_) {
    const state::Topic* its = other.find(name);
    if (its == nullptr || its->id != topic.id || its->partitions != topic.partitions)
      return "LG2: another log " + name;
    if (its->configs != topic.configs) return "LG15: other configs of " + name;
  }
  for (const auto& [id, partition] : partitions_) {
    const state::Partition* its = other.find(id);
    if (its->number != partition.number || its->first != partition.first || its->next != partition.next)
      return "LG2: other offsets of a part";
    if (its->gaps.count(0, its->next) != partition.messages) return "LG13: another number of messages";
  }
  for (const auto& [pair, next] : next_numbers_) {
    using Verdict = state::BatchNumbers::Judged::Verdict;
    BatchNumber later = next;
    later.first = (later.first + 1) & 0x7fff'ffff;
    const state::BatchNumbers& numbers = tables.batch_numbers();
    if (numbers.judge(next, pair.second, 1).verdict != Verdict::next ||
        numbers.judge(later, pair.second, 1).verdict != Verdict::gap)
      return "KA6: another next number of a producer";
  }
  return {};
}

}  // namespace bellwether::simulation
