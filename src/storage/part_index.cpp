#include "storage/part_index.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>
#include <variant>

#include "base/checksum.hpp"
#include "storage/format/batch_encoder.hpp"
#include "storage/format/piece_cutter.hpp"

namespace bellwether::storage {
namespace {

// Small batches share their pages on the disk, so reading them one by one would only add system calls. The reader of an
// entry with one partition needs all of it anyway, unless it exceeds what consumers fetch of a partition by default.
bool lists_batches(const Entry& entry, const Batch& batch) {
  constexpr std::size_t average_bytes_min = 1024;
  constexpr std::size_t usual_fetch_bytes = std::size_t{1024} * 1024;
  // After damage, a start indexes some entries without their bytes (unplaced_entries.hpp).
  if (entry.encoded.empty() || entry.encoded_bytes < batch.groups.size() * average_bytes_min) return false;
  return (entry.encoded_bytes > usual_fetch_bytes && batch.groups.size() > 1 && !batch.step) ||
         std::ranges::adjacent_find(batch.groups, std::not_equal_to(), &Group::part) != batch.groups.end();
}

}  // namespace

std::uint64_t sum_of_batch(const Bytes& batch, const Ballot& ballot) {
  return Checksum::of(batch.span(), std::rotl(number(ballot.id), 32) ^ ballot.round);
}

void PartIndex::append_batches(Index index, const Entry& entry, std::uint64_t position) {
  const Batch& batch = std::get<Batch>(entry.content);
  PieceCutter cutter(entry.encoded);
  std::size_t end = messages_position(batch);
  for (const Group& group : batch.groups) {
    const std::size_t begin = std::exchange(end, end + group.bytes);
    if (group.part == messages_part) continue;
    lists_[group.part].push_back(
        {.index = index,
         .position = position + record_header_bytes + index_bytes + begin,
         .offset = group.offset,
         .count = group.count,
         .bytes = group.bytes,
         .kind = group.is_record_batch ? PartPoint::Kind::record_batch : PartPoint::Kind::plain_batch,
         .time_ms = entry.time_ms,
         .sum = sum_of_batch(cutter.cut(begin, group.bytes), entry.ballot)});
  }
  last_ = index;
}

void PartIndex::append(Index index, const Entry& entry, std::uint64_t position) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) return;
  if (timestamps_) timestamps_->add(index, entry, position);
  if (lists_batches(entry, *batch)) return append_batches(index, entry, position);
  for (const Group& group : batch->groups) {
    if (group.part == messages_part || group.count == 0) continue;
    std::vector<PartPoint>& list = lists_[group.part];
    if (list.empty() || list.back().index != index) {
      list.push_back({.index = index,
                      .position = position,
                      .offset = group.offset,
                      .count = 0,
                      .bytes = static_cast<std::uint32_t>(stored_bytes(entry))});
    }
    // The batches of a copy have gaps between them.
    list.back().count = static_cast<std::uint32_t>(group.offset + group.count - list.back().offset);
    last_ = index;
  }
}

void PartIndex::append_unread(const EntryRun& entries) {
  if (entries.first >= entries.end) return;
  timestamps_.reset();
  if (!unread_.empty() && unread_.back().end == entries.first) {
    unread_.back().end = entries.end;
  } else {
    unread_.push_back(entries);
  }
}

void PartIndex::truncate(Index from) {
  while (!unread_.empty() && unread_.back().first >= from) unread_.pop_back();
  if (!unread_.empty()) unread_.back().end = std::min(unread_.back().end, from);
  if (timestamps_) timestamps_->truncate(from);
  if (last_ < from) return;
  for (auto& [partition, list] : lists_) {
    while (!list.empty() && list.back().index >= from) list.pop_back();
  }
  std::erase_if(lists_, [](const auto& listed) { return listed.second.empty(); });
  last_ = from - std::min<Index>(from, 1);
}

// The list is cut by entries first: outside of the query's entries it may have some that a snapshot or a later segment has replaced,
// and their offsets follow no order with the others.
PartFinding PartIndex::find(const PartQuery& query) const {
  PartFinding finding;
  finding.unread = unread_;
  const auto listed = lists_.find(query.part);
  if (listed == lists_.end()) return finding;
  const std::vector<PartPoint>& list = listed->second;
  const auto begin = std::ranges::lower_bound(list, query.entries.first, {}, &PartPoint::index);
  const auto end = std::ranges::lower_bound(begin, list.end(), query.entries.end, {}, &PartPoint::index);
  const auto first = std::ranges::upper_bound(begin, end, query.offset, {}, &PartPoint::next);
  if (first != begin) finding.passed = std::prev(first)->index;
  // An entry may have batches on both sides of the offset.
  if (first != end && first->index == finding.passed) --finding.passed;
  if (first != end) finding.begins = first->offset;
  finding.points.assign(first, first + std::min(end - first, static_cast<std::ptrdiff_t>(query.points_max)));
  return finding;
}

void PartIndex::put_list(PartitionId partition, std::vector<PartPoint> list) {
  last_ = std::max(last_, list.back().index);
  lists_[partition] = std::move(list);
}

}  // namespace bellwether::storage
