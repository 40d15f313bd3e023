#include "state/topics.hpp"

#include <algorithm>

#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_name.hpp"
#include "state/epochs.hpp"

namespace bellwether::state {
namespace {

// Generations take their ids from the same counter as partitions, and leave the last ones to new topics.
constexpr std::uint32_t generation_ids_end = txn::abort_list_bit - 0x100'0000;

}  // namespace

Topics::Topics() {
  const std::string name(messages_log_name);
  by_name_.emplace(name, Topic{.id = messages_log, .name = name, .partitions = {messages_part}});
  names_.emplace(messages_log, name);
}

const Topic* Topics::find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : &found->second;
}

const Topic* Topics::find(TopicId id) const {
  const auto found = names_.find(id);
  return found == names_.end() ? nullptr : find(found->second);
}

const Partition* Topics::find(PartitionId id) const {
  return id == messages_part ? &messages_ : partitions_.find(id);
}

NextOffsets Topics::next_offsets() const {
  NextOffsets offsets;
  offsets.reserve(partitions_.size());
  for (const PartitionTable::Run& run : partitions_.runs()) {
    for (const Partition& partition : run.partitions) offsets.emplace_back(partition.id, partition.next);
  }
  return offsets;
}

NextOffsets Topics::ends_of_all() const {
  NextOffsets ends = next_offsets();
  ends.emplace_back(messages_part, messages_.next);
  return ends;
}

bool Topics::has_room_for(std::size_t more_topics, std::size_t more_partitions) const {
  return by_name_.size() - 1 + more_topics <= limits::logs_max &&
         partitions_.size() + more_partitions <= limits::parts_max &&
         next_partition_ + more_partitions <= txn::abort_list_bit;
}

bool Topics::set(const SetLog& change, TopicId id_if_new, std::uint64_t origin_if_new,
                 std::uint64_t time_ms) {
  const Topic* known = find(change.name);
  const std::size_t had = known == nullptr ? 0 : known->partitions.size();
  const TopicPolicy policy = policy_of(change.configs);
  if (change.name == messages_log_name && (change.parts != 1 || policy.compacts)) return false;
  const bool fits = is_log_name(change.name) && change.configs.size() <= limits::topic_configs_bytes_max &&
                    change.parts > 0 && change.parts >= had && change.parts <= limits::log_parts_max;
  if (!fits || !has_room_for(known == nullptr ? 1 : 0, change.parts - had)) return false;
  Topic& topic = by_name_[change.name];
  if (known == nullptr) {
    topic.id = id_if_new;
    topic.origin = origin_if_new;
    topic.name = change.name;
    names_.emplace(topic.id, topic.name);
  }
  topic.retain_ms = change.retain_ms;
  topic.configs = change.configs;
  topic.policy = policy;
  for (auto number = static_cast<std::uint32_t>(had); number < change.parts; ++number) {
    topic.partitions.push_back(PartitionId{next_partition_++});
    partitions_.add({.topic_id = topic.id, .number = number, .id = topic.partitions.back()});
  }
  if (!policy.compacts) return true;
  for (const PartitionId id : topic.partitions) {
    if (Partition& partition = *partitions_.find(id); partition.passed_ms == 0) partition.passed_ms = time_ms;
  }
  return true;
}

bool Topics::remove(const RemoveLog& removal) {
  const Topic* topic = find(removal.id);
  if (topic == nullptr || topic->id == messages_log) return false;
  partitions_.remove(topic->partitions);
  by_name_.erase(names_.extract(removal.id).mapped());
  return true;
}

bool Topics::trim(const TrimLog& trimming) {
  const Topic* topic = find(trimming.id);
  if (topic == nullptr || trimming.firsts.size() > topic->partitions.size()) return false;
  for (std::size_t number = 0; number < trimming.firsts.size(); ++number) {
    Partition& partition =
        topic->id == messages_log ? messages_ : *partitions_.find(topic->partitions[number]);
    partition.first = std::clamp(trimming.firsts[number], partition.first, partition.next);
    if (topic->id != messages_log && number < trimming.empty_ranges.size())
      partition.note_empty(trimming.empty_ranges[number]);
  }
  return true;
}

