#include "storage/segment_supply.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "storage/checkpoint/checkpoint_file.hpp"

namespace bellwether::storage {

SegmentHeader header_after(const SegmentHeader& last, std::uint64_t bytes, FileId file) {
  return {.log = last.log, .number = last.number + 1, .file = file, .start = last.limit(), .bytes = bytes};
}

namespace {

// The header gets the file's birth, which a rename keeps.
Result<void> write_staging(Folder& folder, const std::string& staging, SegmentHeader& header,
                           std::span<const Piece> records) {
  auto disk = header.is_reused ? folder.open(staging) : folder.create(staging);
  if (!disk) return std::unexpected(std::move(disk.error()));
  header.birth_s = (*disk)->birth_s();
  const auto encoded = encode_segment_header(header);
  const Piece piece(encoded);
  if (auto reserved = (*disk)->reserve(header.bytes); !reserved) return reserved;
  if (auto written = (*disk)->write(0, {&piece, 1}); !written) return written;
  if (!records.empty()) {
    if (auto written = (*disk)->write(segment_header_bytes, records); !written) return written;
  }
  return (*disk)->sync();
}

Error not_made(const Error& error) {
  const bool is_full = is_no_room(error.code);
  const std::string what =
      is_full ? "no disk space for the next segment" : "the next segment could not be made";
  return {error.code, what + ": " + error.what};
}

Result<OpenSegment> make_segment_in(Folder& folder, const std::string& staging, SegmentHeader header,
                                    std::span<const Piece> records) {
  const std::string name = segment_name(header.number);
  auto written = write_staging(folder, staging, header, records);
  if (written) written = folder.rename(staging, name);
  if (!written) {
    (void)folder.remove(staging);  // it may have taken the last room, which others need
    return std::unexpected(std::move(written.error()));
  }
  if (auto synced = folder.sync(); !synced) return std::unexpected(std::move(synced.error()));
  auto named = folder.open(name);  // so that messages name it as it is called now
  if (!named) return std::unexpected(std::move(named.error()));
  return OpenSegment{header, *std::move(named)};
}

// The zeros let recovery see that no record has been written yet.
Result<OpenSegment> reuse_as_segment(Folder& folder, const SegmentPool::File& file, SegmentHeader header) {
  static constexpr std::array<std::byte, reused_cleared_bytes - segment_header_bytes> zeros{};
  const Piece piece(zeros);
  header.is_reused = true;
  auto segment = make_segment_in(folder, file.name, header, {&piece, 1});
  if (segment) segment->stale = file.stale;
  return segment;
}

}  // namespace

Result<OpenSegment> make_segment(Folder& folder, SegmentHeader header, std::span<const Piece> records) {
  header.is_reused = false;
  return make_segment_in(folder, segment_name(header.number) + std::string(staging_suffix), header, records);
}

SegmentSupply::SegmentSupply(Folder& folder, Background& background, RoomGauge& gauge,
                             const LogOptions& options, std::optional<OpenSegment> spare,
                             const LogStore::Events& events)
    : folder_(folder),
      background_(background),
      gauge_(gauge),
      segment_bytes_(options.segment_bytes),
      draw_id_(options.draw_id),
      tries_again_after_(options.tries_again_after),
      events_(events),
      pool_(folder, background, options, {[this] { clear_spare(); }, events.on_side_failure}) {
  if (!spare) return;
  asked_for_ = spare->header.number;
  ready_ = *std::move(spare);
  gauge_.on_spare();
}

void SegmentSupply::prepare_after(const SegmentHeader& last) {
  if (std::exchange(asked_for_, last.number + 1) == last.number + 1) return;
  background_.add([this, last] {
    pool_.on_segment_begun();
    prepare(last);
  });
}

void SegmentSupply::prepare(const SegmentHeader& last) {
  auto made = make_after(last);
  std::optional<Error> error;
  if (!made) error = not_made(made.error());
  {
    const std::scoped_lock lock(mutex_);
    // After an input or output error nothing in this directory is certain (S5), and a second success proves
    // nothing. Anything else may pass.
    if (error && error->code != std::errc::io_error) missing_after_ = last;
    if (!error) gauge_.on_spare();
    ready_ = std::move(made);
    changed_.notify_all();
  }
  if (error) return tell_missing(*error);
  tell_made();
  // A node that has just started is not busy yet.
  if (!std::exchange(has_made_one_, true)) return write_zeros_until_taken(last.number + 1);
  background_.add_after(zeros_after, [this, number = last.number + 1] { write_zeros_until_taken(number); });
}

void SegmentSupply::try_again() {
  std::optional<SegmentHeader> last;
  {
    const std::scoped_lock lock(mutex_);
    last = std::exchange(missing_after_, std::nullopt);
    if (!last) return;  // taken meanwhile
    ready_.reset();
  }
  prepare(*last);
}

Result<OpenSegment> SegmentSupply::make_after(const SegmentHeader& last) {
  if (auto room = check_room(); !room) return std::unexpected(std::move(room.error()));
  const SegmentHeader header = header_after(last, segment_bytes_, FileId{draw_id_()});
  const auto file = pool_.take();
  if (!file) return make_segment(folder_, header);
  reused_ = header.number;
  return reuse_as_segment(folder_, *file, header);
}

// Asked first: to try would take the last room of the disk each time, if only for a moment.
Result<void> SegmentSupply::check_room() const {
  const auto free = folder_.free_bytes();
  const std::uint64_t at_least = std::min(LogStore::left_for_side_files, segment_bytes_);
  const std::uint64_t for_checkpoint = checkpoint_bytes_ + checkpoint_bytes_ / 4;
  std::uint64_t needed = segment_bytes_ + cleaner_bytes_ + std::max(at_least, for_checkpoint);
  if (!free || *free >= needed) return {};
  // A checkpoint that is being written has a part of its room already.
  const std::uint64_t staged = std::min(staged_checkpoint_bytes(folder_), for_checkpoint);
  needed = segment_bytes_ + cleaner_bytes_ + std::max(at_least, for_checkpoint - staged);
  if (*free >= needed) return {};
  return failure(std::errc::no_space_on_device, "the disk of " + folder_.name() + " has " +
                                                    std::to_string(*free) + " bytes left, " +
                                                    std::to_string(needed) + " are needed");
}

void SegmentSupply::tell_missing(const Error& error) {
  if (error.code == std::errc::io_error) {
    gauge_.on_spare();  // nothing is kept for later: this node stops when the segment is needed (S5)
    if (events_.on_side_failure)
      events_.on_side_failure(
          {error.code, error.what + "; without it this node stops when the newest segment is full"});
    return;
  }
  gauge_.on_spare_missing();
  background_.add_after(tries_again_after_, [this] { try_again(); });
  if (!std::exchange(told_missing_, true) && events_.on_room_missing)
    events_.on_room_missing(error, gauge_.for_messages());
}

void SegmentSupply::tell_made() {
  if (std::exchange(told_missing_, false) && events_.on_room) events_.on_room();
}

// The segment stays here during a step, because take() waits for that.
void SegmentSupply::write_zeros_until_taken(std::uint64_t number, std::uint64_t from) {
  OpenSegment* const segment = begin_zeros(number);
  if (segment == nullptr) return;
  const std::uint64_t end = std::min(from + zeros_step_bytes, segment_bytes_);
  segment->zeroed_to = end;
  end_zeros(segment->disk->write_zeros(from, end - from));
  if (end < segment_bytes_)
    background_.add_after(zeros_pause, [this, number, end] { write_zeros_until_taken(number, end); });
}

// If the writer has taken the segment meanwhile, the writer clears it.
void SegmentSupply::clear_spare() {
  OpenSegment* const segment = begin_zeros(std::exchange(reused_, 0));
  if (segment == nullptr) return;
  Disk& disk = *segment->disk;
  auto cleared = disk.clear_from(segment_header_bytes).and_then([&disk] { return disk.sync(); });
  if (cleared) segment->stale.reset();
  end_zeros(std::move(cleared));
}

OpenSegment* SegmentSupply::begin_zeros(std::uint64_t number) {
  const std::scoped_lock lock(mutex_);
  writing_zeros_ = !is_wanted_ && ready_ && *ready_ && (*ready_)->header.number == number;
  return writing_zeros_ ? &**ready_ : nullptr;
}

void SegmentSupply::end_zeros(Result<void> result) {
  const std::scoped_lock lock(mutex_);
  writing_zeros_ = false;
  const bool is_harmless = result || is_no_room(result.error().code);  // without zeros it does as well
  if (!is_harmless)
    ready_ = std::unexpected(std::move(result.error()));  // a file that failed once is not used
  changed_.notify_all();
}

Result<OpenSegment> SegmentSupply::take() {
  background_.hurry();
  std::unique_lock lock(mutex_);
  is_wanted_ = true;
  changed_.wait(lock, [this] { return ready_.has_value() && !writing_zeros_; });
  is_wanted_ = false;
  Result<OpenSegment> taken = *std::move(ready_);
  ready_.reset();
  const auto last = std::exchange(missing_after_, std::nullopt);
  lock.unlock();
  if (last) taken = make_segment(folder_, header_after(*last, segment_bytes_, FileId{draw_id_()}));
  if (!taken) return std::unexpected(not_made(taken.error()));
  return taken;
}

}  // namespace bellwether::storage
