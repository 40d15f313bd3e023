#include "checks/log_model.hpp"

#include <algorithm>
#include <variant>

#include "world/violation.hpp"

namespace bellwether::simulation {

std::map<std::string, TopicModel::Topic>::iterator TopicModel::log_with(TopicId id) {
  const auto found = std::ranges::find(logs_, id, [](const auto& log) { return log.second.id; });
  if (found == logs_.end()) throw Violation("LG5: an entry changes a log that is not there");
  return found;
}

void TopicModel::follow(const EntryContent& content, TopicId new_id) {
  if (const auto* raise = std::get_if<RaiseLevel>(&content)) {
    has_level_ = has_level_ || raise->level >= state::logs_level;
  } else if (std::holds_alternative<Noop>(content)) {
    leaderships_ += has_level_ ? 1 : 0;
  } else if (const auto* set = std::get_if<SetLog>(&content)) {
    if (!has_level_) throw Violation("KV11: a log is made before the level is raised");
    Topic& log = logs_.try_emplace(set->name, Topic{new_id, {}}).first->second;
    if (set->parts < log.parts.size()) throw Violation("LG2: a log gets fewer parts");
    log.configs = set->configs;
    while (log.parts.size() < set->parts) {
      parts_[PartitionId{++parts_made_}].number = static_cast<std::uint32_t>(log.parts.size());
      log.parts.push_back(PartitionId{parts_made_});
    }
  } else if (const auto* removal = std::get_if<RemoveLog>(&content)) {
    if (removal->id == messages_log) throw Violation("LG5: an entry removes the topic `messages`");
    const auto log = log_with(removal->id);
    for (const PartitionId part : log->second.parts) parts_.erase(part);
    ++removals_[log->first];
    logs_.erase(log);
  } else if (const auto* trim = std::get_if<TrimLog>(&content)) {
    const Topic& log = log_with(trim->id)->second;
    for (std::size_t at = 0; at < trim->firsts.size(); ++at) {
      Partition& part = parts_.at(log.parts.at(at));
      part.first = std::max(part.first, std::min(trim->firsts[at], part.next));
    }
  } else if (const auto* batch = std::get_if<Batch>(&content)) {
    if (batch->step) follow(*batch->step);
  } else if (std::holds_alternative<ResetCluster>(content)) {
    leaderships_ += has_level_ ? 1'000 : 0;
    for (auto& [id, part] : parts_) {
      const Offset passed = id == messages_part ? 0 : 1'000'000;
      part.next += passed;
      total_ += passed;
    }
  }
}

void TopicModel::follow(const PassStep& step) {
  Partition& part = parts_.at(step.partition);
  if (step.begins()) {
    if (part.pass_end) throw Violation("RT14: a pass begins during another one");
    part.pass_end = step.to;
    part.generations.emplace(part.generations.begin(), PartitionId{++parts_made_}, 0);
    return;
  }
  if (!part.pass_end || part.generations.front() != std::pair(step.generation, step.from))
    throw Violation("RT15: a copy does not go on at the cursor");
  part.generations.front().second = step.to;
  if (step.to < *part.pass_end) return;
  part.pass_end.reset();
  part.generations.resize(1);
}

std::map<PartitionId, Offset> TopicModel::live_firsts() const {
  std::map<PartitionId, Offset> firsts;
  for (const auto& [id, part] : parts_) {
    Offset first = part.first;
    for (const auto& [generation, end] : part.generations)
      firsts[generation] = std::exchange(first, std::max(first, end));
    firsts[id] = firsts[txn::abort_list_of(id)] = first;
  }
  return firsts;
}

TopicModel::Placed TopicModel::place(const Group& group) {
  if (!group.is_plain_in_messages() && !has_level_)
    throw Violation("KV11: a group that older releases cannot read stands before the level is raised");
  const auto found = parts_.find(group.part);
  if (found == parts_.end()) throw Violation("LG5: a group stands in a part that is not there");
  Partition& part = found->second;
  if (group.part != messages_part && group.offset != part.next)
    throw Violation("LG2: the offsets of a part have a gap, or are used twice");
  if (group.number.producer != 0 && !group.number.is_transactional) count_on(group);
  const Placed placed{part.next, part.number, total_ - part.next};
  part.next += group.count;
  part.messages += group.count;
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

TopicId TopicModel::id_of(const std::string& log) const {
  const auto found = logs_.find(log);
  return found == logs_.end() ? no_log_id : found->second.id;
}

std::optional<PartitionId> TopicModel::part_of(const std::string& log, std::uint32_t number) const {
  const auto found = logs_.find(log);
  if (found == logs_.end() || number >= found->second.parts.size()) return std::nullopt;
  return found->second.parts[number];
}

std::uint64_t TopicModel::removals_of(const std::string& log) const {
  const auto found = removals_.find(log);
  return found == removals_.end() ? 0 : found->second;
}

bool TopicModel::is_next(const BatchNumber& number, PartitionId part) const {
  const auto found = next_numbers_.find({number.producer, part});
  return found != next_numbers_.end() && found->second == number;
}

std::string TopicModel::difference(const state::Tables& tables) const {
  const state::Topics& other = tables.logs();
  if (tables.leaderships() != leaderships_) return "KA2: another count of leaderships";
  if (other.all().size() != logs_.size() || other.total() != total_) return "LG2: other logs";
  for (const auto& [name, log] : logs_) {
    const state::Topic* its = other.find(name);
    if (its == nullptr || its->id != log.id || its->parts != log.parts) return "LG2: another log " + name;
    if (its->configs != log.configs) return "LG15: other configs of " + name;
  }
  for (const auto& [id, part] : parts_) {
    const state::Partition* its = other.find(id);
    if (its->number != part.number || its->first != part.first || its->next != part.next)
      return "LG2: other offsets of a part";
    if (its->gaps.count(0, its->next) != part.messages) return "LG13: another number of messages";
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