bool Topics::may_copy(const Batch& batch) const {
  const Partition* partition = find(batch.step->partition);
  if (partition == nullptr || !find(partition->topic_id)->policy.compacts) return false;
  return partition->fits(batch) && (!batch.step->begins() || next_partition_ < generation_ids_end);
}

bool Topics::copy(const Batch& batch) {
  if (!may_copy(batch)) return false;
  partitions_.find(batch.step->partition)->apply(batch, PartitionId{next_partition_});
  if (batch.step->begins()) ++next_partition_;
  return true;
}

const Partition* Topics::place(const Group& group, bool counts_bytes) {
  Partition* partition = &messages_;
  if (group.part != messages_part) {
    partition = partitions_.find(group.part);
    if (partition == nullptr || partition->next != group.offset) return nullptr;
    partition->uncommitted_tail =
        group.number.is_transactional ? partition->uncommitted_tail + group.count : 0;
  }
  partition->next += group.count;
  if (counts_bytes) partition->bytes += group.bytes;
  total_ += group.count;
  return partition;
}

bool Topics::may_skip(const ResetCluster& reset) const {
  const auto fits = [](const auto& end, Offset skip) {
    return skip < offsets_end && end.second + skip < offsets_end;
  };
  return reset.skips.empty() ||
         (is_dated(reset.epoch) &&
          std::ranges::equal(reset.skips_in_messages() ? ends_of_all() : next_offsets(), reset.skips, fits));
}

void Topics::pass_over_lost_offsets(bool records_gaps, const ResetCluster& reset) {
  const std::uint64_t epoch = reset.epoch;
  const std::size_t gaps_max = is_dated(epoch) ? OffsetGaps::gaps_max : OffsetGaps::undated_gaps_max;
  Offset highest = 0;
  auto skip = reset.skips.begin();
  for (const auto& [id, next] : reset.skips_in_messages() ? ends_of_all() : next_offsets()) {
    Partition& partition = id == messages_part ? messages_ : *partitions_.find(id);
    partition.next =
        reset.skips.empty() ? offset_rate.raised(next, epoch, offsets_passed_over) : next + *skip++;
    if (records_gaps && partition.next > next) partition.gaps.add(next, partition.next, gaps_max);
    if (partition.uncommitted_tail > 0) partition.uncommitted_tail += partition.next - next;
    highest = std::max(highest, partition.next);
  }
  // The sum of all dated gaps could overflow, and the total only has to stay above each partition's end.
  total_ =
      is_dated(epoch) ? std::max(total_ + 1, highest) : total_ + partitions_.size() * offsets_passed_over;
}

void Topics::encode(FieldWriter& out) const {
  out.put_all(total_, messages_.bytes, next_partition_, static_cast<std::uint32_t>(by_name_.size() - 1));
  for (const auto& [name, topic] : by_name_) {
    if (topic.id == messages_log) continue;
    out.put(std::string_view(name));
    out.put_all(number(topic.id), topic.retain_ms, static_cast<std::uint32_t>(topic.partitions.size()));
    for (const PartitionId id : topic.partitions) {
      const Partition& partition = *partitions_.find(id);
      out.put_all(number(id), partition.first, partition.next, partition.bytes);
    }
  }
}

bool Topics::decode(FieldReader& in) {
  total_ = in.take<std::uint64_t>();
  messages_.bytes = in.take<std::uint64_t>();
  next_partition_ = in.take<std::uint32_t>();
  const auto count = in.take<std::uint32_t>();
  if (total_ < messages_.next || next_partition_ == 0 || count > limits::logs_max) return false;
  std::string before;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::string name = in.take_text();
    if (name <= before || !decode_topic(in, name)) return false;
    before = std::move(name);
  }
  return partitions_.size() <= limits::parts_max;
}

void Topics::encode_additions(FieldWriter& out) const {
  for (const auto& [name, topic] : by_name_) {
    out.put(std::string_view(topic.configs));
    if (topic.id == messages_log) continue;
    out.put(topic.origin);
    for (const PartitionId id : topic.partitions) partitions_.find(id)->gaps.encode(out);
  }
}

