#include "state/tables.hpp"

#include <algorithm>
#include <variant>

#include "base/assert.hpp"
#include "base/checksum.hpp"
#include "protocol/topic_name.hpp"
#include "state/epochs.hpp"

namespace bellwether::state {
namespace {

// From this level on, the log has the checksums of Kafka's numbered batches (KA6).
constexpr std::uint32_t batch_checksums_level = 7;
// Clients may have seen leaders of which a recovered log knows nothing.
constexpr std::uint64_t leaderships_passed_over = 1'000;

}  // namespace

ProducerId producer_id(std::uint64_t epoch, Index index) {
  return ProducerId{epoch * producers_per_epoch + index};
}

std::uint64_t Tables::first_producer_id() const {
  return is_dated(epoch_) ? producer_id_rate.first_in(epoch_) : epoch_ * producers_per_epoch;
}

// The entries count from the reset, because a later restore may end at an earlier entry.
ProducerId Tables::id_at(Index index) const {
  return is_dated(epoch_) ? ProducerId{first_producer_id() + index - recovered_at_}
                          : producer_id(epoch_, index);
}

Offset Tables::end_before_reset(const Partition& partition) const {
  const bool knows_gap = is_dated(epoch_) || partition.id == messages_part;
  return knows_gap ? partition.gaps.lowest(partition.next) : partition.next - offsets_passed_over;
}

bool Tables::is_unused() const {
  const Topic& messages = *logs_.find(messages_log);
  return next_offset() == 0 && logs_.partition_changes() == Topics().partition_changes() &&
         messages.retain_ms == 0 && messages.configs.empty() && !transactions_.was_ever_used() &&
         !producers_.has_owners() && epoch_ == 0;
}

void Tables::apply(Index index, const Entry& entry) {
  const bool follows = follow(index, entry);
  BELLWETHER_ASSERT(follows);
}

bool Tables::follow(Index index, const Entry& entry) {
  BELLWETHER_ASSERT(index == applied_ + 1);
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    // The loop has place() inlined, which saves a call for each batch.
    const auto place_all = [&]() __attribute__((flatten)) {
      if (!batch->operations.empty()) return place_with_operations(*batch);
      return std::ranges::all_of(batch->groups, [this](const Group& group) { return place(group); });
    };
    if (!(batch->step ? has_retention() && logs_.copy(*batch) : place_all())) return false;
  } else if (const auto* registration = std::get_if<RegisterProducer>(&entry.content)) {
    producers_.add(id_at(index), index, registration->owner);
  } else if (const auto* raise = std::get_if<RaiseLevel>(&entry.content)) {
    level_ = std::max(level_, raise->level);
  } else if (!std::holds_alternative<Commands>(entry.content)) {
    if (!follow_topics(index, entry)) return false;
    if (const auto* init = std::get_if<InitCluster>(&entry.content)) cluster_ = init->cluster;
    members_.apply(index, entry.content);
    if (const auto* recovery = std::get_if<ResetCluster>(&entry.content)) reset(*recovery);
  }
  applied_ = index;
  return true;
}

bool Tables::follow_topics(Index index, const Entry& entry) {
  const EntryContent& content = entry.content;
  if (const auto* set = std::get_if<SetLog>(&content)) {
    const bool needs_configs = !set->configs.empty() || set->name == messages_log_name;
    if (level_ < (needs_configs ? configs_level : logs_level)) return false;
    if (set->name == messages_log_name && set->retain_ms != 0 && !has_retention()) return false;
    const std::uint64_t origin = has_configs() ? Checksum::of(std::as_bytes(std::span(cluster_)), 0) : 0;
    return logs_.set(*set, TopicId{number(id_at(index))}, origin, has_retention() ? entry.time_ms : 0);
  }
  if (const auto* removal = std::get_if<RemoveLog>(&content)) return logs_.remove(*removal);
  if (const auto* recovery = std::get_if<ResetCluster>(&content)) return logs_.may_skip(*recovery);
  if (const auto* trim = std::get_if<TrimLog>(&content))
    return (trim->id != messages_log || has_retention()) &&
           (trim->empty_ranges.empty() || has_transaction_details()) && logs_.trim(*trim);
  // Each leader begins with a noop, and appends no other.
  if (has_logs() && std::holds_alternative<Noop>(content)) ++leaderships_;
  return true;
}

// Producers stay: what they sent is stored still, and what they send again is stored once.
void Tables::reset(const ResetCluster& reset) {
  cluster_ = reset.cluster;
  epoch_ = reset.epoch;
  former_.push_back(reset.former);
  if (former_.size() > former_clusters_max) former_.erase(former_.begin());
  level_ = std::max(level_, reset.level);
  logs_.pass_over_lost_offsets(has_configs(), reset);
  if (has_configs()) recovered_at_ = applied_ + 1;
  if (has_logs()) leaderships_ = leader_epoch_rate.raised(leaderships_, epoch_, leaderships_passed_over);
}

Offset Tables::place_group(const Group& group) {
  const Offset offset = group.part == messages_part ? next_offset() : group.offset;
  const bool is_placed = place(group);
  BELLWETHER_ASSERT(is_placed);
  return offset;
}

void Tables::place_operation(const txn::Operation& operation) {
  const bool is_placed = place(operation);
  BELLWETHER_ASSERT(is_placed);
}

bool Tables::place(const txn::Operation& operation) {
  return level_ >= (txn::has_details(operation) ? transaction_details_level : transactions_level) &&
         transactions_.apply(operation, {applied_ + 1, logs_, batch_numbers_, level_ >= fair_eviction_level});
}

[[gnu::noinline]] bool Tables::place_with_operations(const Batch& batch) {
  auto next = batch.operations.begin();
  for (std::size_t position = 0;; ++position) {
    for (; next != batch.operations.end() && next->position == position; ++next) {
      if (!place(next->operation)) return false;
    }
    if (position == batch.groups.size()) return true;
    if (!place(batch.groups[position])) return false;
  }
}

// Every batch comes through here twice at each member, and the calls would cost as much as the work.
[[gnu::flatten]] bool Tables::place(const Group& group) {
  if (group.is_copy || (group.is_record_batch && !has_logs())) return false;
  if (group.checksum != 0 && !(group.key == no_key ? level_ >= batch_checksums_level : has_key_digests()))
    return false;
  if (group.number.is_transactional) return transactions_.place(group, {applied_ + 1, logs_, batch_numbers_});
  const Partition* partition = logs_.place(group, has_logs());
  if (partition == nullptr) return false;
  const Index index = applied_ + 1;
  const Offset offset = partition->next - group.count;
  const std::uint64_t elsewhere = logs_.total() - partition->next;
  if (group.producer != no_producer)
    return producers_.place(group.producer,
                            {group.sequence, index, offset, group.count, partition->number, elsewhere});
  if (group.key != no_key)
    return keys_.place({group.key, index, offset, group.count, partition->number, elsewhere, group.checksum});
  return group.number.producer == 0 || batch_numbers_.place(group, index, offset);
}

}  // namespace bellwether::state
