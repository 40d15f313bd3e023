// storage/segment_supply.hpp: the next segment, made ahead in the background: a file with its room, its header
// and its name, so that going on to it costs no more than a sync. If the log does not take it soon, zeros are written
// into it, so that its own syncs will be cheap, too.
// Errors:  a file that could not be made (no room) is told at once and tried again from time to time, and once more by
//          who takes it. If that fails, too, it is told to who takes it. After an input or output error it is not
//          tried again.
// Threads: prepare_after() and take() from one thread; the events in the background.
#pragma once

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>

#include "storage/files/background.hpp"
#include "storage/files/disk.hpp"
#include "storage/files/folder.hpp"
#include "storage/format/segment_format.hpp"
#include "storage/log_store.hpp"
#include "storage/room_gauge.hpp"
#include "storage/segment_pool.hpp"

namespace bellwether::storage {

struct OpenSegment {
  SegmentHeader header;
  std::unique_ptr<Disk> disk;
  // The file is known to be written up to here, with records or zeros. The rest may be only reserved.
  std::uint64_t zeroed_to = 0;
  // A reused file has this token until the space after its records has been cleared.
  StaleData stale = {};
};

// Durable under its name when it returns; an interrupted one leaves at most a file of another name, one that
// fails no file that takes room.
// `records`: its first ones. The header's birth is that of the new file, whatever `header` says.
Result<OpenSegment> make_segment(Folder& folder, SegmentHeader header, std::span<const Piece> records = {});

SegmentHeader header_after(const SegmentHeader& last, std::uint64_t bytes, FileId file);

class SegmentSupply {
 public:
  // `spare`: what an earlier run has made ready.
  SegmentSupply(Folder& folder, Background& background, RoomGauge& gauge, const LogOptions& options,
                std::optional<OpenSegment> spare, const LogStore::Events& events);

  void prepare_after(const SegmentHeader& last);  // in the background; nothing if that was asked before
  Result<OpenSegment> take();                     // waits until it is there; prepare_after() came before
  SegmentPool& pool() { return pool_; }

  // The next checkpoint will have about so many bytes. Segments leave it that room on the disk: without a checkpoint nothing of
  // the log can be dropped. From any thread.
  void leave_room_for(std::uint64_t checkpoint_bytes) { checkpoint_bytes_ = checkpoint_bytes; }
  // The cleaner has to write before it can delete (RT12). It gets space for one file, or less if the
  // node's files and the free space together are small.
  void leave_room_for_cleaner(std::uint64_t capacity_bytes, std::uint64_t bytes_max) {
    const std::uint64_t bytes = std::min(segment_bytes_, capacity_bytes / 8);
    cleaner_bytes_ = std::min(bytes, bytes_max);
    gauge_.reserve_last_segment(bytes >= segment_bytes_);
  }

 private:
  // Small enough that neither the log's syncs nor take() wait for much of it.
  static constexpr std::uint64_t zeros_step_bytes = 1024 * 1024;
  // Without a pause between the steps, every sync of the log waits for one, and a producer's requests pile up.
  static constexpr std::chrono::milliseconds zeros_pause{20};
  // A log that fills a segment within this time needs the disk's bandwidth more than cheap syncs.
  static constexpr std::chrono::milliseconds zeros_after = SegmentPool::busy_interval;

  void prepare(const SegmentHeader& last);
  void try_again();
  Result<OpenSegment> make_after(const SegmentHeader& last);
  Result<void> check_room() const;
  void tell_missing(const Error& error);
  void tell_made();
  void write_zeros_until_taken(std::uint64_t number, std::uint64_t from = segment_header_bytes);
  void clear_spare();
  // Returns null if the segment of that number is taken.
  OpenSegment* begin_zeros(std::uint64_t number);
  void end_zeros(Result<void> result);

  Folder& folder_;
  Background& background_;
  RoomGauge& gauge_;
  const std::uint64_t segment_bytes_;
  const std::function<std::uint64_t()> draw_id_;
  const std::chrono::milliseconds tries_again_after_;
  const LogStore::Events events_;
  std::atomic<std::uint64_t> checkpoint_bytes_ = 0;
  std::atomic<std::uint64_t> cleaner_bytes_ = 0;
  std::uint64_t asked_for_ = 0;  // number of the newest one that is ready or being made
  bool has_made_one_ = false;    // in the background
  std::uint64_t reused_ = 0;     // the newest reused segment

  std::mutex mutex_;  // guards the following
  std::condition_variable changed_;
  std::optional<Result<OpenSegment>> ready_;
  std::optional<SegmentHeader> missing_after_;  // ready_ is an error that may have passed
  bool told_missing_ = false;
  bool is_wanted_ = false;      // take() waits
  bool writing_zeros_ = false;  // into the one that is ready

  SegmentPool pool_;
};

}  // namespace bellwether::storage
