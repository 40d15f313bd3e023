#include "storage/reading/segment_indexes.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "storage/files/file_window.hpp"

namespace bellwether::storage {
namespace {

std::size_t bytes_of_list(const std::vector<PartPoint>& list) {
  constexpr std::size_t beside_points = 80;
  return beside_points + sizeof(PartPoint) * list.capacity();
}

}  // namespace

std::uint64_t latest_time_in(Folder& folder, const SegmentPlace& place) {
  std::uint64_t latest_ms = place.first.time_ms;
  std::uint64_t from = place.header.records_start();
  const auto front = read_index_front(folder, place.header);
  if (front && !front->index.points().empty()) {
    latest_ms = std::max(latest_ms, front->index.points().back().time_ms);
    from = front->index.points().back().position;
  }
  const auto disk = folder.open(segment_name(place.header.number));
  if (!disk) return latest_ms;
  FileWindow window(**disk);
  RecordReader records(place.header, from, [&](std::uint64_t position, std::size_t count) {
    return window.view(position, count);
  });
  for (auto stored = records.next(); stored && *stored; stored = records.next()) {
    if (const EntryPtr* entry = (*stored)->entry()) latest_ms = std::max(latest_ms, (*entry)->time_ms);
  }
  return latest_ms;
}

Result<const SegmentIndex*> SegmentIndexes::of(const SegmentPlace& place) {
  return use(place).transform([](const Kept* kept) { return &kept->front.index; });
}

Result<const std::vector<PartLine>*> SegmentIndexes::lines(const SegmentPlace& place) {
  return use(place).transform([](const Kept* kept) { return &kept->front.lines; });
}

Result<PartFinding> SegmentIndexes::find(const SegmentPlace& place, const PartQuery& query) {
  const auto kept = use(place);
  if (!kept) return std::unexpected(kept.error());
  const std::vector<PartLine>& lines = (*kept)->front.lines;
  PartIndex& parts = (*kept)->front.index.parts();
  const auto line = std::ranges::lower_bound(lines, query.part, {}, &PartLine::part);
  if (line == lines.end() || line->part != query.part || parts.lists().contains(query.part))
    return parts.find(query);
  const bool is_inside = query.entries.first <= line->entries.first && line->entries.end <= query.entries.end;
  if (is_inside && line->next <= query.offset)
    return PartFinding{.begins = {}, .points = {}, .passed = line->entries.end - 1, .unread = parts.unread()};
  if (is_inside && query.points_max == 0)
    return PartFinding{.begins = line->offset, .points = {}, .passed = 0, .unread = parts.unread()};
  auto list = read_part_list(folder_, place.header, *line);
  if (!list) {
    kept_.pop_front();
    return keep_rebuilt(place).transform(
        [&](const Kept* rebuilt) { return rebuilt->front.index.parts().find(query); });
  }
  (*kept)->bytes += bytes_of_list(*list);
  parts.put_list(query.part, *std::move(list));
  drop_surplus();
  return parts.find(query);
}

Result<const TimestampIndex*> SegmentIndexes::timestamps(const SegmentPlace& place) {
  auto kept = use(place);
  if (kept && (*kept)->front.timestamps_bytes > 0 && !(*kept)->front.index.parts().timestamps()) {
    if (auto read = read_timestamps(folder_, place.header, (*kept)->front)) {
      (*kept)->bytes += read->memory_bytes();
      (*kept)->front.index.parts().put_timestamps(*std::move(read));
      drop_surplus();
    } else {
      kept_.pop_front();
      kept = keep_rebuilt(place);
    }
  }
  return kept.transform([](const Kept* found) {
    const std::optional<TimestampIndex>& timestamps = found->front.index.parts().timestamps();
    return timestamps ? &*timestamps : nullptr;
  });
}

void SegmentIndexes::forget_before(std::uint64_t segment) {
  kept_.remove_if([segment](const Kept& kept) { return kept.number < segment; });
}

Result<SegmentIndexes::Kept*> SegmentIndexes::use(const SegmentPlace& place) {
  const auto found = std::ranges::find(kept_, place.header.number, &Kept::number);
  if (found != kept_.end()) {
    kept_.splice(kept_.begin(), kept_, found);
    return &kept_.front();
  }
  auto front = read_index_front(folder_, place.header);
  if (!front) return keep_rebuilt(place);
  return keep(place.header.number, *std::move(front));
}

Result<SegmentIndexes::Kept*> SegmentIndexes::keep_rebuilt(const SegmentPlace& place) {
  auto index = rebuild(place);
  if (!index) return std::unexpected(std::move(index.error()));
  std::vector<PartLine> lines = lines_of(index->parts());
  return keep(place.header.number, {*std::move(index), std::move(lines)});
}

SegmentIndexes::Kept* SegmentIndexes::keep(std::uint64_t number, IndexFront front) {
  std::size_t bytes =
      sizeof(IndexPoint) * front.index.points().size() + sizeof(PartLine) * front.lines.capacity();
  for (const auto& [part, list] : front.index.parts().lists()) bytes += bytes_of_list(list);
  if (const auto& timestamps = front.index.parts().timestamps()) bytes += timestamps->memory_bytes();
  kept_.push_front({number, std::move(front), bytes});
  drop_surplus();
  return &kept_.front();
}

void SegmentIndexes::drop_surplus() {
  std::size_t bytes = 0;
  for (const Kept& kept : kept_) bytes += kept.bytes;
  while (kept_.size() > kept_max || (bytes > kept_bytes_max && kept_.size() > 1)) {
    bytes -= kept_.back().bytes;
    kept_.pop_back();
  }
}

RecordReader SegmentIndexes::records_of(const SegmentHeader& header) {
  return RecordReader(header, header.records_start(),
                      [this, header](std::uint64_t position, std::size_t count) {
                        return files_.view(header, position, count, header.bytes);
                      });
}

// Offsets are counted on from what the opening says, as at the time of writing. It ends where the segment is damaged:
// the last run then goes on behind that (EntryReader::visit). A truncation from there on is not known, so the ballots tell
// which entries it has dropped. These get no points, since their offsets are those of another history.
Result<SegmentIndex> SegmentIndexes::rebuild(const SegmentPlace& place) {
  const SegmentHeader& header = place.header;
  RecordReader records = records_of(header);
  SegmentIndex index;
  Offset next_offset = 0;
  std::uint64_t latest_ms = 0;
  const replication::BallotRuns ballots = map_.ballots();
  Index first_dropped = SegmentIndex::no_end;
  for (;;) {
    const auto stored = records.next();
    if (!stored && stored.error().code != std::errc::io_error) return std::unexpected(stored.error());
    if (!stored || !*stored) {
      index.truncate(first_dropped);
      // A snapshot behind the damage has replaced entries that stand before the segment's first one.
      if (!index.points().empty() && index.points().front().index < place.first.index) index.truncate(0);
      index.reach_back_to({.index = place.first.index,
                           .position = header.records_start(),
                           .offset = place.first.offset,
                           .time_ms = place.first.time_ms});
      auto parts = list_parts_around_damage(place);
      if (!parts) return std::unexpected(std::move(parts.error()));
      index.parts() = *std::move(parts);
      return index;
    }
    const StoredRecord& record = **stored;
    if (record.header.kind == RecordKind::ending) {
      if (on_rebuilt_) on_rebuilt_(header, index);
      return index;
    }
    if (record.header.kind == RecordKind::opening) {
      const auto opening = decode_opening(record.payload.span());
      if (opening) next_offset = opening->next_offset;
    } else if (const EntryPtr* entry = record.entry()) {
      if (record.index() <= first_dropped)
        first_dropped = record.is_entry_of(ballots) ? SegmentIndex::no_end : record.index();
      latest_ms = std::max(latest_ms, (*entry)->time_ms);
      index.append({.index = record.index(),
                    .position = record.position,
                    .offset = next_offset,
                    .time_ms = latest_ms});
      index.parts().append(record.index(), **entry, record.position);
      next_offset += (*entry)->offset_count();
    } else if (record.header.kind == RecordKind::truncate) {
      next_offset = record.next_offset_after_truncation();
      index.truncate(record.index());
    } else if (record.header.kind == RecordKind::install) {
      if (const auto base = record.base()) next_offset = base->next_offset;
      index.truncate(0);
    }
  }
}

// Groups of named parts say their offsets, so they are listed behind damage, too. The damage may have taken a truncation, and so only
// the ballots tell which entries belong to the log.
Result<PartIndex> SegmentIndexes::list_parts_around_damage(const SegmentPlace& place) {
  const replication::BallotRuns ballots = map_.ballots();
  RecordReader records = records_of(place.header);
  PartIndex parts;
  Index expected = place.first.index;
  for (;;) {
    const auto stored = records.next();
    if (!stored && stored.error().code != std::errc::io_error) return std::unexpected(stored.error());
    if (!stored || (!*stored && !records.skip_to_next().value_or(false))) break;
    if (!*stored || !(*stored)->is_entry_of(ballots)) continue;
    const Index index = (*stored)->index();
    parts.truncate(index);
    parts.append_unread({expected, index});
    parts.append(index, **(*stored)->entry(), (*stored)->position);
    expected = index + 1;
  }
  parts.append_unread({expected, place.live_end});
  return parts;
}

}  // namespace bellwether::storage
