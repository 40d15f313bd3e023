// storage/archive/cleaner_thread.hpp: runs the cleaner on a thread of its own, and limits its rate so that appends
// keep the disk (docs/internals/retention.md, RT21).
// Threads: any; callbacks run on the cleaner's thread.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>

#include "storage/archive/cleaner.hpp"
#include "storage/job_thread.hpp"

namespace bellwether::storage {

class CleanerThread {
 public:
  // The cleaner reads this much, plus what the log writes.
  static constexpr std::uint64_t bytes_per_second = 32 * limits::mib;
  // After so long without a rest, the log's bytes count four times, because a byte may be copied several times.
  static constexpr std::chrono::seconds behind_after{5};

  CleanerThread(LogFiles& files, const LogOptions& options, CleanerEvents events,
                std::function<void(Index)> make_checkpoint)
      : map_(files.map()), cleaner_(files, options, std::move(events), std::move(make_checkpoint)) {}
  ~CleanerThread() { stop(); }

  void on_view(CleanerView view);
  void on_message(NodeId from, Message message);
  void read(Index from, Index to, LogStore::ChunkDone done);
  void stop() { thread_.stop_now(); }

 private:
  using Clock = std::chrono::steady_clock;

  void take_view();
  void work();
  bool has_credit();

  const LogMap& map_;
  Cleaner cleaner_;
  bool is_working_ = false;
  Clock::time_point working_since_;
  double credit_bytes_ = 0;
  Clock::time_point credited_at_ = Clock::now();
  std::uint64_t credited_position_ = map_.durable_position();

  // Only the newest view waits, so a disk that hangs costs no memory.
  std::mutex mutex_;
  std::optional<CleanerView> view_;

  JobThread thread_;  // last, since it uses everything else
};

}  // namespace bellwether::storage
