#include "backup/restored_batches.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "storage/archive/packer.hpp"
#include "storage/cleaner/batch_source.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t packed_file_bytes = 64 * limits::mib;

// Visits the planned part of the backup. Entries of one ballot are joined into chunks of about a megabyte.
Result<void> read_as_chunks(Reader& from, const ArchivePlan& plan, const VisitChunk& visit,
                            const Progress& progress) {
  Offset offset = 0;
  storage::ArchiveChunk open;
  std::size_t open_bytes = 0;
  const auto flush = [&] {
    if (std::exchange(open_bytes, 0) == 0) return Result<void>();
    auto visited = visit(open);
    open.batches.clear();
    return visited;
  };
  Reader::Visitor visitor;
  visitor.on_chunk = [&](const storage::ArchiveChunk& chunk) {
    return flush().and_then([&] { return visit(chunk); });
  };
  visitor.on_snapshot = [&](const replication::SnapshotPtr& snapshot) {
    offset = snapshot->next_offset();
    open.ballots.clear();
    return Result<void>();
  };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) {
    if (storage::ballot_in(open.ballots, index) != entry->ballot) {
      if (auto flushed = flush(); !flushed) return flushed;
      open.ballots = {{index, entry->ballot}};
    }
    if (open_bytes == 0) open.from = index - 1;
    open.to = index;
    open_bytes += entry->encoded_bytes;
    storage::append_batches_of(index, index == plan.last && plan.shortened ? *plan.shortened : *entry, offset,
                               open.batches);
    return open_bytes < limits::mib ? Result<void>() : flush();
  };
  return from.read(plan.last, visitor, progress).and_then(flush);
}

class ArchiveFiller {
 public:
  ArchiveFiller(storage::Archive& archive, const ArchivePlan& plan, const state::Topics& topics)
      : archive_(archive), plan_(plan), topics_(topics), cut_(plan.cut), excess_bytes_(plan.excess_bytes) {}

  Result<void> add(storage::ArchiveChunk chunk) {
    cut_.raise_to(chunk.cut);
    if (excess_bytes_ > 0) drop_excess(chunk);
    chunk.cut = cut_;
    for (const StoredBatch& batch : chunk.batches) note_expiry(batch);
    if (!packer_) packer_.emplace(archive_, chunk.from, random_number());
    auto packed = packer_->add(chunk, plan_.table);
    if (!packed || (packer_->bytes() < packed_file_bytes && chunk.to < plan_.table.index)) return packed;
    packed = packer_->commit();
    packer_.reset();
    return packed;
  }

  RestoredArchive result() const { return {archive_.manifest()->cut, {expired_.begin(), expired_.end()}}; }

 private:
  // Returns null if the batch is dead.
  const state::LiveRange* range_of(const StoredBatch& batch) const {
    const bool is_live = batch.next() > storage::first_live(plan_.table, cut_, batch.part, batch.index);
    return is_live ? plan_.table.find(batch.part) : nullptr;
  }

  // A cut lies between two entries, so that a transaction's marker and its item in the abort list go together.
  void drop_excess(const storage::ArchiveChunk& chunk) {
    std::map<PartitionId, Offset> dropped;
    Index last = 0;
    for (const StoredBatch& batch : chunk.batches) {
      if (excess_bytes_ == 0 && batch.index != last) break;
      const state::LiveRange* range = range_of(batch);
      if (range == nullptr || range->is_exempt) continue;
      last = batch.index;
      excess_bytes_ -= std::min(excess_bytes_, packed_bytes_of(batch));
      if (!txn::is_abort_list(batch.part)) dropped[batch.part] = batch.next();
    }
    cut_.raise_to({last, state::NextOffsets(dropped.begin(), dropped.end())});
  }

  void note_expiry(const StoredBatch& batch) {
    const state::LiveRange* range = range_of(batch);
    if (range == nullptr) return;
    const std::uint64_t retain_ms = plan_.table.find(range->partition)->retain_ms;
    if (retain_ms > 0 && retain_ms < now_ms_ && batch.time_ms < now_ms_ - retain_ms)
      expired_.insert(topics_.find(topics_.find(range->partition)->topic_id)->name);
  }

  storage::Archive& archive_;
  const ArchivePlan& plan_;
  const state::Topics& topics_;
  const std::uint64_t now_ms_ = wall_clock_ms();
  storage::Cut cut_;
  std::uint64_t excess_bytes_;
  std::optional<storage::Packer> packer_;
  std::set<std::string> expired_;
};

}  // namespace

Result<RestoredArchive> restore_archive(Reader& from, const std::filesystem::path& log,
                                        const ArchivePlan& plan, const state::Topics& topics,
                                        const Progress& progress) {
  storage::PosixFolder folder(log);
  const auto segments = storage::list_segments(folder);
  if (!segments) return std::unexpected(segments.error());
  const auto opened = storage::Archive::open(folder, segments->front().header.log);
  if (!opened) return std::unexpected(opened.error());
  storage::Archive& archive = **opened;

  ArchiveFiller filler(archive, plan, topics);
  const auto pack = [&filler](const storage::ArchiveChunk& chunk) { return filler.add(chunk); };
  const storage::ArchiveChunk own_entries{
      .from = plan.last, .to = plan.table.index, .ballots = {{plan.last + 1, plan.ballot}}};
  const auto begun = from.snapshot(from.contents().base).and_then([&](const replication::SnapshotPtr& base) {
    return archive.commit(storage::manifest_after(base));
  });
  return begun.and_then([&] { return read_as_chunks(from, plan, pack, progress); })
      .and_then([&] { return pack(own_entries); })
      .transform([&] { return filler.result(); });
}

}  // namespace bellwether::backup
