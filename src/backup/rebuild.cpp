#include "backup/rebuild.hpp"

#include <algorithm>
#include <utility>

#include "state/state_encoding.hpp"
#include "storage/files/file_handle.hpp"

namespace bellwether::backup {
namespace {

namespace fs = std::filesystem;

constexpr const char* rebuilt_name = "rebuilt";

// Follows the batches of a partition, or of one of its compacted copies.
class Coverage {
 public:
  Coverage(const state::Partition& partition, PartitionId id, Offset first)
      : partition_(partition), first_(first), end_(partition.next) {
    for (const state::Generation& copy : {partition.new_copy, partition.old_copy}) {
      if (!copy.exists() || copy.id != id) continue;
      first_ = std::max(first, copy.first);
      end_ = copy.next;
      is_copy_ = true;
    }
    next_ = first_ = std::min(first_, end_);
  }

  // The topic `messages` can have only the gaps that the state records, and aborted records would look committed without
  // their marker. So such a partition loses all that precedes the hole, as if retention had deleted it.
  void add(Offset first, Offset end) {
    if (const std::uint64_t lacking = partition_.gaps.count(next_, first); lacking > 0) {
      // A cut also hides the compacted copies before it.
      const bool has_copies = partition_.copied_end() > 0;
      const bool drops_front =
          (next_ == first_ && !has_copies) || partition_.id == messages_part || partition_.aborts_end > next_;
      missing_ += lacking;
      if (drops_front && !is_copy_) {
        dropped_ = first;
        missing_ = partition_.gaps.count(has_copies ? partition_.first : first_, first);
      }
    }
    next_ = std::max(next_, end);
  }
  void finish() { add(end_, end_); }

  TopicId topic() const { return partition_.topic_id; }
  Offset end() const { return end_; }
  Offset dropped() const { return dropped_; }
  std::uint64_t missing() const { return missing_; }

 private:
  const state::Partition& partition_;
  Offset first_;
  Offset end_;
  Offset next_ = 0;
  Offset dropped_ = 0;
  std::uint64_t missing_ = 0;
  bool is_copy_ = false;
};

// The backup is one gap with all readable batches, followed by the state.
class RebuildStream : public Reader::Stream {
 public:
  RebuildStream(const RebuildPlan& plan, bool is_secured) : plan_(plan), is_secured_(is_secured) {}

  Result<void> read(Index /*first*/, Index last, const Reader::Visitor& visitor,
                    const Progress& progress) override {
    const replication::LogEnd end = plan_.log->end();
    if (last < end.index) return {};
    if (auto read = visitor.on_chunk ? read_chunks(visitor.on_chunk, progress) : Result<void>();
        !read || !visitor.on_snapshot)
      return read;
    return visitor.on_snapshot(std::make_shared<const replication::Snapshot>(replication::Snapshot{
        .index = end.index, .ballot = end.ballot, .state = Bytes::of(state::encode(plan_.log->state()))}));
  }

  void describe(Contents& contents) const override {
    contents.cluster = plan_.log->state().cluster();
    contents.is_closed = is_secured_;
    contents.complete_to_ms = plan_.log->last_seen_ms();
  }

 private:
  Result<void> read_chunks(const VisitChunk& visit, const Progress& progress) const {
    const Index end = plan_.log->end().index;
    storage::ArchiveChunk chunk{.cleaned_at = end, .cut = plan_.cut};
    std::uint64_t bytes = 0;
    std::uint64_t count = 0;
    auto visited = plan_.log->visit(
        [&](std::vector<StoredBatch>& batches) {
          count += batches.size();
          for (StoredBatch& batch : batches) {
            bytes += packed_bytes_of(batch);
            chunk.to = batch.index;
            chunk.batches.push_back(std::move(batch));
          }
          if (bytes < limits::mib || chunk.to == end) return Result<void>();
          bytes = 0;
          return visit(std::exchange(chunk, {.from = chunk.to, .cleaned_at = end}));
        },
        progress);
    if (!visited) return visited;
    if (count != plan_.batches)
      return failure(std::errc::io_error,
                     "the disk yields other data at each read: copy the directory to a sound disk, for "
                     "example with ddrescue, and recover the copy");
    chunk.to = end;
    return visit(chunk);
  }

