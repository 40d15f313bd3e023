// storage/segment_pool.hpp: keeps the files of dropped segments while the log grows fast, so that they become its next
// segments. Overwriting a file spares the disk the allocation and the discarding of its blocks
// (docs/internals/storage.md, "Reused files").
// Errors:  a file that cannot be removed is reported, and removed at the next start or purge.
// Threads: the background's, unless a function says otherwise.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/files/background.hpp"
#include "storage/files/folder.hpp"
#include "storage/log_store.hpp"

namespace bellwether::storage {

inline constexpr std::string_view retired_suffix = ".retired";

// The owner of a file holds this token for as long as the file has bytes of a dropped segment. A purge waits for that.
using StaleData = std::shared_ptr<const void>;

class SegmentPool {
 public:
  // The log is busy while it needs a new segment at least this often.
  static constexpr std::chrono::milliseconds busy_interval{5'000};
  // The pool keeps as many files as the log has needed in this time, since retention may trim only once a minute.
  static constexpr std::chrono::milliseconds demand_interval{70'000};
  static constexpr std::uint64_t free_bytes_per_pooled_byte = 16;

  struct File {
    std::string name;
    StaleData stale;
  };
  struct Events {
    // The files that were handed out should now be cleared.
    std::function<void()> on_inactive;
    std::function<void(Error)> on_failure;
  };

  SegmentPool(Folder& folder, Background& background, const LogOptions& options, Events events);

  void on_segment_begun();
  // Renames the file of a dropped segment durably. Returns false, and does nothing, if the file is not needed.
  Result<bool> retire(std::uint64_t number);
  // Returns the oldest file if it can be overwritten. The caller renames or removes it.
  std::optional<File> take();

  // Any thread may call the following functions.
  bool is_active() const { return is_busy_ && !is_suspended_; }
  void suspend();
  void resume() { is_suspended_ = false; }
  // Appending to a bad block would stop the node, so a disk that has shown damage gets new files until a restart.
  void on_damage() { has_seen_damage_ = true; }
  bool has_stale_data() const { return stale_.use_count() > 1; }

 private:
  std::uint64_t capacity() const;
  void list_files();
  void deactivate();
  void shrink();
  void remove_oldest();

  Folder& folder_;
  Background& background_;
  const std::uint64_t segment_bytes_;
  const bool is_enabled_;
  const Events events_;
  const StaleData stale_ = std::make_shared<char>();
  std::deque<File> files_;
  // So many segments have begun within each of the two intervals.
  std::uint64_t begun_just_now_ = 0;
  std::uint64_t demand_ = 0;
  bool is_shrinking_ = false;
  std::atomic<bool> is_busy_ = false;
  std::atomic<bool> is_suspended_ = false;
  std::atomic<bool> has_seen_damage_ = false;
};

}  // namespace bellwether::storage
