#include "storage/recovery/inspection.hpp"

#include <algorithm>
#include <functional>
#include <future>
#include <utility>

#include "base/printable.hpp"
#include "storage/archive/archive.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/file_window.hpp"
#include "storage/index_file.hpp"
#include "storage/page_cache.hpp"
#include "storage/reading/entry_reader.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/repair_file.hpp"

namespace bellwether::storage {
namespace {

std::string at_byte(const SegmentHeader& segment, std::uint64_t position) {
  return segment_name(segment.number) + ": no whole record at byte " +
         std::to_string(position - segment.start);
}

// A segment that is full: whether every record up to its ending is whole.
Result<void> verify_segment(Folder& folder, const SegmentHeader& segment) {
  const auto disk = folder.open(segment_name(segment.number));
  if (!disk) return std::unexpected(disk.error());
  (*disk)->drop_cached();  // whether the disk has it is the question
  FileWindow window(**disk);
  RecordReader records(segment, segment.records_start(), [&](std::uint64_t position, std::size_t count) {
    return window.view(position, count);
  });
  for (;;) {
    const auto stored = records.next();
    if (!stored) return std::unexpected(stored.error());
    if (!*stored) return failure(std::errc::bad_message, at_byte(segment, records.position()));
    if ((*stored)->header.kind == RecordKind::ending) return {};
  }
}

bool is_full(const std::vector<ListedSegment>& segments, std::size_t at) {
  return at + 1 < segments.size() && segments[at + 1].opening;
}

// Whether every entry that the segment stands for can be read all the same.
bool is_repaired(EntryReader& reader, const SegmentPlace& place, Index base) {
  constexpr std::size_t bytes_max = 4 * 1024 * 1024;
  for (Index from = std::max(place.first.index, base + 1); from < place.live_end;) {
    std::promise<Result<std::vector<EntryPtr>>> answer;
    reader.read(from, place.live_end, bytes_max, [&](auto entries) { answer.set_value(std::move(entries)); });
    const auto entries = answer.get_future().get();
    if (!entries || entries->empty()) return false;
    from += entries->size();
  }
  return true;
}

bool is_repaired(Folder& folder, const LogReading& reading, const SegmentHeader& segment) {
  if (!read_repair(folder, segment)) return false;
  const auto places = reading.map->segments();
  const auto place = std::ranges::find_if(
      places, [&](const SegmentPlace& one) { return one.header.number == segment.number; });
  EntryReader reader(folder, *reading.map, {});
  return place != places.end() && is_repaired(reader, *place, reading.map->base().index);
}

std::vector<RepairFound> find_repairs(Folder& folder, const std::vector<ListedSegment>& segments) {
  std::vector<RepairFound> found;
  for (const ListedSegment& segment : segments) {
    const SegmentHeader& header = segment.header;
    const auto entries = read_repair(folder, header);
    if (!entries && entries.error().code == std::errc::no_such_file_or_directory) continue;
    found.push_back({.segment = header.number,
                     .entries = entries ? entries->size() : 0,
                     .problem = entries ? std::string() : entries.error().what});
  }
  return found;
}

// One that is not there yet is no fault: it is made when it is needed.
std::string verify_index(Folder& folder, const SegmentHeader& segment) {
  const auto index = read_index(folder, segment);
  if (index || index.error().code == std::errc::no_such_file_or_directory) return {};
  return index.error().what + "; it is rebuilt when it is needed";
}

// Other checkpoints may be missing; one that is broken was told.
std::string verify_base(const Inspection& inspection) {
  const BaseMark base = inspection.reading->map->base();
  const bool is_there = std::ranges::any_of(
      inspection.checkpoints, [&](const CheckpointFound& found) { return found.index == base.index; });
  if (base.index == 0 || is_there) return {};
  return checkpoint_name(base.index) + " is missing: it replaces the entries that were dropped";
}

Result<void> verify_packed(Folder& folder, const PackedFile& file) {
  const auto disk = folder.open(packed_name(file.id));
  if (!disk) return std::unexpected(disk.error());
  (*disk)->drop_cached();
  for (std::uint64_t position = 0; position < file.bytes;) {
    const auto body = read_section(**disk, position, file.seed + position);
    if (!body) return std::unexpected(body.error());
    position += body->size() + section_overhead_bytes;
  }
  return {};
}

Result<void> check_archive(Folder& folder, StorageId log, const std::function<void(double)>& progress) {
  const auto archive = Archive::open(folder, log);
  if (!archive) return std::unexpected(archive.error());
  const ManifestPtr manifest = (*archive)->manifest();
  for (std::size_t at = 0; manifest && at < manifest->files.size(); ++at) {
    if (progress) progress(static_cast<double>(at) / static_cast<double>(manifest->files.size()));
    if (const auto whole = verify_packed(folder, manifest->files[at]); !whole)
      return damaged_log(folder.name(), whole.error().what);
  }
  return {};
}

// Visits the file's messages from `from` on, and returns the offset after them, or `to` if `visit` wants no more.
Result<Offset> visit_packed(PackedReader reader, const state::OffsetGaps& gaps, Offset from, Offset to,
                            const VisitEntry& visit) {
  if (const auto usage = reader.usage()) {
    const UsageLine* line = usage->find(messages_part);
    if (line == nullptr || from < line->first || from >= line->next) return from;
  }
  for (std::uint64_t position = 0; position < reader.file().blocks_end;) {
    const auto block = reader.block(position);
    if (!block) return std::unexpected(block.error());
    position += block->bytes;
    for (const StoredGroup& stored : block->batches) {
      if (stored.part != messages_part || from < stored.offset || from >= stored.next()) continue;
      Batch batch;
      batch.groups.push_back({.count = stored.count,
                              .bytes = static_cast<std::uint32_t>(stored.bytes.size()),
                              .is_record_batch = stored.is_record_batch});
      const EntryPtr entry = make_entry(stored.index, {}, stored.time_ms, std::move(batch), {stored.bytes});
      from = gaps.highest(stored.next());
      if (!visit(stored.offset, *entry) || from >= to) return to;
    }
  }
  return from;
}

}  // namespace

Offset Inspection::first_offset() const {
  const state::Part& messages = reading->state.decided_state().logs().messages();
  const Offset cut =
      archive ? offset_in(archive->cut.dropped, messages_part) : reading->map->base().next_offset;
  return std::clamp(cut, messages.first, messages.next);
}

std::vector<TopicCount> count_kept_messages(const state::Topics& topics, const ManifestPtr& archive,
                                            const replication::SnapshotPtr& base) {
  state::NextOffsets dropped;
  if (archive) {
    dropped = archive->cut.dropped;
  } else if (base) {
    dropped = base->next_offsets();
    raise_offsets(dropped, {{messages_part, base->next_offset()}});
  }
  std::vector<TopicCount> counts;
  for (const auto& [name, topic] : topics.all()) {
    std::uint64_t messages = 0;
    for (const PartitionId id : topic.partitions) {
      const state::Partition& partition = *topics.find(id);
      const Offset first =
          partition.first_kept([&dropped](PartitionId stored) { return offset_in(dropped, stored); });
      messages += partition.gaps.count(first, partition.next);
    }
    counts.push_back({name, messages});
  }
  return counts;
}

std::string summarize(std::vector<TopicCount> topics) {
  constexpr std::size_t named_max = 3;
  std::uint64_t total = 0;
  for (const TopicCount& topic : topics) total += topic.messages;
  std::ranges::stable_sort(topics, std::greater(), &TopicCount::messages);
  std::string text = std::to_string(total) + (total == 1 ? " message in " : " messages in ") +
                     std::to_string(topics.size()) + (topics.size() == 1 ? " topic (" : " topics (");
  for (std::size_t at = 0; at < std::min(topics.size(), named_max); ++at)
    text += (at == 0 ? "" : ", ") + printable(topics[at].name) + ": " + std::to_string(topics[at].messages);
  return text + (topics.size() > named_max ? ", ...)" : ")");
}

Inspection inspect_log(Folder& folder) {
  Inspection found;
  if (const auto forgotten = forget_newest_segments(folder); !forgotten) {
    found.problem = forgotten.error().what;
    return found;
  }
  auto segments = list_segments(folder);
  if (!segments) {
    found.problem = segments.error().what;
    return found;
  }
  found.segments = *std::move(segments);
  if (found.segments.empty()) {
    found.problem = "there is no log in " + folder.name();
    return found;
  }
  const auto checkpoints = list_checkpoints(folder);
  for (const Index index : checkpoints.value_or(std::vector<Index>())) {
    const auto read = read_checkpoint(folder, found.segments.front().header.log, index);
    found.checkpoints.push_back({index, read ? std::string() : read.error().what});
  }
  found.repairs = find_repairs(folder, found.segments);
  const auto archive = Archive::open(folder, found.segments.front().header.log);
  if (!archive) {
    found.problem = archive.error().what;
    return found;
  }
  found.archive = (*archive)->manifest();
  found.are_manifests_equal = (*archive)->are_copies_equal();
  auto reading = read_log(folder, found.segments, {});
  if (!reading) {
    found.problem = reading.error().what;
    if (reading.error().code == std::errc::bad_message)
      reading = read_log(folder, found.segments, {}, OnDamage::go_on);
  }
  if (reading) found.reading = *std::move(reading);
  return found;
}

Verification verify_log(Folder& folder, const Inspection& inspection,
                        const std::function<void(const SegmentHeader&)>& progress) {
  Verification found;
  const auto note = [&](std::string problem) {
    if (!problem.empty()) found.problems.push_back(std::move(problem));
  };
  note(inspection.problem);
  for (const CheckpointFound& checkpoint : inspection.checkpoints) note(checkpoint.problem);
  for (const RepairFound& repair : inspection.repairs) note(repair.problem);
  if (inspection.reading) note(verify_base(inspection));
  for (std::size_t at = 0; at < inspection.segments.size(); ++at) {
    const SegmentHeader& segment = inspection.segments[at].header;
    if (is_full(inspection.segments, at)) {  // the newest one was read as a start reads it
      const auto whole = verify_segment(folder, segment);
      if (!whole && inspection.reading && is_repaired(folder, *inspection.reading, segment)) {
        found.repaired.push_back(whole.error().what + "; the repaired data is in " +
                                 repair_name(segment.number));
      } else if (!whole) {
        note(whole.error().what);
      }
      note(verify_index(folder, segment));
    }
    if (progress) progress(segment);
  }
  if (!inspection.archive) return found;
  if (!inspection.are_manifests_equal)
    found.repaired.emplace_back(
        "one copy of the archive's manifest is old or damaged; the other one is used");
  for (const PackedFile& file : inspection.archive->files) {
    if (const auto whole = verify_packed(folder, file); !whole) note(whole.error().what);
  }
  return found;
}

Result<void> check_log(Folder& folder, const std::function<void(double)>& progress) {
  if (auto forgotten = forget_newest_segments(folder); !forgotten) return forgotten;
  const auto segments = list_segments(folder);
  if (!segments) return std::unexpected(segments.error());
  if (segments->empty())
    return failure(std::errc::no_such_file_or_directory, "there is no log in " + folder.name());
  const auto reading = read_log(folder, *segments, progress);
  if (!reading) return std::unexpected(reading.error());
  for (std::size_t at = 0; at < segments->size(); ++at) {
    if (progress) progress(static_cast<double>(at) / static_cast<double>(segments->size()));
    if (!is_full(*segments, at)) continue;
    const SegmentHeader& segment = (*segments)[at].header;
    const auto whole = verify_segment(folder, segment);
    if (!whole && !is_repaired(folder, *reading, segment))
      return damaged_log(folder.name(), whole.error().what);
  }
  return check_archive(folder, segments->front().header.log, progress);
}

Result<void> visit_messages(Folder& folder, const Inspection& inspection, Offset from, Offset to,
                            const VisitEntry& visit) {
  const LogReading& reading = *inspection.reading;
  const state::OffsetGaps& gaps = reading.state.decided_state().logs().messages().gaps;
  from = gaps.highest(from);
  const Offset archived_to = std::min(to, reading.map->base().next_offset);
  if (inspection.archive && from < archived_to) {
    for (const PackedFile& file : inspection.archive->files) {
      const auto next = visit_packed(PackedReader(folder, file), gaps, from, to, visit);
      if (!next) return std::unexpected(next.error());
      from = *next;
      if (from >= archived_to) break;
    }
    if (from < archived_to) {
      return failure(std::errc::result_out_of_range,
                     "message " + std::to_string(from) +
                         " is not in the archive; the first message that is kept is " +
                         std::to_string(inspection.first_offset()));
    }
  }
  EntryReader reader(folder, *reading.map, {});
  const Index end = reading.state.decided() + 1;
  while (from < to) {
    const auto found = reader.read_messages_now(from, end, 4 * limits::mib);
    if (!found) return std::unexpected(found.error());
    Offset offset = found->offset;
    for (const EntryPtr& entry : found->entries) {
      if (offset < to && entry->message_count() > 0 && !visit(offset, *entry)) return {};
      offset += entry->offset_count();
    }
    from = offset;
  }
  return {};
}

void visit_last_entries(Folder& folder, const LogReading& reading, std::uint64_t bytes,
                        const std::function<void(Index, const Entry&)>& visit) {
  EntryReader reader(folder, *reading.map, {});
  const auto places = reading.map->segments();
  for (const SegmentPlace& place : places) {
    if (places.back().end - place.end > bytes) continue;
    const Index end = std::min(place.live_end, reading.state.decided() + 1);
    for (Index index = std::max(place.first.index, reading.map->base().index + 1); index < end;) {
      const auto entries = reader.read_now(index, end, 4 * limits::mib);
      if (!entries || entries->empty()) break;
      for (const EntryPtr& entry : *entries) visit(index++, *entry);
    }
  }
  Index index = reading.state.decided();
  for (const EntryPtr& entry : reading.state.undecided()) visit(++index, *entry);
}

}  // namespace bellwether::storage
