// replication/archive_wait.hpp: holds a decoded snapshot back until the runtime has fetched the archive up to it,
// because to confirm an entry is to hold all live messages up to it (docs/internals/retention.md, RT8).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "replication/core.hpp"

namespace bellwether::replication {

class ArchiveWait {
 public:
  // Another member may be able to send what the snapshot's sender cannot.
  static constexpr std::uint64_t idle_rounds_max = 100;
  static constexpr std::uint64_t silent_rounds_max = 2;
  // A candidate waits less long, because the cluster has no leader meanwhile.
  static constexpr std::uint64_t candidate_idle_rounds_max = 10;

  explicit ArchiveWait(Core& core) : core_(core) {}

  bool has_to_wait(const SnapshotName& snapshot) const {
    const Log& log = core_.log;
    const bool replaces_log =
        snapshot.index > log.decided() && !log.has(snapshot.index, snapshot.last_ballot);
    return replaces_log && core_.keeps_archive() && archived_ < snapshot.index;
  }

  bool is_waiting() const { return held_.has_value(); }
  bool stalls_candidate() const { return held_ && idle_rounds_ > candidate_idle_rounds_max; }

  void hold(SnapshotAssembly::Whole snapshot) {
    held_ = std::move(snapshot);
    idle_rounds_ = silent_rounds_ = 0;
  }

  void on_progress(Index archived) {
    archived_ = archived;
    idle_rounds_ = 0;
  }

  // Returns the snapshot once its wait is over.
  std::optional<SnapshotAssembly::Whole> release() {
    if (!held_ || has_to_wait(core_.decoding->of)) return std::nullopt;
    return std::exchange(held_, std::nullopt);
  }

  // A snapshot that is given up is sent again, by whoever leads then. The fetched part of the archive stays.
  void end_round() {
    if (!held_) return;
    const NodeId sender = core_.decoding->from;
    if (core_.peer(sender).is_sending) return;
    const bool is_gone = sender != core_.promised.id && !core_.bully.round().shows_life(sender);
    silent_rounds_ = is_gone ? silent_rounds_ + 1 : 0;
    if (++idle_rounds_ <= idle_rounds_max && silent_rounds_ <= silent_rounds_max) return;
    held_.reset();
    core_.decoding.reset();
  }

 private:
  Core& core_;
  std::optional<SnapshotAssembly::Whole> held_;
  Index archived_ = 0;
  std::uint64_t idle_rounds_ = 0;
  std::uint64_t silent_rounds_ = 0;
};

}  // namespace bellwether::replication
