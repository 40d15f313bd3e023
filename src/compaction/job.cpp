#include "compaction/job.hpp"

#include <algorithm>
#include <limits>

#include "compaction/thinning.hpp"
#include "records/abort_filter.hpp"

namespace bellwether::compaction {

Job::Job(const state::Tables& decided, std::span<const PartitionId> partitions, const JobOptions& options)
    : options_(options),
      may_have_holes_(decided.epoch() > 0),
      keys_(partitions.size(), options.keys_max, options.seed) {
  for (const PartitionId id : partitions) {
    const state::Partition* partition = decided.logs().find(id);
    if (partition == nullptr || !partition->new_copy.exists()) continue;
    const auto number = static_cast<std::uint16_t>(passes_.size());
    const Offset cursor = partition->new_copy.end;
    passes_.emplace(id,
                    Pass{.partition = *partition, .number = number, .cursor = cursor, .position = cursor});
  }
}

std::vector<Job::Position> Job::wants(const state::Topics& decided) {
  std::erase_if(passes_, [&decided](const auto& each) {
    const state::Partition* partition = decided.find(each.first);
    return partition == nullptr || !decided.find(partition->topic_id)->policy.compacts ||
           partition->new_copy.id != each.second.partition.new_copy.id ||
           partition->new_copy.end != each.second.cursor;
  });
  std::vector<Position> wanted;
  for (auto& [id, pass] : passes_) {
    const state::Partition& partition = *decided.find(id);
    pass.keep_tombstones_ms = decided.find(partition.topic_id)->policy.keep_tombstones_ms;
    pass.position = std::max(pass.position, partition.first);
    if (!pass.is_read()) wanted.push_back({id, pass.position});
  }
  return wanted;
}

void Job::give_up(PartitionId partition, std::string reason) {
  if (passes_.erase(partition) > 0) failures_.push_back({partition, std::move(reason)});
}

std::vector<PassEntry> Job::take(std::span<const StoredBatch> batches, std::span<const Position> nexts,
                                 std::uint64_t now_ms) {
  now_ms_ = now_ms;
  // Small batches may expand enormously. Those beyond the limit are read again.
  for (std::size_t bytes = 0; !batches.empty() && bytes < records::unpacked_bytes_max;
       batches = batches.subspan(1)) {
    const StoredBatch& stored = batches.front();
    if (Pass* pass = advance(stored.part, stored.offset)) bytes += take_batch(*pass, stored);
  }
  if (batches.empty()) {
    for (const auto& [partition, next] : nexts) advance(partition, next);
  }

  const auto is_read = [](const auto& each) { return each.second.is_read(); };
  if (is_copying_) {
    for (auto& [id, pass] : passes_) {
      if (pass.is_read() || !pass.groups.empty() || pass.replaced_bytes >= options_.entry_bytes)
        close_entry(pass, std::min(pass.position, pass.partition.pass_end));
    }
    std::erase_if(passes_, is_read);
  } else if (std::ranges::all_of(passes_, is_read)) {
    is_copying_ = keys_.end_round();
    for (auto& [id, pass] : passes_) pass.position = pass.cursor;
  }
  return std::exchange(entries_, {});
}

// A batch that this member's read had skipped would be deleted at all members. So a gap is checked against the
// state: produced batches have none, and a copy has none at its end. Only a forced recovery breaks that rule.
Job::Pass* Job::advance(PartitionId partition, Offset offset) {
  const auto found = passes_.find(partition);
  if (found == passes_.end() || found->second.is_read()) return nullptr;
  Pass& pass = found->second;
  const state::StoredRange range = pass.partition.range_at(pass.position);
  const Offset certain = range.id == partition ? range.first : range.end - 1;
  if (offset > certain && !may_have_holes_) {
    give_up(partition, "the leader does not find offset " + std::to_string(certain) + " on its disk");
    return nullptr;
  }
  pass.position = std::max(pass.position, offset);
  return pass.is_read() ? nullptr : &pass;
}

std::size_t Job::take_batch(Pass& pass, const StoredBatch& stored) {
  const auto skipped = static_cast<std::uint32_t>(pass.position - stored.offset);
  pass.position = stored.next();
  if (!records::has_messages(stored)) return 0;
  pass.last_record = std::max(pass.last_record, stored.next() - 1);
  const auto batch =
      stored.is_record_batch ? std::optional(records::Unpacked(stored.bytes, stored.count)) : std::nullopt;
  if (!batch || !batch->is_readable()) {
    if (is_copying_) copy(pass, stored);
    return batch ? records::unpacked_bytes_max : 0;
  }
  const std::uint32_t first = batch->position_of(skipped);
  if (!is_copying_) {
    for (std::uint32_t at = first; at < batch->count(); ++at) {
      if (const auto key = batch->key(at))
        keys_.add(pass.number, *key, stored.offset + batch->offset_delta(at));
    }
    return batch->bytes();
  }
  pass.replaced_bytes += stored.bytes.size();
  const auto survivors = choose_survivors(pass, stored, *batch, first);
  if (const auto thinned = thin_out(stored, *batch, survivors, options_.batch_bytes_max)) {
    for (const StoredBatch& rebuilt : *thinned) copy(pass, rebuilt);
  } else {
    give_up(stored.part, "a record of the batch at offset " + std::to_string(stored.offset) +
                             " is too large to be copied; trim the partition beyond it (DeleteRecords needs "
                             "the cleanup compact,delete)");
  }
  return batch->bytes();
}

// The older values of a key are gone only since its tombstone was first copied, so the tombstone's time counts
// from then. The last record stays, because consumers read until they reach the end offset (RT17).
std::vector<std::uint32_t> Job::choose_survivors(Pass& pass, const StoredBatch& stored,
                                                 const records::Unpacked& batch, std::uint32_t first) {
  const std::uint64_t since_ms = stored.copied_ms;
  const bool has_expired =
      since_ms != 0 && since_ms <= now_ms_ && now_ms_ - since_ms >= pass.keep_tombstones_ms;
  std::vector<std::uint32_t> survivors;
  for (std::uint32_t at = first; at < batch.count(); ++at) {
    const Offset offset = stored.offset + batch.offset_delta(at);
    if (batch.key(at) && offset != pass.last_record) {
      if (!keys_.is_latest(pass.number, offset)) continue;
      const bool is_tombstone = !batch.value(at);
      if (is_tombstone && has_expired) continue;
      pass.has_tombstones |= is_tombstone;
    }
    survivors.push_back(at);
  }
  return survivors;
}

void Job::copy(Pass& pass, const StoredBatch& stored) {
  if (!pass.groups.empty()) {
    const bool spans_too_much =
        stored.next() - pass.groups.front().offset > std::numeric_limits<std::uint32_t>::max();
    if (spans_too_much || pass.bytes.size() + stored.bytes.size() > options_.entry_bytes)
      close_entry(pass, pass.groups.back().offset + pass.groups.back().count);
  }
  pass.groups.push_back(copy_of(stored, pass.partition.new_copy.id));
  // The tombstones of a misdated copy would stay for as long as the clock was ahead, so this copy counts as the first.
  if (is_misdated(stored.copied_ms, now_ms_)) pass.groups.back().sequence = 0;
  pass.bytes += stored.bytes.text();
}

void Job::close_entry(Pass& pass, Offset to) {
  const PassStep step{.partition = pass.partition.id,
                      .generation = pass.partition.new_copy.id,
                      .from = std::exchange(pass.cursor, to),
                      .to = to,
                      .agreed_ms = now_ms_,
                      .has_tombstones = pass.has_tombstones};
  entries_.push_back({{std::exchange(pass.groups, {}), step}});
  // The entry cache counts only the bytes that are used.
  pass.bytes.shrink_to_fit();
  if (!pass.bytes.empty()) entries_.back().messages.push_back(Bytes::of(std::exchange(pass.bytes, {})));
  pass.replaced_bytes = 0;
}

}  // namespace bellwether::compaction
