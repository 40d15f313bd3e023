#include "node/engine/entry_cache.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

#include "base/assert.hpp"
#include "protocol/entry_body.hpp"

namespace bellwether::node {
namespace {

// What an entry takes beside its bytes: of one small message that is most of it.
constexpr std::size_t entry_bytes_beside = 400;
constexpr std::size_t entries_in_vector_max = 16;

// The decoded groups count, too, because that of a short message is larger than its bytes.
std::size_t bytes_in_memory(const EntryPtr& entry) {
  const auto* batch = std::get_if<Batch>(&entry->content);
  std::size_t bytes = entry_bytes_beside + entry->encoded_bytes;
  if (batch == nullptr) return bytes;
  bytes += batch->groups.size() * sizeof(Group);
  if (batch->operations.empty()) return bytes;
  // Decoded operations have their own copies of ids, partitions and offsets.
  const std::size_t copied =
      entry->encoded_bytes - messages_position(*batch) - payload_bytes_of(entry->content);
  return bytes + batch->operations.size() * sizeof(txn::PlacedOperation) + copied;
}

}  // namespace

void EntryCache::on_record(const replication::Record& record) {
  if (const auto* appended = std::get_if<replication::AppendRecord>(&record)) append(*appended);
  if (const auto* truncated = std::get_if<replication::TruncateRecord>(&record)) truncate(truncated->from);
  if (const auto* installed = std::get_if<replication::InstallRecord>(&record))
    install(installed->base->index);
}

void EntryCache::on_durable(Index upto) {
  durable_ = upto;
  drop_surplus();
}

void EntryCache::on_decided(Index index, Offset offset) {
  if (!has(index)) return;  // decided in a former run, or gone already: that is durable here and large
  if (offsets_.empty()) offsets_first_ = index;
  BELLWETHER_ASSERT(index == offsets_first_ + offsets_.size());
  const Entry& entry = *at(index);
  offsets_.push_back({offset, std::max(entry.time_ms, offsets_.empty() ? 0 : offsets_.back().latest_ms)});
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) return;
  for (const Group& group : batch->groups) {
    if (group.part != messages_part) list_batch(index, group);
  }
}

void EntryCache::list_batch(Index index, const Group& group) {
  PartEntries& list = parts_[txn::partition_of(group.part)];
  if (auto* few = std::get_if<std::vector<PartEntry>>(&list)) {
    // A transaction's marker follows its batch, and thousands of lists would then grow in one step (TX17).
    few->reserve(2);
    if (few->size() == entries_in_vector_max) list = std::deque(few->begin(), few->end());
  }
  const auto add = [&](auto& entries) {
    if (entries.empty() || entries.back().index != index)
      entries.push_back({index, group.offset, 0, entries.empty() ? 0 : entries.back().aborts_end});
    if (txn::is_abort_list(group.part)) entries.back().aborts_end = group.offset + group.count;
    entries.back().next = group.offset + group.count;
  };
  std::visit(add, list);
}

std::optional<std::pair<Index, Offset>> EntryCache::bringing(Offset offset) const {
  // Entries without messages have the offset of the next one that brings some: the last that fits is the one.
  const auto behind = std::ranges::upper_bound(offsets_, offset, {}, &Decided::offset);
  if (behind == offsets_.begin()) return {};
  const Index index = offsets_first_ + static_cast<Index>(behind - offsets_.begin()) - 1;
  return std::pair(index, std::prev(behind)->offset);
}

std::optional<Offset> EntryCache::offset_of(Index index) const {
  if (index < offsets_first_ || index >= offsets_first_ + offsets_.size()) return {};
  return offsets_[index - offsets_first_].offset;
}

std::optional<Offset> EntryCache::first_offset(PartId part) const {
  if (part == messages_part) return offset_of(offsets_first_);
  // An abort list is complete here wherever its partition is, so the gap before its first item needs no disk read.
  const auto found = parts_.find(txn::partition_of(part));
  if (found == parts_.end()) return {};
  return std::visit([](const auto& entries) { return entries.front().offset; }, found->second);
}

