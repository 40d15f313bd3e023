#include "storage/cleaner/space_meter.hpp"

#include <algorithm>

namespace bellwether::storage {

// Returns nullopt while a segment is being made.
std::optional<std::size_t> SpaceMeter::count_segment_files() const {
  const auto names = files_.folder().list();
  if (!names) return std::nullopt;
  std::size_t count = 0;
  for (const std::string& name : *names) {
    if (name.ends_with(staging_suffix) && segment_number(name.substr(0, name.size() - staging_suffix.size())))
      return std::nullopt;
    if (segment_number(name)) ++count;
  }
  return count;
}

std::optional<DiskSpace> SpaceMeter::measure(const Manifest& manifest, std::uint64_t unfinished_bytes,
                                             std::uint64_t now_ms) {
  constexpr std::uint64_t sample_every_ms = 250;
  // With more free segments than this, an error of one does not justify listing thousands of files.
  constexpr std::uint64_t plenty_of_segments = 64;
  const auto free = files_.folder().free_bytes();
  if (!free) {
    capacities_.reset();
    return std::nullopt;
  }
  const std::vector<SegmentPlace> segments = files_.map().segments();
  std::uint64_t archive_bytes = 0;
  for (const PackedFile& file : manifest.files) archive_bytes += file.bytes;
  const auto capacity_with = [&](std::size_t count) {
    return *free + archive_bytes + unfinished_bytes + count * segment_bytes_;
  };
  if (!capacities_) {
    capacities_.emplace().fill(capacity_with(count_segment_files().value_or(segments.size())));
  } else if (now_ms >= next_sample_ms_) {
    next_sample_ms_ = now_ms + sample_every_ms;
    if (const auto count =
            *free > plenty_of_segments * segment_bytes_ ? segments.size() + 1 : count_segment_files())
      capacities_ = {(*capacities_)[1], (*capacities_)[2], capacity_with(*count)};
  }
  std::array sorted = *capacities_;
  std::ranges::sort(sorted);
  std::size_t first = 0;
  while (first + 1 < segments.size() && segments[first + 1].before <= manifest.end) ++first;
  return DiskSpace{
      .used_bytes = archive_bytes + files_.map().durable_position() - segments[first].header.start,
      .capacity_bytes = sorted[1],
      .free_bytes = *free,
      .kept_bytes = space_to_keep(sorted[1], segment_bytes_, files_.checkpoints().newest_bytes())};
}

}  // namespace bellwether::storage
