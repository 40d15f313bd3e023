#include "storage/reading/timestamp_skips.hpp"

#include <algorithm>
#include <optional>

namespace bellwether::storage {
namespace {

// A turn counts one unit for each partition in each file, and this many for loading an index.
constexpr std::size_t skip_work_of_a_load = 32'768;
constexpr std::size_t skip_work_per_turn = 8 * skip_work_of_a_load;

void raise_offset(WantedPartition& want, Offset offset) {
  want.offset = std::max(want.offset, std::min(offset, want.until));
}

}  // namespace

ArchiveSkip::ArchiveSkip(Folder& folder, ManifestPtr manifest, PackedUsages& usages, FileBounds& bounds,
                         BatchPicker& picker)
    : folder_(folder), manifest_(std::move(manifest)), usages_(usages), bounds_(bounds) {
  // A read that starts over must not skip after a batch, because a search takes such a gap for empty (KA13).
  for (WantedPartition& want : picker.wants()) {
    if (want.timestamps.is_set() && !want.has_batch && want.wants_more() &&
        want.offset < offset_in(manifest_->next_offsets, want.partition))
      moving_.push_back(&want);
  }
  // Starting over is rare enough, since the archive must have replaced all its files once.
  if (bounds_.packed_files.size() > 2 * manifest_->files.size()) bounds_.packed_files.clear();
}

bool ArchiveSkip::take_turn() {
  for (std::size_t work = 0; !moving_.empty() && next_file_ < manifest_->files.size();) {
    if (work >= skip_work_per_turn) return false;
    work += moving_.size();
    if (pass(manifest_->files[next_file_++])) work += skip_work_of_a_load;
  }
  for (WantedPartition* const want : std::exchange(moving_, {}))
    raise_offset(*want, offset_in(manifest_->next_offsets, want->partition));
  return true;
}

bool ArchiveSkip::pass(const PackedFile& file) {
  const auto known = bounds_.packed_files.find(file.id);
  if (known != bounds_.packed_files.end() && std::ranges::none_of(moving_, [&](const WantedPartition* want) {
        return known->second.may_pass(want->timestamps);
      }))
    return false;
  const auto loaded = PackedReader(folder_, file).timestamps();
  const TimestampIndex* const index = loaded && *loaded ? &**loaded : nullptr;
  if (loaded)
    bounds_.packed_files[file.id] =
        index != nullptr ? index->bound() : TimestampBound::unindexed(file.latest_ms);
  std::erase_if(moving_, [&](WantedPartition* want) {
    if (index == nullptr) return stops_in_unindexed(file, *want);
    const auto offset = index->first_candidate(want->partition, want->offset, want->timestamps);
    if (offset) raise_offset(*want, *offset);
    return offset.has_value();
  });
  return true;
}

bool ArchiveSkip::stops_in_unindexed(const PackedFile& file, WantedPartition& want) {
  if (!TimestampBound::unindexed(file.latest_ms).may_pass(want.timestamps)) return false;
  const auto line = usages_.find(folder_, file, want.partition);
  if (!line) return true;
  if (!*line || (*line)->next <= want.offset) return false;
  raise_offset(want, (*line)->first);
  return true;
}

SegmentSkip::SegmentSkip(const LogMap& map, SegmentIndexes& indexes, FileBounds& bounds,
                         std::span<const SegmentPlace> segments, std::vector<Position> positions)
    : map_(map), indexes_(indexes), bounds_(bounds), segments_(segments), moving_(std::move(positions)) {
  bounds_.segments.erase(bounds_.segments.begin(),
                         bounds_.segments.lower_bound(segments_.front().header.number));
}

bool SegmentSkip::take_turn() {
  for (std::size_t work = 0; !moving_.empty() && next_segment_ < segments_.size();) {
    if (work >= skip_work_per_turn) return false;
    work += moving_.size();
    if (pass(next_segment_++)) work += skip_work_of_a_load;
  }
  return true;
}

bool SegmentSkip::pass(std::size_t segment) {
  const SegmentPlace& place = segments_[segment];
  if (!place.is_live()) return false;
  // No entry of a segment is later than the first one of the next segment.
  const TimestampBound if_unindexed = TimestampBound::unindexed(
      segment + 1 < segments_.size() ? segments_[segment + 1].first.time_ms : UINT64_MAX);
  const auto known = bounds_.segments.find(place.header.number);
  std::optional<Result<const TimestampIndex*>> loaded;
  // Returns the first entry from `from` on that may pass the filter, or no_end.
  const auto candidate = [&](const WantedPartition& want, Index from) -> Index {
    if (known != bounds_.segments.end() && !known->second.may_pass(want.timestamps))
      return SegmentIndex::no_end;
    if (!loaded) {
      if (const auto newest =
              map_.candidate_in_newest(place.header.number, want.partition, from, want.timestamps))
        return *newest;
      loaded = indexes_.timestamps(place);
    }
    if (!*loaded) return from;
    if (**loaded == nullptr) return if_unindexed.may_pass(want.timestamps) ? from : SegmentIndex::no_end;
    return (**loaded)->first_candidate(want.partition, from, want.timestamps).value_or(SegmentIndex::no_end);
  };
  std::erase_if(moving_, [&](const Position& position) {
    Index& from = *position.from;
    if (from >= place.live_end) return false;
    // No segment has this entry, which the read has to find out.
    if (from < place.first.index) return true;
    from = std::min(candidate(*position.want, from), place.live_end);
    return from < place.live_end;
  });
  if (loaded && *loaded)
    bounds_.segments[place.header.number] = **loaded != nullptr ? (**loaded)->bound() : if_unindexed;
  return loaded.has_value();
}

}  // namespace bellwether::storage