std::optional<Index> EntryCache::next_entry(PartId part, Offset offset, Index from) const {
  if (part == messages_part) {
    const auto least = offset_of(std::max(from, offsets_first_));
    if (!least) return {};
    offset = std::max(offset, *least);
    while (const auto found = bringing(offset)) {
      const Entry& entry = *at(found->first);
      const Offset next = found->second + entry.offset_count();
      if (offset >= next) break;
      if (entry.message_count() > 0) return found->first;
      // The entry of a forced recovery takes offsets without any message (LG13).
      offset = next;
    }
    return {};
  }
  const auto found = parts_.find(txn::partition_of(part));
  if (found == parts_.end()) return {};
  const auto search = [&](const auto& entries) {
    auto next = std::ranges::partition_point(
        entries, [&](const PartEntry& entry) { return entry.index < from || entry.next <= offset; });
    if (txn::is_abort_list(part) && next != entries.end())
      next = std::ranges::upper_bound(next, entries.end(), std::max(offset, next->offset), {},
                                      &PartEntry::aborts_end);
    return next == entries.end() ? std::nullopt : std::optional(next->index);
  };
  return std::visit(search, found->second);
}

Index EntryCache::before_time(std::uint64_t time_ms) const {
  const auto young = std::ranges::lower_bound(offsets_, time_ms, {}, &Decided::latest_ms);
  return offsets_first_ + static_cast<Index>(young - offsets_.begin());
}

const EntryPtr& EntryCache::at(Index index) const {
  BELLWETHER_ASSERT(has(index));
  return entries_[index - first_];
}

std::vector<EntryPtr> EntryCache::copy(Index from, Index to, std::size_t bytes_max) const {
  std::vector<EntryPtr> entries{at(from)};
  std::size_t bytes = entries.front()->encoded_bytes;
  for (Index index = from + 1; index < to; ++index) {
    bytes += at(index)->encoded_bytes;
    if (bytes > bytes_max) break;
    entries.push_back(at(index));
  }
  return entries;
}

void EntryCache::append(const replication::AppendRecord& record) {
  BELLWETHER_ASSERT(record.first == end());
  for (const auto& entry : record.entries) {
    entries_.push_back(entry);
    bytes_ += bytes_in_memory(entry);
  }
  drop_surplus();
}

void EntryCache::truncate(Index from) {
  BELLWETHER_ASSERT(from <= end());
  while (!entries_.empty() && end() > from) {
    bytes_ -= bytes_in_memory(entries_.back());
    entries_.pop_back();
  }
  if (entries_.empty()) first_ = from;
  if (durable_ >= from) durable_ = from - 1;  // what is written there next is not on the disk yet
}

// What is here is no part of the log any more.
void EntryCache::install(Index base) {
  entries_.clear();
  offsets_.clear();
  parts_.clear();
  bytes_ = 0;
  first_ = base + 1;
  durable_ = base;  // there is nothing before it to wait for
}

void EntryCache::forget_parts_of_first() {
  const auto* batch = std::get_if<Batch>(&entries_.front()->content);
  if (batch == nullptr) return;
  const auto empty_without_first = [this](auto& entries) {
    if (entries.front().index == first_) entries.erase(entries.begin());
    return entries.empty();
  };
  for (const Group& group : batch->groups) {
    const auto found = parts_.find(group.part);
    if (found != parts_.end() && std::visit(empty_without_first, found->second)) parts_.erase(found);
  }
}

void EntryCache::drop_surplus() {
  while (bytes_ > bytes_max_ && first_ <= durable_ && !entries_.empty()) {
    if (!parts_.empty()) forget_parts_of_first();
    bytes_ -= bytes_in_memory(entries_.front());
    entries_.pop_front();
    ++first_;
    if (!offsets_.empty() && offsets_first_ < first_) {
      offsets_.pop_front();
      ++offsets_first_;
    }
  }
}

}  // namespace bellwether::node
