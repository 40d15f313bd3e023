#include "state/logs.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "protocol/log_change.hpp"

namespace bellwether::state {
namespace {

// Generations take their ids from the same counter as partitions, and leave the last ones to new topics.
constexpr std::uint32_t generation_ids_end = txn::abort_list_bit - 0x100'0000;

}  // namespace

Topics::Topics() {
  const std::string name(messages_log_name);
  by_name_.emplace(name, Topic{.id = messages_log, .name = name, .parts = {messages_part}});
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

const Partition* Topics::find(PartitionId id) const { return id == messages_part ? &messages_ : parts_.find(id); }

NextOffsets Topics::next_offsets() const {
  NextOffsets offsets;
  offsets.reserve(parts_.size());
  for (const PartitionTable::Run& run : parts_.runs()) {
    for (const Partition& part : run.partitions) offsets.emplace_back(part.id, part.next);
  }
  return offsets;
}

bool Topics::has_room_for(std::size_t more_logs, std::size_t more_parts) const {
  return by_name_.size() - 1 + more_logs <= limits::logs_max &&
         parts_.size() + more_parts <= limits::parts_max && next_part_ + more_parts <= txn::abort_list_bit;
}

bool Topics::set(const SetLog& change, TopicId id_if_new, std::uint64_t origin_if_new, std::uint64_t time_ms) {
  const Topic* known = find(change.name);
  const std::size_t had = known == nullptr ? 0 : known->parts.size();
  const TopicPolicy policy = policy_of(change.configs);
  if (change.name == messages_log_name && (change.parts != 1 || policy.compacts)) return false;
  const bool fits = is_log_name(change.name) && change.configs.size() <= limits::topic_configs_bytes_max &&
                    change.parts > 0 && change.parts >= had && change.parts <= limits::log_parts_max;
  if (!fits || !has_room_for(known == nullptr ? 1 : 0, change.parts - had)) return false;
  Topic& log = by_name_[change.name];
  if (known == nullptr) {
    log.id = id_if_new;
    log.origin = origin_if_new;
    log.name = change.name;
    names_.emplace(log.id, log.name);
  }
  log.retain_ms = change.retain_ms;
  log.configs = change.configs;
  log.policy = policy;
  for (auto number = static_cast<std::uint32_t>(had); number < change.parts; ++number) {
    log.parts.push_back(PartitionId{next_part_++});
    parts_.add({.log = log.id, .number = number, .id = log.parts.back()});
  }
  if (!policy.compacts) return true;
  for (const PartitionId id : log.parts) {
    if (Partition& part = *parts_.find(id); part.passed_ms == 0) part.passed_ms = time_ms;
  }
  return true;
}

bool Topics::remove(const RemoveLog& removal) {
  const Topic* log = find(removal.id);
  if (log == nullptr || log->id == messages_log) return false;
  parts_.remove(log->parts);
  by_name_.erase(names_.extract(removal.id).mapped());
  return true;
}

bool Topics::trim(const TrimLog& trimming) {
  const Topic* log = find(trimming.id);
  if (log == nullptr || trimming.firsts.size() > log->parts.size()) return false;
  for (std::size_t number = 0; number < trimming.firsts.size(); ++number) {
    Partition& part = log->id == messages_log ? messages_ : *parts_.find(log->parts[number]);
    part.first = std::clamp(trimming.firsts[number], part.first, part.next);
    if (log->id != messages_log && number < trimming.empty_ranges.size())
      part.note_empty(trimming.empty_ranges[number]);
  }
  return true;
}

bool Topics::may_copy(const Batch& batch) const {
  const Partition* part = find(batch.step->partition);
  if (part == nullptr || !find(part->log)->policy.compacts) return false;
  return part->fits(batch) && (!batch.step->begins() || next_part_ < generation_ids_end);
}

bool Topics::copy(const Batch& batch) {
  if (!may_copy(batch)) return false;
  parts_.find(batch.step->partition)->apply(batch, PartitionId{next_part_});
  if (batch.step->begins()) ++next_part_;
  return true;
}

const Partition* Topics::place(const Group& group, bool counts_bytes) {
  Partition* part = &messages_;
  if (group.part != messages_part) {
    part = parts_.find(group.part);
    if (part == nullptr || part->next != group.offset) return nullptr;
    part->uncommitted_tail = group.number.is_transactional ? part->uncommitted_tail + group.count : 0;
  }
  part->next += group.count;
  if (counts_bytes) part->bytes += group.bytes;
  total_ += group.count;
  return part;
}

void Topics::pass_over_lost_offsets(bool records_gaps) {
  for (const auto& [id, next] : next_offsets()) {
    Partition& part = *parts_.find(id);
    if (records_gaps) part.gaps.add(next, next + offsets_passed_over);
    part.next += offsets_passed_over;
    if (part.uncommitted_tail > 0) part.uncommitted_tail += offsets_passed_over;
  }
  total_ += parts_.size() * offsets_passed_over;
}

void Topics::encode(FieldWriter& out) const {
  out.put_all(total_, messages_.bytes, next_part_, static_cast<std::uint32_t>(by_name_.size() - 1));
  for (const auto& [name, log] : by_name_) {
    if (log.id == messages_log) continue;
    out.put(std::string_view(name));
    out.put_all(number(log.id), log.retain_ms, static_cast<std::uint32_t>(log.parts.size()));
    for (const PartitionId id : log.parts) {
      const Partition& part = *parts_.find(id);
      out.put_all(number(id), part.first, part.next, part.bytes);
    }
  }
}

bool Topics::decode(FieldReader& in) {
  total_ = in.take<std::uint64_t>();
  messages_.bytes = in.take<std::uint64_t>();
  next_part_ = in.take<std::uint32_t>();
  const auto count = in.take<std::uint32_t>();
  if (total_ < messages_.next || next_part_ == 0 || count > limits::logs_max) return false;
  std::string before;
  for (std::uint32_t i = 0; i < count; ++i) {
    std::string name = in.take_text();
    if (name <= before || !decode_log(in, name)) return false;
    before = std::move(name);
  }
  return parts_.size() <= limits::parts_max;
}

void Topics::encode_additions(FieldWriter& out) const {
  for (const auto& [name, log] : by_name_) {
    out.put(std::string_view(log.configs));
    if (log.id == messages_log) continue;
    out.put(log.origin);
    for (const PartitionId id : log.parts) parts_.find(id)->gaps.encode(out);
  }
}

bool Topics::decode_additions(FieldReader& in) {
  for (auto& [name, log] : by_name_) {
    log.configs = in.take_text();
    if (log.configs.size() > limits::topic_configs_bytes_max) return false;
    log.policy = policy_of(log.configs);
    if (log.id == messages_log && log.policy.compacts) return false;
    if (log.id == messages_log) continue;
    log.origin = in.take<std::uint64_t>();
    for (const PartitionId id : log.parts) {
      Partition& part = *parts_.find(id);
      if (!part.gaps.decode(in, part.next)) return false;
    }
  }
  return true;
}

void Topics::encode_copies(FieldWriter& out) const {
  out.put_all(find(messages_log)->retain_ms, messages_.first);
  for (const auto& [name, log] : by_name_) {
    if (log.id == messages_log) continue;
    for (const PartitionId id : log.parts) parts_.find(id)->encode_copies(out);
  }
}

bool Topics::decode_copies(FieldReader& in) {
  by_name_.find(messages_log_name)->second.retain_ms = in.take<std::uint64_t>();
  messages_.first = in.take<Offset>();
  for (const auto& [name, log] : by_name_) {
    if (log.id == messages_log) continue;
    for (const PartitionId id : log.parts) {
      if (!parts_.find(id)->decode_copies(in, PartitionId{next_part_})) return false;
    }
  }
  return messages_.first <= messages_.next;
}

void Topics::encode_transaction_ends(FieldWriter& out) const {
  for (const auto& [name, log] : by_name_) {
    if (log.id == messages_log) continue;
    for (const PartitionId id : log.parts) {
      const Partition& part = *parts_.find(id);
      out.put_all(part.aborts_end, part.uncommitted_tail);
    }
  }
}

bool Topics::decode_transaction_ends(FieldReader& in) {
  for (const auto& [name, log] : by_name_) {
    if (log.id == messages_log) continue;
    for (const PartitionId id : log.parts) {
      Partition& part = *parts_.find(id);
      part.aborts_end = in.take<Offset>();
      part.uncommitted_tail = in.take<Offset>();
      if (std::max(part.aborts_end, part.uncommitted_tail) > part.next) return false;
    }
  }
  return true;
}

void Topics::encode_empty_ranges(FieldWriter& out) const {
  for (const PartitionTable::Run& run : parts_.runs()) {
    for (const Partition& part : run.partitions) out.put_all(part.empty_range.first, part.empty_range.end);
  }
}

bool Topics::decode_empty_ranges(FieldReader& in) {
  for (const auto& [id, next] : next_offsets()) {
    OffsetRange& range = parts_.find(id)->empty_range;
    range.first = in.take<Offset>();
    range.end = in.take<Offset>();
    if (range.first > range.end || range.end > next) return false;
  }
  return true;
}

bool Topics::decode_log(FieldReader& in, const std::string& name) {
  Topic log;
  log.name = name;
  log.id = TopicId{in.take<std::uint64_t>()};
  log.retain_ms = in.take<std::uint64_t>();
  const auto count = in.take<std::uint32_t>();
  if (!is_log_name(name) || log.id == no_log_id || count == 0 || count > limits::log_parts_max) return false;
  for (std::uint32_t at = 0; at < count; ++at) {
    const PartitionId id{in.take<std::uint32_t>()};
    Partition part{.log = log.id, .number = at, .id = id};
    part.first = in.take<std::uint64_t>();
    part.next = in.take<std::uint64_t>();
    part.bytes = in.take<std::uint64_t>();
    const bool fits =
        id != messages_part && number(id) < next_part_ && part.first <= part.next && part.next <= total_;
    if (!fits || !parts_.add(part)) return false;
    log.parts.push_back(id);
  }
  return names_.emplace(log.id, name).second && by_name_.emplace(name, std::move(log)).second;
}

}  // namespace bellwether::state
