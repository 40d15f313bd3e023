#include "storage/checkpoint/checkpoint_backfill.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "protocol/limits.hpp"
#include "state/state_encoding.hpp"
#include "state/store_encoding.hpp"

namespace bellwether::storage {

CheckpointBackfill::CheckpointBackfill(LogFiles& files, EntryReader& reader, Background& background,
                                       const Retention& retention, Index covered,
                                       std::function<void(Error)> on_failure)
    : files_(files),
      reader_(reader),
      background_(background),
      retention_(retention),
      covered_(covered),
      on_failure_(std::move(on_failure)) {}

void CheckpointBackfill::look(std::uint64_t now_ms) {
  if (retention_.keeps_all() || files_.map().base().index >= covered_ || is_busy_.exchange(true)) return;
  background_.add([this, now_ms] {
    base_ = files_.map().base();
    wanted_ = missing(now_ms);
    wanted_ == 0 ? end() : go_on();
  });
}

// Returns the entries behind which a segment began that may be the first one and has no checkpoint, in their order.
std::vector<Index> CheckpointBackfill::borders_without_checkpoint(std::uint64_t now_ms) const {
  const std::vector<Index> checkpoints = files_.checkpoints().all();
  const std::vector<SegmentPlace> segments = files_.map().segments();
  const std::uint64_t log_end = files_.map().position_behind(files_.map().last());
  std::vector<Index> borders;
  for (std::size_t at = 1; at + 1 < segments.size(); ++at) {
    const Index border = segments[at].before;
    if (border <= base_.index || border >= covered_) continue;
    const LogPlace place{segments[at].header.start, segments[at].first.time_ms};
    if (!retention_.may_drop_before(place, log_end, now_ms)) continue;
    const auto next = std::ranges::lower_bound(checkpoints, border);
    if (next == checkpoints.end() || (*next > border && *next >= segments[at + 1].before))
      borders.push_back(border);
  }
  std::ranges::sort(borders);
  return borders;
}

// Returns the entry whose checkpoint is worth making, or 0.
Index CheckpointBackfill::missing(std::uint64_t now_ms) const {
  if (files_.base_due(now_ms) > 0) return 0;
  const LogMap& map = files_.map();
  const std::vector<Index> borders = borders_without_checkpoint(now_ms);
  // A truncation may have moved the entry to a later segment, which the map knows.
  const auto newest = std::find_if(borders.rbegin(), borders.rend(), [&](Index border) {
    return map.base_to_choose({border}, retention_, now_ms) == border;
  });
  if (newest == borders.rend()) return 0;
  // As at the end of the log, a checkpoint has to stand for twice its size.
  const std::uint64_t least = map.position_behind(base_.index) + 2 * files_.checkpoints().newest_bytes();
  return map.position_behind(*newest) >= least ? *newest : 0;
}

void CheckpointBackfill::make(Index index) {
  if (is_busy_.exchange(true)) return;
  background_.add([this, index] {
    base_ = files_.map().base();
    wanted_ = index;
    index > base_.index ? go_on() : end();
  });
}

void CheckpointBackfill::go_on() {
  if (files_.map().base().index != base_.index) return end();
  if (!replayed_) {
    if (const auto begun = begin_at_base(); !begun) return rest(begun.error());
  }
  if (replayed_->index() == wanted_) {
    const auto written = write();
    return written ? end() : rest(written.error());
  }
  reader_.read(replayed_->index() + 1, wanted_ + 1, limits::chunk_bytes,
               [this](Result<std::vector<EntryPtr>> read) {
                 background_.add([this, entries = std::move(read)] {
                   const Result<void> done = entries ? replay(*entries) : std::unexpected(entries.error());
                   done ? go_on() : rest(done.error());
                 });
               });
}

Result<void> CheckpointBackfill::begin_at_base() {
  replication::Checkpoint start;
  if (base_.index > 0) {
    auto stored = files_.checkpoints().read(base_.index);
    if (!stored) return std::unexpected(std::move(stored.error()));
    start.state = std::move(stored->checkpoint.state);
    start.ballots = replication::BallotRuns({.index = base_.index, .ballot = base_.ballot});
  }
  replayed_ = std::move(start);
  return {};
}

Result<void> CheckpointBackfill::replay(const std::vector<EntryPtr>& entries) {
  for (const EntryPtr& entry : entries) {
    const Index index = replayed_->index() + 1;
    if (!replayed_->state.follow(index, *entry)) {
      // The state may have taken a part of the entry.
      replayed_.reset();
      return failure(std::errc::bad_message,
                     "entry " + std::to_string(index) + " does not fit those before it");
    }
    replayed_->ballots.append(entry->ballot);
  }
  return {};
}

Result<void> CheckpointBackfill::write() {
  const state::State& reached = replayed_->state;
  state::StoreEncoder store(reached.store());
  EncodedCheckpoint checkpoint{wanted_, replayed_->ballots, state::encode_tables(reached)};
  if (reached.has_store()) checkpoint.more = [&store] { return store.next(); };
  files_.checkpoints().hold(wanted_);
  return files_.checkpoints().write_earlier(checkpoint);
}

// Meanwhile other members may repair a damaged entry, or somebody may make room.
void CheckpointBackfill::rest(const Error& error) {
  constexpr std::chrono::seconds again_after{30};
  // A new base takes the entries away that were being read, which is no failure.
  if (files_.map().base().index != base_.index) return end();
  if (on_failure_)
    on_failure_({error.code, "the oldest part of the log cannot be dropped yet: " + error.what});
  // The cleaner asks again, maybe for an earlier and smaller checkpoint.
  if (is_no_room(error.code) && files_.archive().manifest())
    return background_.add_after(again_after / 6, [this] { end(); });
  background_.add_after(again_after, [this] { go_on(); });
}

void CheckpointBackfill::end() {
  replayed_.reset();
  is_busy_ = false;
}

}  // namespace bellwether::storage
