#include "storage/checkpoint/checkpoint_keeper.hpp"

#include <algorithm>
#include <bit>
#include <memory>
#include <utility>

#include "storage/checkpoint/checkpoint_choice.hpp"
#include "storage/checkpoint/state_file.hpp"
#include "storage/log_store.hpp"

namespace bellwether::storage {
namespace {

// A large state that finds no room would otherwise be written again and again.
constexpr std::chrono::seconds rest_after_failure{10};

std::uint64_t bytes_of(Folder& folder, Index checkpoint) {
  const auto disk = folder.open(checkpoint_name(checkpoint));
  return disk ? (*disk)->size() : 0;
}

}  // namespace

CheckpointKeeper::CheckpointKeeper(Folder& folder, StorageId log, Background& background, LogMap& map,
                                   bool follows_segments, Start start, std::function<void(Error)> on_failure)
    : folder_(folder),
      log_(log),
      background_(background),
      map_(map),
      follows_segments_(follows_segments),
      on_failure_(std::move(on_failure)),
      due_(start.due),
      all_(std::move(start.there)),
      base_(start.base),
      latest_base_(start.base),
      newest_(start.newest),
      newest_bytes_(start.newest > 0 ? bytes_of(folder, start.newest) : 0) {
  std::ranges::sort(all_);
  const auto segments = map_.segments();
  if (newest_ == 0 || segments.empty()) return;
  const SegmentHeader& segment = segments.back().header;
  if (!is_due(segment.start, segment.bytes)) due_ = LogStore::no_checkpoint_due;
}

void CheckpointKeeper::on_segment_full(const SegmentPlace& segment) {
  const std::scoped_lock lock(mutex_);
  if (is_due(segment.header.limit(), segment.header.bytes)) due_ = segment.live_end - 1;
}

bool CheckpointKeeper::is_due(std::uint64_t log_end, std::uint64_t segment_bytes) const {
  const std::uint64_t least = 2 * newest_bytes_;
  return least <= segment_bytes || log_end >= map_.position_behind(newest_) + least;
}

void CheckpointKeeper::hand_over(EncodedCheckpoint checkpoint, RecordNumber after, Done done) {
  // A segment that began in between is due at an entry that this one may not cover.
  Index due = due_;
  while (due <= checkpoint.index && !due_.compare_exchange_weak(due, LogStore::no_checkpoint_due)) {
  }
  RecordNumber durable = 0;
  {
    const std::scoped_lock lock(mutex_);
    Waiting waiting{.checkpoint = std::move(checkpoint), .after = after, .done = {}};
    if (waiting_) waiting.done = std::move(waiting_->done);
    if (done) waiting.done.push_back(std::move(done));
    waiting_ = std::move(waiting);
    durable = durable_;
  }
  on_durable(durable);
}

void CheckpointKeeper::on_durable(RecordNumber upto) {
  const std::scoped_lock lock(mutex_);
  durable_ = upto > durable_ ? upto : durable_;
  if (!waiting_ || waiting_->after > durable_) return;
  ++being_written_;
  background_.add([this, waiting = std::make_shared<const Waiting>(*std::exchange(waiting_, std::nullopt))] {
    write(*waiting);
  });
}

void CheckpointKeeper::write(const Waiting& waiting) {
  const Index index = waiting.checkpoint.index;
  auto file = stage_checkpoint(folder_, log_, waiting.checkpoint);
  const Result<void> written = file ? name(*file, index) : std::unexpected(file.error());
  if (written) {
    map_.set_checkpoint(index);
    remove_surplus();
  } else if (on_failure_) {
    on_failure_(written.error());
  }
  for (const Done& done : waiting.done) done(written);
  if (written) return on_written(index);
  background_.add_after(rest_after_failure, [this] { on_written(0); });
}

Result<void> CheckpointKeeper::write_earlier(const EncodedCheckpoint& checkpoint) {
  auto file = stage_checkpoint(folder_, log_, checkpoint);
  return file ? name(*file, checkpoint.index) : std::unexpected(std::move(file.error()));
}

// 0: it failed some time ago.
void CheckpointKeeper::on_written(Index index) {
  const std::scoped_lock lock(mutex_);
  --being_written_;
  if (index == broken_) broken_ = 0;
}

// A file system frees a file when it has neither a name nor a reader, which takes seconds for gigabytes. So the file that loses
// its name is kept open until the lock is free again: the disk thread may be waiting for that in hold().
Result<void> CheckpointKeeper::name(StagedFile& file, Index index) {
  const auto replaced = folder_.open(checkpoint_name(index));
  const std::scoped_lock files(files_);
  if (auto named = file.commit(); !named) return named;
  add(index, file.size());
  return {};
}

bool CheckpointKeeper::hold(Index index) {
  const std::scoped_lock files(files_);
  const std::scoped_lock lock(mutex_);
  held_.insert(index);
  return std::ranges::binary_search(all_, index);
}

Result<void> CheckpointKeeper::make_base(const replication::SnapshotPtr& base) {
  hold(base->index);
  return base->has_state() ? write_base(base) : Result<void>();
}

Result<void> CheckpointKeeper::write_base(const replication::SnapshotPtr& base) {
  bool is_there = false;
  {
    const std::scoped_lock lock(mutex_);
    is_there = std::ranges::binary_search(all_, base->index);
    if (is_there && made_base_ == base->index) return {};
  }
  if (is_there && open_checked(folder_, log_, base->index)) return {};
  auto file = stage_checkpoint(folder_, log_, BaseCheckpoint{base});
  if (!file) return std::unexpected(std::move(file.error()));
  if (auto named = name(*file, base->index); !named) return named;
  const std::scoped_lock lock(mutex_);
  made_base_ = base->index;
  return {};
}

std::uint64_t CheckpointKeeper::newest_bytes() const {
  const std::scoped_lock lock(mutex_);
  return newest_bytes_;
}

void CheckpointKeeper::on_base_durable(Index base) {
  {
    const std::scoped_lock lock(mutex_);
    latest_base_ = base;
  }
  background_.add([this, base] {
    if (const auto settled = settle(base)) {
      {
        const std::scoped_lock lock(mutex_);
        base_ = base;
        held_.erase(held_.begin(), held_.upper_bound(base));
      }
      remove_surplus();
    } else if (on_failure_) {
      on_failure_(settled.error());
    }
  });
}

// One that was written for a base stands for itself once the log has got there. Until the next segment begins nothing else
// tells a start so, and the checkpoints that records before this one name are about to go.
Result<void> CheckpointKeeper::settle(Index base) {
  auto file = stage_settled(folder_, log_, base);
  if (!file) return std::unexpected(std::move(file.error()));
  return *file ? name(**file, base) : Result<void>();
}

void CheckpointKeeper::remove_surplus() {
  CheckpointNeeds needs;
  std::vector<Index> newest_first;
  {
    const std::scoped_lock lock(mutex_);
    needs.base = base_;
    needs.latest_base = latest_base_;
    needs.next_base = held_.empty() ? 0 : *held_.rbegin();
    newest_first.assign(all_.rbegin(), all_.rend());
  }
  if (follows_segments_ || keeps_some_) {
    const std::uint64_t spacing_bytes = follows_segments_ ? 0 : spacing_ratio * newest_bytes();
    // With powers of two, a state that grows keeps some of the checkpoints that it had.
    for (const SegmentPlace& place : map_.segments()) {
      if (place.header.number % std::bit_ceil(spacing_bytes / place.header.bytes + 1) == 0)
        needs.borders.push_back(place.before);
    }
    std::ranges::sort(needs.borders);
  }
  const auto is_good = [&](Index index) {
    const auto stored = open_checked(folder_, log_, index);
    return stored && (!stored->is_for_base() || index <= needs.base);
  };
  for (const Index index : surplus_checkpoints(newest_first, needs, is_good)) {
    if (const auto removed = remove(index); !removed) {
      if (on_failure_) on_failure_(removed.error());
      return;
    }
  }
}

// The file is kept open for the same reason as in name().
Result<void> CheckpointKeeper::remove(Index index) {
  const auto kept_open = folder_.open(checkpoint_name(index));
  const std::scoped_lock files(files_);
  {
    const std::scoped_lock lock(mutex_);
    if (held_.contains(index)) return {};
  }
  auto removed = folder_.remove(checkpoint_name(index));
  if (!removed && removed.error().code != std::errc::no_such_file_or_directory) return removed;
  forget(index);
  return {};
}

void CheckpointKeeper::add(Index index, std::uint64_t bytes) {
  const std::scoped_lock lock(mutex_);
  const auto at = std::ranges::lower_bound(all_, index);
  if (at == all_.end() || *at != index) all_.insert(at, index);
  if (index < newest_) return;
  newest_ = index;
  newest_bytes_ = bytes;
}

void CheckpointKeeper::forget(Index index) {
  const std::scoped_lock lock(mutex_);
  std::erase(all_, index);
}

void CheckpointKeeper::on_broken(Index index) {
  const std::scoped_lock lock(mutex_);
  if (index != latest_base_) return;
  broken_ = index;
  const bool has_later_one = !all_.empty() && all_.back() > index;
  if (!has_later_one && !waiting_ && being_written_ == 0) due_ = index;
}

std::vector<Index> CheckpointKeeper::find_lost() {
  auto names = folder_.list();
  if (!names) return {};
  std::ranges::sort(*names);
  std::vector<Index> lost;
  for (const Index index : all()) {
    if (std::ranges::binary_search(*names, checkpoint_name(index))) continue;
    // The background may have written or removed the checkpoint since the listing.
    const std::scoped_lock files(files_);
    const auto disk = folder_.open(checkpoint_name(index));
    if (disk || disk.error().code != std::errc::no_such_file_or_directory) continue;
    const std::scoped_lock lock(mutex_);
    if (std::erase(all_, index) > 0) lost.push_back(index);
  }
  const std::scoped_lock lock(mutex_);
  if (!lost.empty()) newest_lost_ = std::max(newest_lost_, lost.back());
  if (newest_lost_ > (all_.empty() ? 0 : all_.back()) && !waiting_ && being_written_ == 0)
    due_ = std::min(due_.load(), newest_lost_);
  return lost;
}

bool CheckpointKeeper::is_base_broken() const {
  const std::scoped_lock lock(mutex_);
  return broken_ > 0 && broken_ == latest_base_;
}

std::vector<Index> CheckpointKeeper::all() const {
  const std::scoped_lock lock(mutex_);
  return all_;
}

}  // namespace bellwether::storage