  const RebuildPlan& plan_;
  const bool is_secured_;
};

Result<void> move_durably(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  if (error)
    return failure(error, "cannot move " + from.string() + " to " + to.string() + ": " + error.message());
  return storage::sync_directory(to.parent_path()).and_then([&] {
    return storage::sync_directory(from.parent_path());
  });
}

}  // namespace

Result<RebuildPlan> plan_rebuild(const fs::path& log, const Progress& progress) {
  RebuildPlan plan{.log = std::make_shared<DamagedLog>(log)};
  if (auto scanned = plan.log->scan(progress); !scanned) return std::unexpected(scanned.error());
  const state::Topics& topics = plan.log->state().logs();
  const state::LiveTable table = state::live_table_of(plan.log->state());
  std::map<PartitionId, Coverage> coverages;
  for (const state::LiveRange& range : table.ranges)
    coverages.try_emplace(range.id, *topics.find(range.partition), range.id,
                          storage::first_live(table, plan.log->cut(), range.id, table.index));
  const auto visited = plan.log->visit(
      [&](const std::vector<StoredBatch>& batches) {
        plan.batches += batches.size();
        for (const StoredBatch& batch : batches) {
          if (const auto found = coverages.find(batch.part); found != coverages.end())
            found->second.add(batch.offset, batch.next());
        }
        return Result<void>();
      },
      progress);
  if (!visited) return std::unexpected(visited.error());
  for (auto& [id, coverage] : coverages) {
    coverage.finish();
    if (coverage.missing() > 0) plan.missing[topics.find(coverage.topic())->name] += coverage.missing();
    const Offset retained_from = std::min(storage::offset_in(plan.log->cut().dropped, id), coverage.end());
    if (const Offset dropped = std::max(retained_from, coverage.dropped()); dropped > 0)
      plan.cut.dropped.emplace_back(id, dropped);
  }
  if (!plan.cut.dropped.empty()) plan.cut.index = table.index;
  return plan;
}

Result<Restored> begin_rebuild(const storage::DataDirectory& directory, const RebuildPlan& plan,
                               bool is_secured, const fs::path& aside, RestoreOptions options,
                               const Progress& progress) {
  const fs::path rebuilt = directory.path() / rebuilt_name;
  // The steps after these calls fail if anything that matters has gone wrong.
  std::error_code ignored;
  fs::remove_all(rebuilt, ignored);
  options.used_later = plan.log->used_offsets();
  auto restored =
      Reader::open(std::make_shared<RebuildStream>(plan, is_secured), progress).and_then([&](Reader reader) {
        return restore(reader, rebuilt, {}, progress, options);
      });
  if (!restored) {
    fs::remove_all(rebuilt, ignored);
    return restored;
  }
  fs::create_directory(aside, directory.log_path(), ignored);
  fs::copy_file(directory.identity_path(), aside / directory.identity_path().filename(), ignored);
  const auto moved = storage::sync_directory(directory.path()).and_then([&] {
    return move_durably(directory.log_path(), aside / "log");
  });
  if (!moved) return std::unexpected(moved.error());
  return restored;
}

bool has_begun_rebuild(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / rebuilt_name / "log", ignored) && !fs::exists(directory / "log", ignored);
}

// No node starts on an identity without a log, so the log comes last.
Result<void> finish_rebuild(const storage::DataDirectory& directory) {
  const fs::path rebuilt = directory.path() / rebuilt_name;
  const fs::path identity = rebuilt / directory.identity_path().filename();
  std::error_code error;
  auto moved = fs::exists(identity, error) || error ? move_durably(identity, directory.identity_path())
                                                    : Result<void>();
  if (moved) moved = directory.end_rejoin();
  if (moved) moved = move_durably(rebuilt / "log", directory.log_path());
  if (moved) fs::remove_all(rebuilt, error);
  return moved;
}

}  // namespace bellwether::backup
