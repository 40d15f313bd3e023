#include "state/partition.hpp"

#include <limits>
#include <utility>

#include "protocol/byte_fields.hpp"

namespace bellwether::state {
namespace {

// All members must come to the same result, so this uses no floating point.
std::uint64_t share_of(std::uint64_t bytes, std::uint64_t some, std::uint64_t all) {
  return all == 0 ? 0 : static_cast<std::uint64_t>(__uint128_t{bytes} * some / all);
}

void fields_of_copies(auto& io, auto& partition) {
  io.numbers(partition.passed_ms);
  bool has_copies = partition.pass_end != 0;
  io.flag(has_copies);
  if (!has_copies) return;
  io.numbers(partition.pass_end, partition.passed_bytes);
  io.require(partition.pass_end != 0);
  for (auto* copy : {&partition.new_copy, &partition.old_copy}) {
    io.numbers(copy->id, copy->end, copy->first, copy->next, copy->bytes, copy->latest_ms);
    io.flag(copy->has_tombstones);
  }
}

}  // namespace

void Partition::note_empty(OffsetRange range) {
  if (!range.has_offsets() || range.end > next || range.end < empty_range.end) return;
  if (gaps.count(empty_range.end, range.first) == 0) range.first = std::min(range.first, empty_range.first);
  empty_range = range;
}

Offset Partition::deleted_end(Offset first_kept) const {
  // The deleted records of an open transaction may still commit.
  const Offset end =
      held_from.value_or(next) < first_kept ? first_kept : std::min(first_kept, committed_end());
  return gaps.lowest(gaps.lowest(end) <= empty_range.end ? std::min(end, empty_range.first) : end);
}

StoredRange Partition::range_at(Offset offset, std::uint64_t since_ms) const {
  for (const Generation* copy : {&new_copy, &old_copy}) {
    if (offset < copy->next && copy->latest_ms >= since_ms) return {copy->id, offset, copy->next};
    offset = std::max(offset, copy->end);
  }
  return {id, offset, next};
}

std::uint64_t Partition::estimate_bytes_from(Offset offset) const {
  std::uint64_t copied = 0;
  for (const Generation* copy : {&new_copy, &old_copy}) {
    const Offset from = std::clamp(offset, copy->first, copy->next);
    copied += share_of(copy->bytes, gaps.count(from, copy->next), gaps.count(copy->first, copy->next));
    offset = std::max(offset, copy->end);
  }
  return copied + share_of(bytes - passed_bytes, gaps.count(offset, next), gaps.count(copied_end(), next));
}

bool Partition::fits(const Batch& batch) const {
  const PassStep& step = *batch.step;
  if (step.generation != new_copy.id) return false;
  if (step.begins())
    return batch.groups.empty() && step.from == old_copy.end && step.from <= step.to && step.to > 0 &&
           step.to <= next;
  if (step.from != new_copy.end) return false;
  Offset offset = step.from;
  for (const Group& group : batch.groups) {
    if (!group.is_copy || group.part != step.generation || group.offset < offset || group.offset >= step.to)
      return false;
    offset = group.offset + group.count;
    // A segment's index has 32 bits for the offsets of one entry.
    if (offset - batch.groups.front().offset > std::numeric_limits<std::uint32_t>::max()) return false;
  }
  return offset <= step.to && step.to <= pass_end;
}

void Partition::apply(const Batch& batch, PartitionId unused) {
  const PassStep& step = *batch.step;
  if (step.begins()) {
    new_copy.id = unused;
    pass_end = step.to;
    return;
  }
  if (const Offset from = copied_end(); step.to > from)
    passed_bytes += share_of(bytes - passed_bytes, gaps.count(from, step.to), gaps.count(from, next));
  for (const Group& group : batch.groups) {
    if (new_copy.next == 0) new_copy.first = group.offset;
    new_copy.next = group.offset + group.count;
    new_copy.bytes += group.bytes;
    new_copy.latest_ms = std::max(new_copy.latest_ms, group.appended_ms());
  }
  new_copy.has_tombstones |= step.has_tombstones;
  new_copy.end = step.to;
  if (new_copy.end < pass_end) return;
  old_copy = std::exchange(new_copy, {});
  passed_ms = step.agreed_ms;
}

void Partition::encode_copies(FieldWriter& out) const {
  ByteWriter io(out);
  fields_of_copies(io, *this);
}

bool Partition::decode_copies(FieldReader& in, PartitionId unused) {
  ByteReader io(in);
  fields_of_copies(io, *this);
  for (const Generation* copy : {&new_copy, &old_copy}) {
    io.require(copy->id < unused && (copy->exists() || copy->end == 0));
    io.require(copy->first <= copy->next && copy->next <= copy->end && copy->end <= pass_end);
  }
  return !io.has_refused() && pass_end <= next && passed_bytes <= bytes;
}

}  // namespace bellwether::state
