#include "backup/damaged_log.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/little_endian.hpp"
#include "storage/archive/archive.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/cleaner/batch_source.hpp"

namespace bellwether::backup {
namespace {

// Returns the first `count` bytes of the file, with zeros for the pages that the device cannot read.
Bytes read_around_errors(storage::Folder& folder, const std::string& name, std::size_t count) {
  constexpr std::size_t page_bytes = 4096;
  std::string bytes(count, '\0');
  const auto all = std::as_writable_bytes(std::span(bytes));
  if (const auto disk = folder.open(name); disk && !(*disk)->read(0, all)) {
    for (std::size_t at = 0; at < count; at += page_bytes)
      (void)(*disk)->read(at, all.subspan(at, std::min(page_bytes, count - at)));
  }
  return Bytes::of(std::move(bytes));
}

// The checkpoint's checksum verifies the id later.
storage::StorageId id_in_checkpoint(storage::Folder& folder, Index index) {
  constexpr std::size_t id_at = 16;
  const Bytes header =
      read_around_errors(folder, storage::checkpoint_name(index), id_at + sizeof(std::uint64_t));
  return storage::StorageId{load_little_endian<std::uint64_t>(header.data() + id_at)};
}

void show_share(const Progress& progress, std::uint64_t done, std::uint64_t all) {
  if (progress) progress(static_cast<double>(done) / static_cast<double>(all));
}

}  // namespace

Result<void> DamagedLog::find_segments() {
  auto names = folder_.list();
  if (!names) return std::unexpected(names.error());
  std::ranges::sort(*names);
  for (const std::string& name : *names) {
    // A file that this user may not open is not damaged.
    if (const auto disk = folder_.open(name); !disk && disk.error().code == std::errc::permission_denied)
      return std::unexpected(disk.error());
    if (!storage::segment_number(name)) continue;
    const auto header = storage::decode_segment_header(
        read_around_errors(folder_, name, storage::segment_header_bytes).span());
    if (!header && header.error().code == std::errc::not_supported) return std::unexpected(header.error());
    if (!header || header->number != storage::segment_number(name)) continue;
    if (!segments_.empty() && header->log != segments_.front().log)
      return failure(std::errc::invalid_argument,
                     folder_.name() + " has segments of several nodes: remove the foreign ones");
    segments_.push_back(*header);
    if (auto repaired = storage::read_repair(folder_, *header)) repairs_.merge(*repaired);
  }
  return {};
}

void DamagedLog::read_checkpoint_and_manifest() {
  for (const Index index : storage::list_checkpoints(folder_).value_or(std::vector<Index>())) {
    last_seen_ = std::max(last_seen_, index);
    const auto log = segments_.empty() ? id_in_checkpoint(folder_, index) : segments_.front().log;
    auto stored = storage::read_checkpoint(folder_, log, index);
    if (!stored) continue;
    state_ = std::move(stored->checkpoint.state);
    ballots_ = std::move(stored->checkpoint.ballots);
    if (const auto archive = storage::Archive::open(folder_, log); archive && (*archive)->manifest())
      manifest_ = *(*archive)->manifest();
    archived_ = std::clamp(manifest_.end, ballots_.base().index, index);
    return;
  }
}

storage::RecordReader DamagedLog::records_at(Place place) {
  const storage::SegmentHeader& header = segments_[place.segment];
  if (std::exchange(loaded_segment_, place.segment) != place.segment)
    loaded_ = read_around_errors(folder_, storage::segment_name(header.number), header.bytes);
  return {header, place.position,
          [bytes = loaded_](std::uint64_t position, std::size_t count) -> Result<Bytes> {
            const std::size_t from = std::min<std::size_t>(position, bytes.size());
            return bytes.slice(from, std::min(count, bytes.size() - from));
          }};
}

void DamagedLog::scan_segment(std::size_t segment) {
  storage::RecordReader records = records_at({segment, segments_[segment].records_start()});
  do {
    written_end_.reset();
    for (auto record = records.next(); record && *record; record = records.next())
      take_record(segment, **record);
  } while (records.skip_to_next().value_or(false));
}

void DamagedLog::take_record(std::size_t segment, const storage::StoredRecord& record) {
  using storage::RecordKind;
  if (const auto base = record.moves_base() ? record.base() : std::nullopt)
    known_offsets_[base->index] = base->next_offset;
  if (const EntryPtr* entry = record.entry()) {
    take_entry(record.index(), **entry, {segment, record.position});
  } else if (record.header.kind == RecordKind::opening) {
    const auto opening = storage::decode_opening(record.payload.span());
    if (!opening) return;
    written_end_ = {opening->last_ballot, opening->last};
    known_offsets_[opening->base.index] = opening->base.next_offset;
    // A later truncation can replace only entries that were not committed.
    if (opening->last <= state_.applied() && ballots_.has(opening->last, opening->last_ballot))
      known_offsets_[opening->last] = opening->next_offset;
  } else if (record.header.kind == RecordKind::install) {
    if (const auto base = record.base()) written_end_ = {base->ballot, base->index};
  } else if (record.header.kind == RecordKind::truncate) {
    const bool applies =
        written_end_ == end() && record.index() > state_.applied() && record.index() <= ballots_.last();
    if (applies) ballots_.truncate(record.index());
    written_end_ = applies ? std::optional(end()) : std::nullopt;
  }
}

void DamagedLog::take_entry(Index index, const Entry& entry, Place place) {
  std::vector<StoredBatch> batches;
  Offset unknown = 0;
  storage::append_batches_of(index, entry, unknown, batches);
  for (const StoredBatch& batch : batches) used_offsets_.add(batch);
  last_seen_ = std::max(last_seen_, index);
  last_seen_ms_ = entry.time_ms;

  // Damage may hide a truncation, so consecutive indexes do not prove that two entries belong together. An equal ballot
  // does (I2), and so do the records in between if all are readable.
  const auto previous = std::exchange(written_end_, replication::LogEnd{entry.ballot, index});
  const bool follows =
      ballots_.has(index - 1, entry.ballot) || index == 1 ||
      (previous && previous->index == index - 1 && ballots_.has(index - 1, previous->ballot));
  if (index > state_.applied() && follows && !ballots_.has(index, entry.ballot)) {
    if (index <= ballots_.last()) ballots_.truncate(index);
    ballots_.append(entry.ballot);
  }
  if (index <= archived_ || !ballots_.has(index, entry.ballot)) return;
  places_.resize(std::max<std::size_t>(places_.size(), index - archived_));
  places_[index - archived_ - 1] = place;
}

EntryPtr DamagedLog::entry_at(Index index) {
  if (const auto repair = repairs_.find(index);
      repair != repairs_.end() && ballots_.has(index, repair->second->ballot))
    return repair->second;
  const Place place = places_[index - archived_ - 1];
  if (place.position == 0) return nullptr;
  const auto record = records_at(place).next();
  return record && *record ? *(*record)->entry() : nullptr;
}

Result<void> DamagedLog::scan(const Progress& progress) {
  if (auto found = find_segments(); !found) return found;
  read_checkpoint_and_manifest();
  for (std::size_t segment = 0; segment < segments_.size(); ++segment) {
    show_share(progress, segment, segments_.size());
    scan_segment(segment);
  }
  if (ballots_.last() == 0)
    return failure(std::errc::bad_message, "neither a checkpoint nor the first entry can be read in " +
                                               folder_.name() +
                                               ", so nothing can be kept: use another member or a backup");
  places_.resize(ballots_.last() - archived_);
  if (auto followed = follow_entries(); !followed) return followed;
  used_offsets_.finish(state_.logs(), last_seen_ms_);
  return {};
}

Result<void> DamagedLog::follow_entries() {
  // From each of these entries on, the readable messages are complete if they reach the state's next offset.
  struct Start {
    Index index;
    Offset offset;
    std::uint64_t counted_before;
  };
  // No offset after the archive is less than this one, which is enough for that proof.
  const Offset after_archive = std::max(std::prev(known_offsets_.upper_bound(archived_))->second,
                                        storage::offset_in(manifest_.next_offsets, messages_part));
  std::vector<Start> starts{{archived_ + 1, after_archive, 0}};
  std::uint64_t counted = 0;
  std::uint64_t counted_before_gap = 0;
  for (Index index = archived_ + 1; index <= ballots_.last(); ++index) {
    const EntryPtr entry = entry_at(index);
    if (index > state_.applied() && !(entry && state_.follow(index, *entry)))
      return failure(std::errc::bad_message, "entry " + std::to_string(index) + " in " + folder_.name() +
                                                 " does not follow the ones before it");
    end_ms_ = entry ? entry->time_ms : 0;
    if (entry) {
      counted += entry->offset_count();
    } else {
      counted_from_ = index + 1;
      counted_before_gap = counted;
    }
    if (const auto known = known_offsets_.find(index); known != known_offsets_.end())
      starts.push_back({index + 1, known->second, counted});
  }
  starts.push_back(
      {counted_from_, state_.next_offset() - (counted - counted_before_gap), counted_before_gap});
  std::erase_if(starts, [&](const Start& start) {
    return start.offset + (counted - start.counted_before) != state_.next_offset();
  });
  const Start first = std::ranges::min(starts, {}, &Start::index);
  counted_from_ = first.index;
  counted_offset_ = first.offset;
  return {};
}

// An entry may span several blocks. Its marker of an abort must not stay without its item in the list of aborts, so the
// entries on both sides of a damaged block go with it.
Result<void> DamagedLog::visit_packed(const storage::PackedFile& file, const VisitBatches& visit_batches) {
  storage::PackedReader reader(folder_, file);
  const auto blocks = reader.list(file.blocks_end).value_or(std::vector<storage::BlockRef>());
  std::vector<StoredBatch> of_entry;
  Index lost_upto = 0;
  for (std::uint64_t position = 0; position < file.blocks_end;) {
    auto block = reader.block(position);
    if (!block) {
      of_entry.clear();
      const auto next = std::ranges::upper_bound(blocks, position, {}, &storage::BlockRef::position);
      if (next == blocks.end()) break;
      lost_upto = std::prev(next)->end;
      position = next->position;
      continue;
    }
    position += block->bytes;
    for (StoredBatch& batch : block->batches) {
      if (!of_entry.empty() && batch.index != of_entry.back().index) {
        if (auto visited = visit_batches(of_entry); !visited) return visited;
        of_entry.clear();
      }
      if (batch.index > lost_upto && batch.index <= archived_) of_entry.push_back(std::move(batch));
    }
  }
  return visit_batches(of_entry);
}

Result<void> DamagedLog::visit(const VisitBatches& visit_batches, const Progress& progress) {
  for (const storage::PackedFile& file : manifest_.files) {
    show_share(progress, std::min(file.from, archived_), ballots_.last());
    if (auto visited = visit_packed(file, visit_batches); !visited) return visited;
  }
  Offset offset = counted_offset_;
  for (Index index = archived_ + 1; index <= ballots_.last(); ++index) {
    show_share(progress, index, ballots_.last());
    std::vector<StoredBatch> batches;
    if (const EntryPtr entry = entry_at(index)) storage::append_batches_of(index, *entry, offset, batches);
    if (index < counted_from_) {
      std::erase_if(batches, [](const StoredBatch& batch) { return batch.part == messages_part; });
      offset = counted_offset_;
    }
    if (auto visited = visit_batches(batches); !visited) return visited;
  }
  return {};
}

}  // namespace bellwether::backup
