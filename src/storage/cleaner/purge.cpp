#include "storage/cleaner/purge.hpp"

#include <algorithm>
#include <set>

#include "storage/files/file_names.hpp"

namespace bellwether::storage {

std::optional<Index> Purge::border() const {
  std::optional<Index> border;
  for (const SegmentPlace& segment : files_.map().segments()) {
    if (segment.before < index_) border.reset();
    if (segment.before >= index_ && !border) border = segment.before;
  }
  return border;
}

std::span<const Extent> Purge::next_file(const DiskLayout& layout) const {
  for (const Extent& file : layout.files) {
    if (is_stale(file) && !file.is_backing_off) return {&file, 1};
  }
  return {};
}

std::uint64_t Purge::left_bytes(const DiskLayout& layout) const {
  std::uint64_t bytes = border() ? 0 : layout.tail_bytes;
  for (const Extent& file : layout.files) bytes += is_stale(file) ? file.bytes : 0;
  for (const Extent& segment : layout.segments) bytes += segment.from < index_ ? segment.bytes : 0;
  return bytes;
}

bool Purge::is_done(const DiskLayout& layout) const {
  const SegmentPlace oldest = files_.map().segments().front();
  const std::vector<Index> checkpoints = files_.checkpoints().all();
  if (oldest.before < index_ || left_bytes(layout) > 0 || checkpoints.empty() || checkpoints.front() < index_)
    return false;
  std::set<std::uint64_t> listed;
  for (const Extent& file : layout.files) listed.insert(file.id);
  const auto names = files_.folder().list();
  // The listing may miss a file that is being renamed, so the pool is asked afterwards.
  if (files_.segment_pool().has_stale_data()) return false;
  return names && std::ranges::none_of(*names, [&](const std::string& name) {
           const auto packed = number_in_name(name, packed_suffix);
           return (packed && !listed.contains(*packed)) || number_in_name(name, retired_suffix) ||
                  segment_number(name).value_or(UINT64_MAX) < oldest.header.number;
         });
}

}  // namespace bellwether::storage
