#include "backup/offset_skips.hpp"

#include <algorithm>

#include "protocol/kafka_transaction.hpp"
#include "state/epochs.hpp"

namespace bellwether::backup {
namespace {

constexpr Offset skip_min = 1'000'000;
// The skip of an idle partition grows, too, so that a later restore of the same backup begins higher.
constexpr double idle_offsets_per_second = 100;

}  // namespace

void UsedOffsets::add(const StoredBatch& batch) {
  // The copies of compaction and the lists of aborts have ids of their own, and offsets that no producer has used.
  if (batch.copied_ms != 0 || (number(batch.part) & txn::abort_list_bit) != 0) return;
  Use& use = partitions_[batch.part];
  use.end = std::max(use.end, batch.next());
  use.rate.add(batch.time_ms, batch.count);
  end_ms_ = batch.time_ms;
}

void UsedOffsets::note_end(PartitionId partition, Offset end) {
  Offset& known = partitions_[partition].end;
  known = std::max(known, end);
}

void UsedOffsets::finish(const state::Topics& topics, std::uint64_t end_ms) {
  if (end_ms != 0) end_ms_ = end_ms;
  for (const auto& [id, end] : topics.ends_of_all()) note_end(id, end);
  for (auto& [id, use] : partitions_) use.end_ms = end_ms_;
  for (const auto& [name, topic] : topics.all()) last_topics_[name] = topic.partitions;
}

void UsedOffsets::update(const UsedOffsets& later) {
  for (const auto& [id, use] : later.partitions_) {
    // After a rollback of the machines, the later backup may have less.
    if (use.end >= partitions_[id].end) partitions_[id] = use;
  }
  for (const auto& [name, partitions] : later.last_topics_) last_topics_[name] = partitions;
}

Offset UsedOffsets::Use::next_offset(const SkipRule& rule, std::uint64_t epoch) const {
  if (rule.kind == SkipRule::Kind::fixed) return end + std::min(rule.fixed, state::offsets_end);
  if (rule.kind == SkipRule::Kind::by_clock) return std::max(end + 1, state::offset_rate.first_in(epoch));
  // Data without a credible time would look decades old.
  const double seconds =
      state::is_dated(end_ms) && end_ms < epoch ? static_cast<double>(epoch - end_ms) / 1000 : 0;
  const double lost = idle_offsets_per_second * seconds + rate.messages_after(end_ms, seconds);
  return end + skip_min + static_cast<Offset>(std::min(lost, static_cast<double>(state::offsets_end)));
}

Result<std::vector<Offset>> UsedOffsets::skips_for(const state::Topics& kept, const SkipRule& rule,
                                                   std::uint64_t epoch) const {
  std::vector<Offset> skips;
  for (const auto& [id, end] : kept.ends_of_all()) {
    const auto own = partitions_.find(id);
    Use use = own == partitions_.end() ? Use{.end_ms = end_ms_} : own->second;
    use.end = std::max(use.end, end);
    Offset next = use.next_offset(rule, epoch);
    // Consumers know a topic by its name, so the offsets of a later topic of that name count, too.
    const state::Partition& partition = *kept.find(id);
    const std::string& name = kept.find(partition.topic_id)->name;
    if (const auto last = last_topics_.find(name);
        last != last_topics_.end() && partition.number < last->second.size())
      next = std::max(next, partitions_.at(last->second[partition.number]).next_offset(rule, epoch));
    if (next >= state::offsets_end)
      return failure(
          std::errc::value_too_large,
          "the offsets of the topic " + name + " would exceed 2^53: give --skip-offsets a smaller number");
    skips.push_back(next - end);
  }
  return skips;
}

}  // namespace bellwether::backup
