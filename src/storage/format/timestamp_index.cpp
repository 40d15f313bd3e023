#include "storage/format/timestamp_index.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "protocol/entry_fields.hpp"
#include "records/timestamps.hpp"
#include "storage/format/piece_cutter.hpp"

namespace bellwether::storage {

// Plain messages have the time of their append as their timestamp (KA5).
TimestampBound TimestampBound::of(const StoredBatch& batch) {
  if (!batch.is_record_batch) return {.greatest_ms = static_cast<std::int64_t>(batch.time_ms)};
  const auto greatest_ms =
      batch.bytes.empty() ? std::nullopt : records::greatest_timestamp(batch.bytes.span());
  return greatest_ms ? TimestampBound{.greatest_ms = *greatest_ms} : unindexed(batch.time_ms);
}

TimestampBound TimestampBound::unindexed(std::uint64_t appended_ms) {
  return {.unindexed_ms = std::max<std::uint64_t>(appended_ms, 1)};
}

void TimestampBound::raise_to(const TimestampBound& other) {
  greatest_ms = std::max(greatest_ms, other.greatest_ms);
  unindexed_ms = std::max(unindexed_ms, other.unindexed_ms);
}

void TimestampIndex::add(Index index, const Entry& entry, std::uint64_t position) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) return;
  PieceCutter cutter(entry.encoded);
  std::size_t end = messages_position(*batch);
  const Group* previous = nullptr;
  for (const Group& group : batch->groups) {
    const std::size_t begin = std::exchange(end, end + group.bytes);
    // An entry may have thousands of plain batches, which all have its time.
    const bool is_like_previous = previous != nullptr && previous->part == group.part &&
                                  !previous->is_record_batch && !group.is_record_batch && !group.is_copy;
    previous = &group;
    if (is_like_previous || txn::is_abort_list(group.part)) continue;
    StoredBatch stored = stored_group_of(group, group.offset, index, entry);
    // After damage, a start indexes some entries without their bytes (unplaced_entries.hpp).
    if (group.is_record_batch && !entry.encoded.empty()) stored.bytes = cutter.cut(begin, group.bytes);
    add(group.part, {index, index + 1, TimestampBound::of(stored), position});
  }
}

void TimestampIndex::add(const StoredBatch& batch, std::uint64_t position) {
  if (!txn::is_abort_list(batch.part))
    add(batch.part, {batch.offset, batch.next(), TimestampBound::of(batch), position});
}

void TimestampIndex::add(PartitionId partition, const Span& span) {
  std::vector<Span>& spans = spans_[partition];
  if (spans.empty() || span.position - spans.back().position >= spacing_bytes) return spans.push_back(span);
  spans.back().end = std::max(spans.back().end, span.end);
  spans.back().bound.raise_to(span.bound);
}

void TimestampIndex::truncate(std::uint64_t key) {
  for (auto& [partition, spans] : spans_) {
    while (!spans.empty() && spans.back().first >= key) spans.pop_back();
    if (!spans.empty()) spans.back().end = std::min(spans.back().end, key);
  }
  std::erase_if(spans_, [](const auto& listed) { return listed.second.empty(); });
}

std::optional<std::uint64_t> TimestampIndex::first_candidate(PartitionId partition, std::uint64_t from,
                                                             const TimestampFilter& filter) const {
  const auto listed = spans_.find(partition);
  if (listed == spans_.end()) return std::nullopt;
  for (const Span& span : listed->second) {
    if (span.end > from && span.bound.may_pass(filter)) return std::max(span.first, from);
  }
  return std::nullopt;
}

TimestampBound TimestampIndex::bound() const {
  TimestampBound all;
  for (const auto& [partition, spans] : spans_) {
    for (const Span& span : spans) all.raise_to(span.bound);
  }
  return all;
}

std::size_t TimestampIndex::memory_bytes() const {
  constexpr std::size_t partition_overhead_bytes = 80;
  std::size_t bytes = 0;
  for (const auto& [partition, spans] : spans_)
    bytes += partition_overhead_bytes + sizeof(Span) * spans.capacity();
  return bytes;
}

std::string TimestampIndex::encode() const {
  std::vector<PartitionId> partitions;
  partitions.reserve(spans_.size());
  for (const auto& [partition, spans] : spans_) partitions.push_back(partition);
  std::ranges::sort(partitions);
  FieldWriter out;
  for (const PartitionId partition : partitions) {
    for (const Span& span : spans_.at(partition)) {
      out.put_all(number(partition), span.first, span.end, static_cast<std::uint64_t>(span.bound.greatest_ms),
                  span.bound.unindexed_ms);
    }
  }
  return out.take();
}

std::optional<TimestampIndex> TimestampIndex::decode(std::span<const std::byte> bytes) {
  constexpr std::size_t span_bytes = 36;
  if (bytes.size() % span_bytes != 0) return std::nullopt;
  TimestampIndex index;
  for (FieldReader in(bytes); in.left() > 0;) {
    std::vector<Span>& spans = index.spans_[PartitionId{in.take<std::uint32_t>()}];
    spans.push_back({.first = in.take<std::uint64_t>(),
                     .end = in.take<std::uint64_t>(),
                     .bound = {.greatest_ms = static_cast<std::int64_t>(in.take<std::uint64_t>()),
                               .unindexed_ms = in.take<std::uint64_t>()}});
  }
  return index;
}

}  // namespace bellwether::storage
