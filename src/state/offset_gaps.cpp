#include "state/offset_gaps.hpp"

#include <algorithm>

#include "protocol/entry_fields.hpp"

namespace bellwether::state {

void OffsetGaps::add(Offset first, Offset end, std::size_t kept_max) {
  if (gaps_.empty() || gaps_.back().end != first) gaps_.push_back({first, end});
  gaps_.back().end = end;
  if (gaps_.size() > kept_max) gaps_.erase(gaps_.begin());
}

OffsetGaps::Gap OffsetGaps::around(Offset position) const {
  for (const Gap& gap : gaps_) {
    if (gap.first <= position && position <= gap.end) return gap;
  }
  return {position, position};
}

Offset OffsetGaps::lowest(Offset position) const { return around(position).first; }

Offset OffsetGaps::highest(Offset position) const { return around(position).end; }

std::uint64_t OffsetGaps::count(Offset first, Offset end) const {
  if (first >= end) return 0;
  std::uint64_t messages = end - first;
  for (const Gap& gap : gaps_)
    messages -= std::clamp(gap.end, first, end) - std::clamp(gap.first, first, end);
  return messages;
}

Offset OffsetGaps::go_back(Offset end, std::uint64_t count) const {
  for (auto gap = gaps_.rbegin(); gap != gaps_.rend(); ++gap) {
    const std::uint64_t after_gap = end - std::min(end, gap->end);
    if (count <= after_gap) break;
    count -= after_gap;
    end = std::min(end, gap->first);
  }
  return end - std::min(end, count);
}

void OffsetGaps::encode(FieldWriter& out) const {
  out.put(static_cast<std::uint8_t>(gaps_.size()));
  for (const Gap& gap : gaps_) out.put_all(gap.first, gap.end);
}

bool OffsetGaps::decode(FieldReader& in, Offset next) {
  const std::size_t size = in.take<std::uint8_t>();
  while (gaps_.size() < size) {
    const Gap gap{in.take<Offset>(), in.take<Offset>()};
    if (gap.first >= gap.end || gap.end > next || (!gaps_.empty() && gap.first <= gaps_.back().end))
      return false;
    gaps_.push_back(gap);
  }
  return size <= gaps_max;
}

}  // namespace bellwether::state
