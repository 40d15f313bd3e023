#include "storage/reading/entry_reader.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "storage/files/log_error.hpp"
#include "storage/reading/record_reader.hpp"

namespace bellwether::storage {
namespace {

std::unexpected<Error> not_there(const std::string& what) {
  return failure(std::errc::invalid_argument, what + " is not in the log");
}

}  // namespace

void EntryReader::read(Index from, Index end, std::size_t bytes_max, LogStore::ReadDone done) {
  run_soon([this, from, end, bytes_max, done = std::move(done)] { done(read_now(from, end, bytes_max)); });
}

Result<std::vector<EntryPtr>> EntryReader::read_now(Index from, Index end, std::size_t bytes_max) {
  auto entries = collect(from, end, bytes_max);
  if (entries) return entries;
  return std::unexpected(explained(std::move(entries.error()), from <= map_.base().index));
}

Result<EntriesFrom> EntryReader::read_messages_now(Offset from, Index end, std::size_t bytes_max) {
  const auto first = find(from, end);
  const auto is_dropped = [&] { return from < map_.base().next_offset; };
  if (!first) return std::unexpected(explained(first.error(), is_dropped()));
  if (first->index >= end) return not_there("message " + std::to_string(from));
  auto entries = collect(first->index, end, bytes_max);
  if (!entries) return std::unexpected(explained(std::move(entries.error()), is_dropped()));
  return EntriesFrom{.first = first->index, .offset = first->offset, .entries = *std::move(entries)};
}

Result<EntriesFrom> EntryReader::read_for_archive(Index from, Index end, std::size_t bytes_max) {
  EntriesFrom read{.first = from, .offset = 0, .entries = {}};
  for (std::size_t bytes = 0; bytes < bytes_max && from + read.entries.size() < end;) {
    const Index wanted = from + read.entries.size();
    const auto take = [&](const Place& place, const EntryPtr& entry) {
      if (place.index < wanted) return true;
      if (read.entries.empty()) read.offset = place.offset;
      read.entries.push_back(entry);
      bytes += entry->encoded_bytes;
      return bytes < bytes_max && place.index + 1 < end;
    };
    // The offset is counted from the run's first entry, so all of them are needed.
    const auto done = stored_run_holding(wanted).and_then(
        [&](const Run& run) { return visit(run, run.point.index, take); });
    if (!done && read.entries.empty()) return std::unexpected(done.error());
    if (!done) break;
  }
  return read;
}

Result<Offset> EntryReader::offset_before(Index index) {
  return run_holding(index).transform([](const Run& run) { return run.point.offset; });
}

Result<Index> EntryReader::before_time(std::uint64_t time_ms) {
  const auto [place, from] = map_.before_time(time_ms);
  if (from || !place.is_live()) return from.value_or(place.live_end);
  const auto segment = indexes_.of(place);
  if (!segment) return std::unexpected(segment.error());
  // Of the entries from live_end on, later segments hold others, which may be younger.
  return std::min((*segment)->before_time(time_ms).value_or(place.first.index), place.live_end);
}

// It may go while it is being read: whatever went wrong with it then, that is why.
Error EntryReader::explained(Error error, bool is_dropped) {
  if (!is_dropped) {
    if (error.code == LogError::damaged && on_damage_) on_damage_(met_);
    return error;
  }
  const BaseMark base = map_.base();
  return {LogError::dropped, "the log begins after entry " + std::to_string(base.index) + ", with message " +
                                 std::to_string(base.next_offset)};
}

void EntryReader::forget_before(std::uint64_t segment) {
  run_soon([this, segment] {
    files_.forget_before(segment);
    indexes_.forget_before(segment);
  });
}

Result<std::vector<EntryPtr>> EntryReader::collect(Index from, Index end, std::size_t bytes_max) {
  std::vector<EntryPtr> entries;
  std::size_t bytes = 0;
  bool full = false;
  while (!full && from + entries.size() < end) {
    const Index wanted = from + entries.size();
    auto run = run_holding(wanted);
    if (!run && !entries.empty()) break;
    if (!run) return std::unexpected(run.error());
    run->end = std::min(run->end, end);
    const auto done = visit(*run, wanted, [&](const Place& place, const EntryPtr& entry) {
      if (place.index < wanted) return true;
      bytes += entry->encoded_bytes;
      full = !entries.empty() && bytes > bytes_max;
      if (!full) entries.push_back(entry);
      return !full;
    });
    if (!done && entries.empty()) return std::unexpected(done.error());
    if (!done) break;  // what is read is of use
  }
  return entries;
}

Result<EntryReader::Place> EntryReader::find(Offset offset, Index end) {
  auto run = run_bringing(offset);
  if (!run) return std::unexpected(run.error());
  run->end = std::min(run->end, end);
  std::optional<Place> found;
  const auto done = visit(*run, run->point.index, [&](const Place& place, const EntryPtr& entry) {
    if (offset < place.offset + entry->offset_count()) found = place;
    return !found;
  });
  if (!done) return std::unexpected(done.error());
  if (!found) return not_there("message " + std::to_string(offset));
  return *found;
}

Result<EntryReader::Run> EntryReader::run_holding(Index index) {
  if (index <= map_.base().index) return not_there("entry " + std::to_string(index));
  return stored_run_holding(index);
}

Result<EntryReader::Run> EntryReader::stored_run_holding(Index index) {
  const auto found = map_.holding(index);
  // A new leader may have replaced the entry while the read was queued. The replacement is not damaged just
  // because it has not been synced yet.
  if (!found || index >= found->place.live_end) return not_there("entry " + std::to_string(index));
  auto run = found->run;
  if (!run) {
    const auto segment = indexes_.of(found->place);
    if (!segment) return std::unexpected(segment.error());
    run = (*segment)->holding(index);
  }
  if (!run) return not_there("entry " + std::to_string(index));
  return Run{found->place, run->point, std::min(run->end, found->place.live_end), found->ballots};
}

Result<EntryReader::Run> EntryReader::run_bringing(Offset offset) {
  if (offset < map_.base().next_offset) return not_there("message " + std::to_string(offset));
  const auto found = map_.bringing(offset);
  if (!found) return not_there("message " + std::to_string(offset));
  auto run = found->run;
  if (!run) {
    const auto segment = indexes_.of(found->place);
    if (!segment) return std::unexpected(segment.error());
    run = (*segment)->bringing(offset);
  }
  if (!run) return not_there("message " + std::to_string(offset));
  return Run{found->place, run->point, std::min(run->end, found->place.live_end), found->ballots};
}

// Entries that the segment cannot give back come from its repair file. Behind them it goes on at the next one that is
// whole and has the ballot that the log has there: what was unreadable may have been a truncation, too, and an older
// entry before it or behind it is not the one that is looked for.
Result<void> EntryReader::visit(const Run& run, Index needed, const Visit& visit) {
  const SegmentHeader& header = run.place.header;
  const std::uint64_t end = run.place.end - header.start;
  RecordReader records(header, run.point.position, [&](std::uint64_t position, std::size_t count) {
    return files_.view(header, position, count, end);
  });
  Place place{.index = run.point.index, .offset = run.point.offset};
  const auto pass = [&](const EntryPtr& entry) {
    if (!visit(place, entry)) return false;
    place.offset += entry->offset_count();
    ++place.index;
    return true;
  };
  while (place.index < run.end) {
    const auto stored = next_entry(records, run.ballots);
    if (!stored) return std::unexpected(stored.error());
    const Index there = *stored ? std::min((*stored)->index(), run.end) : run.end;
    if (there < place.index) continue;
    while (place.index < there) {
      const EntryPtr repaired = repairs_.find(header, place.index);
      if (!repaired && place.index >= needed) {
        Index last = place.index;
        while (last + 1 < there && !repairs_.find(header, last + 1)) ++last;
        return damaged(header, place.index, last);
      }
      if (!repaired) {
        ++place.index;
      } else if (!pass(repaired)) {
        return {};
      }
    }
    if (place.index < run.end && !pass(*(*stored)->entry())) return {};
  }
  return {};
}

Result<std::optional<StoredRecord>> EntryReader::next_entry(RecordReader& records,
                                                            const replication::BallotRuns& ballots) {
  broken_at_ = 0;
  for (;;) {
    auto stored = records.next();
    if ((!stored || !*stored) && broken_at_ == 0) broken_at_ = records.position();
    if (!stored) {
      if (stored.error().code == std::errc::io_error) return std::nullopt;  // the disk has given it up
      return stored;
    }
    if (*stored) {
      if ((*stored)->is_entry_of(ballots)) return stored;
      continue;
    }
    const auto found = records.skip_to_next();
    if (!found || !*found) return std::nullopt;
  }
}

std::unexpected<Error> EntryReader::damaged(const SegmentHeader& segment, Index first, Index last) {
  const std::string range = first == last
                                ? "entry " + std::to_string(first)
                                : "entries " + std::to_string(first) + " to " + std::to_string(last);
  met_ = {.first = first,
          .last = last,
          .what = range + " cannot be read back from " + segment_name(segment.number) +
                  ": the file is damaged at byte " +
                  std::to_string(broken_at_ - std::min(segment.start, broken_at_))};
  return std::unexpected(Error{LogError::damaged, met_.what});
}

}  // namespace bellwether::storage
