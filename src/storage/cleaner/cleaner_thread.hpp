// storage/cleaner/cleaner_thread.hpp: runs the cleaner on a thread of its own, as fast as its throttle allows.
// Threads: any; callbacks run on the cleaner's thread.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>

#include "storage/cleaner/cleaner.hpp"
#include "storage/cleaner/cleaner_throttle.hpp"
#include "storage/files/job_thread.hpp"

namespace bellwether::storage {

class CleanerThread {
 public:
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

  const LogMap& map_;
  Cleaner cleaner_;
  CleanerThrottle throttle_{Clock::now(), map_.durable_position()};

  // Only the newest view waits, so a disk that hangs costs no memory.
  std::mutex mutex_;
  std::optional<CleanerView> view_;

  JobThread thread_;  // last, since it uses everything else
};

}  // namespace bellwether::storage