bool Topics::decode_additions(FieldReader& in) {
  for (auto& [name, topic] : by_name_) {
    topic.configs = in.take_text();
    if (topic.configs.size() > limits::topic_configs_bytes_max) return false;
    topic.policy = policy_of(topic.configs);
    if (topic.id == messages_log && topic.policy.compacts) return false;
    if (topic.id == messages_log) continue;
    topic.origin = in.take<std::uint64_t>();
    for (const PartitionId id : topic.partitions) {
      Partition& partition = *partitions_.find(id);
      if (!partition.gaps.decode(in, partition.next)) return false;
    }
  }
  return true;
}

void Topics::encode_copies(FieldWriter& out) const {
  out.put_all(find(messages_log)->retain_ms, messages_.first);
  for (const auto& [name, topic] : by_name_) {
    if (topic.id == messages_log) continue;
    for (const PartitionId id : topic.partitions) partitions_.find(id)->encode_copies(out);
  }
}

bool Topics::decode_copies(FieldReader& in) {
  by_name_.find(messages_log_name)->second.retain_ms = in.take<std::uint64_t>();
  messages_.first = in.take<Offset>();
  for (const auto& [name, topic] : by_name_) {
    if (topic.id == messages_log) continue;
    for (const PartitionId id : topic.partitions) {
      if (!partitions_.find(id)->decode_copies(in, PartitionId{next_partition_})) return false;
    }
  }
  return messages_.first <= messages_.next;
}

void Topics::encode_transaction_ends(FieldWriter& out) const {
  for (const auto& [name, topic] : by_name_) {
    if (topic.id == messages_log) continue;
    for (const PartitionId id : topic.partitions) {
      const Partition& partition = *partitions_.find(id);
      out.put_all(partition.aborts_end, partition.uncommitted_tail);
    }
  }
}

bool Topics::decode_transaction_ends(FieldReader& in) {
  for (const auto& [name, topic] : by_name_) {
    if (topic.id == messages_log) continue;
    for (const PartitionId id : topic.partitions) {
      Partition& partition = *partitions_.find(id);
      partition.aborts_end = in.take<Offset>();
      partition.uncommitted_tail = in.take<Offset>();
      if (std::max(partition.aborts_end, partition.uncommitted_tail) > partition.next) return false;
    }
  }
  return true;
}

void Topics::encode_empty_ranges(FieldWriter& out) const {
  for (const PartitionTable::Run& run : partitions_.runs()) {
    for (const Partition& partition : run.partitions)
      out.put_all(partition.empty_range.first, partition.empty_range.end);
  }
}

bool Topics::decode_empty_ranges(FieldReader& in) {
  for (const auto& [id, next] : next_offsets()) {
    OffsetRange& range = partitions_.find(id)->empty_range;
    range.first = in.take<Offset>();
    range.end = in.take<Offset>();
    if (range.first > range.end || range.end > next) return false;
  }
  return true;
}

bool Topics::decode_topic(FieldReader& in, const std::string& name) {
  Topic topic;
  topic.name = name;
  topic.id = TopicId{in.take<std::uint64_t>()};
  topic.retain_ms = in.take<std::uint64_t>();
  const auto count = in.take<std::uint32_t>();
  if (!is_log_name(name) || topic.id == no_log_id || count == 0 || count > limits::log_parts_max)
    return false;
  for (std::uint32_t at = 0; at < count; ++at) {
    const PartitionId id{in.take<std::uint32_t>()};
    Partition partition{.topic_id = topic.id, .number = at, .id = id};
    partition.first = in.take<std::uint64_t>();
    partition.next = in.take<std::uint64_t>();
    partition.bytes = in.take<std::uint64_t>();
    const bool fits = id != messages_part && number(id) < next_partition_ &&
                      partition.first <= partition.next && partition.next <= total_;
    if (!fits || !partitions_.add(partition)) return false;
    topic.partitions.push_back(id);
  }
  return names_.emplace(topic.id, name).second && by_name_.emplace(name, std::move(topic)).second;
}

}  // namespace bellwether::state
