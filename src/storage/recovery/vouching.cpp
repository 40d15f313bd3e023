#include "storage/recovery/vouching.hpp"

#include <ranges>
#include <variant>
#include <vector>

#include "storage/files/file_window.hpp"
#include "storage/reading/record_reader.hpp"
#include "storage/segment_list.hpp"
#include "storage/write_once.hpp"

namespace bellwether::storage {
namespace {

struct LossRecords {
  std::optional<replication::LogEnd> last;
  // A segment that was given up after damage has no ending, and so names no file.
  FileId next_file{};
};

Result<LossRecords> read_loss_records(Folder& folder, const SegmentHeader& segment) {
  const auto disk = folder.open(segment_name(segment.number));
  if (!disk) return std::unexpected(disk.error());
  FileWindow window(**disk);
  RecordReader records(segment, segment.records_start(), [&](std::uint64_t position, std::size_t count) {
    return window.view(position, count);
  });
  LossRecords found;
  for (auto stored = records.next(); !stored || *stored; stored = records.next()) {
    if (!stored) return std::unexpected(stored.error());
    const StoredRecord& record = **stored;
    if (record.header.kind == RecordKind::lost)
      found.last = std::get<replication::LostRecord>(*record.record).end;
    if (record.header.kind != RecordKind::ending) continue;
    found.next_file = record.next_file();
    break;
  }
  return found;
}

}  // namespace

// A copy's doubt begins in an opening. A doubt that begins in a record is the finding of other members (OC7, OC9).
Result<std::optional<replication::LogEnd>> lost_before_copy(Folder& folder) {
  const auto segments = list_segments(folder);
  if (!segments) return std::unexpected(segments.error());
  const ListedSegment* doubting = nullptr;
  const auto as_result = [&](replication::LogEnd lost) {
    return doubting != nullptr || are_copies(*segments) ? std::optional(lost) : std::nullopt;
  };
  for (const ListedSegment& segment : std::views::reverse(*segments)) {
    if (!segment.opening) continue;
    const auto records = read_loss_records(folder, segment.header);
    if (!records) return std::unexpected(records.error());
    if (doubting != nullptr && records->next_file != doubting->header.file) break;
    if (records->last == replication::beyond_every_log)
      return failure(std::errc::operation_not_permitted,
                     "other members have shown that this log is outdated, or has another history");
    const replication::LogEnd lost = records->last.value_or(segment.opening->lost);
    if (lost != replication::beyond_every_log) return as_result(lost);
    doubting = &segment;
  }
  if (doubting == nullptr || doubting->opening->previous_file == FileId{}) return as_result({});
  return failure(std::errc::bad_message, "the copy has lost entries to damage");
}

Result<void> vouch_for(const std::filesystem::path& log, NodeId self, replication::LogEnd lost) {
  LogOptions options;
  options.may_create = false;
  options.self = self;
  return write_once(log, options, [lost](const replication::StableState&) {
    return std::vector<replication::Record>{replication::LostRecord{lost}};
  });
}

}  // namespace bellwether::storage
