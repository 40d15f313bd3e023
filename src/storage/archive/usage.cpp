#include "storage/archive/usage.hpp"

#include <algorithm>
#include <utility>

#include "storage/archive/sections.hpp"
#include "storage/files/file_names.hpp"
#include "storage/format/log_format.hpp"

namespace bellwether::storage {

const UsageLine* Usage::find(PartitionId partition) const {
  const auto found = std::ranges::lower_bound(lines, partition, {}, &UsageLine::partition);
  return found != lines.end() && found->partition == partition ? &*found : nullptr;
}

std::string encode_usage(const Usage& usage) {
  FieldWriter out;
  out.put_all(usage.from, usage.to, static_cast<std::uint32_t>(usage.lines.size()));
  for (const UsageLine& line : usage.lines)
    out.put_all(number(line.partition), line.first, line.next, line.bytes, line.stored_bytes, line.list_at);
  return out.take();
}

Result<Usage> decode_usage(const Bytes& bytes) {
  FieldReader in(bytes.span());
  Usage usage{.from = in.take<Index>(), .to = in.take<Index>(), .lines = {}};
  usage.lines.resize(take_count(in, 44));
  for (UsageLine& line : usage.lines) {
    line = {PartitionId{in.take<std::uint32_t>()},
            in.take<Offset>(),
            in.take<Offset>(),
            in.take<std::uint64_t>(),
            in.take<std::uint64_t>(),
            in.take<std::uint64_t>()};
  }
  if (!in.complete()) return failure(std::errc::bad_message, "a list of partitions is malformed");
  return usage;
}

std::string usage_name(std::uint64_t segment_number) { return numbered_name(segment_number, usage_suffix); }

void UsageTally::add(Index index, const Entry& entry, Offset offset) {
  if (to_ == 0) from_ = to_ = index - 1;
  if (std::exchange(to_, index) != index - 1) spoil();
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr || batch->groups.empty()) return;
  constexpr std::size_t entry_overhead =
      record_header_bytes + index_bytes + entry_header_bytes + sizeof(std::uint32_t);
  const std::size_t share = entry_overhead / batch->groups.size();
  UsageLine* line = nullptr;
  for (const Group& group : batch->groups) {
    if (line == nullptr || line->partition != group.part)
      line = &lines_.try_emplace(group.part, UsageLine{.partition = group.part}).first->second;
    const Offset first =
        group.part == messages_part ? std::exchange(offset, offset + group.count) : group.offset;
    line->add(first, group.count, group.bytes, header_bytes_of(group) + share);
  }
}

void UsageTally::truncate(Index from) {
  if (from <= from_ + 1)
    *this = {};
  else if (from <= to_)
    spoil();
}

Usage UsageTally::usage() const {
  Usage usage{.from = from_, .to = to_, .lines = {}, .is_exact = is_exact_};
  for (const auto& [partition, line] : lines_) usage.lines.push_back(line);
  std::ranges::sort(usage.lines, {}, &UsageLine::partition);
  return usage;
}

}  // namespace bellwether::storage
