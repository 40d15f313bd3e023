#include "storage/reading/read_plan.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::storage {
namespace {

// The system reads ahead by the size of a call at most, so with smaller calls the disk and the client take turns.
constexpr std::size_t joined_bytes_max = 4 * limits::mib;
constexpr std::size_t planned_bytes_max = 16 * limits::mib;
constexpr std::size_t little_waste_bytes = 128 * limits::kib;
constexpr std::size_t header_gap_bytes = 128;

// Unlike functions, lambdas are inlined into the sort.
constexpr auto first_place = [](const ReadPlan::Extent& extent) {
  return std::pair(extent.file, extent.begin);
};
constexpr auto end_place = [](const ReadPlan::Extent& extent) { return std::pair(extent.file, extent.end); };

// A buffer may hold little but batches, or they would have to be copied (LG14).
bool join(ReadPlan::Extent& extent, const ReadPlan::Extent& next) {
  if (next.file != extent.file || next.begin > extent.end + std::max(next.bytes() / 4, header_gap_bytes) ||
      next.end - extent.begin > joined_bytes_max)
    return false;
  extent.end = next.end;
  return true;
}

bool is_dense(std::span<const ReadPlan::Extent> extents) {
  std::uint64_t bytes = 0;
  std::uint64_t gap_bytes = 0;
  const ReadPlan::Extent* last = nullptr;
  for (const ReadPlan::Extent& extent : extents) {
    bytes += extent.bytes();
    if (last != nullptr && last->file == extent.file)
      gap_bytes += extent.begin - std::min(last->end, extent.begin);
    last = &extent;
  }
  return gap_bytes <= bytes;
}

}  // namespace

ReadPlan::Needs::Needs(const BatchPicker& picker, std::size_t reads)
    : picker_(picker),
      reads_(reads),
      read_bytes_max_(std::min(picker.limits().bytes_max, planned_bytes_max)) {}

void ReadPlan::Needs::begin_partition(const WantedPartition& want) {
  want_ = &want;
  wanted_pieces_ = 0;
  wanted_bytes_ = 0;
}

bool ReadPlan::Needs::add(const Extent& piece, Offset offset, std::size_t wanted_bytes) {
  wanted_bytes_ += wanted_bytes;
  const bool fits =
      ++wanted_pieces_ <= reads_ || wanted_bytes_ <= reads_ * std::min(want_->bytes_left, read_bytes_max_);
  if (!fits || !want_->wants_more() || offset >= want_->until) return false;
  pieces_.push_back(piece);
  return true;
}

std::vector<ReadPlan::Extent> ReadPlan::Needs::joined() {
  const std::size_t bytes_max =
      (reads_ - 1) * read_bytes_max_ +
      std::min(picker_.limits().bytes_max - std::min(picker_.bytes(), picker_.limits().bytes_max),
               read_bytes_max_);
  std::ranges::sort(pieces_, {}, first_place);
  std::vector<Extent> extents;
  std::size_t bytes = 0;
  std::size_t batches = picker_.batch_count();
  for (const Extent& next : pieces_) {
    // Several partitions may want the same piece.
    if (!extents.empty() && extents.back().contains(next)) continue;
    bytes += next.bytes();
    const bool is_beyond_limit = bytes > bytes_max || batches++ / reads_ >= picker_.limits().batches_max;
    if (!extents.empty() && is_beyond_limit) break;
    if (extents.empty() || !join(extents.back(), next)) extents.push_back(next);
  }
  return extents;
}

// The system's own readahead serves a reader of most of a file best, but it cannot guess where the batches of a few
// partitions lie. So it is told what this read and the consumer's next one will need.
void ReadPlan::plan() {
  Needs own(picker_, 1);
  files_.list(own);
  planned_ = own.joined();
  Needs with_next(picker_, 2);
  files_.list(with_next);
  const std::vector<Extent> extents = with_next.joined();
  if (is_dense(extents)) return;
  for (const Extent& extent : extents) files_.prefetch(extent);
}

Bytes ReadPlan::load(const Extent& piece, std::size_t bytes_min) {
  if (!buffered_.contains(piece)) fill(piece, bytes_min);
  last_end_ = piece.end;
  return buffered_.contains(piece) ? buffer_.slice(piece.begin - buffered_.begin, piece.bytes()) : Bytes();
}

void ReadPlan::fill(const Extent& piece, std::size_t bytes_min) {
  release_buffer();
  // A search by time needs only one piece of each partition.
  if (picker_.limits().wants_bytes && (planned_.empty() || end_place(planned_.back()) < end_place(piece)))
    plan();
  Extent extent = piece;
  if (!unreadable_.contains(piece)) {
    const auto planned = std::ranges::lower_bound(planned_, end_place(piece), {}, end_place);
    if (planned != planned_.end() && planned->contains(piece)) extent.end = planned->end;
    extent.end = std::max(extent.end, piece.begin + bytes_min);
  }
  buffer_ = files_.read(extent);
  read_bytes_ += extent.bytes();
  // A bad sector further on must not cost the pieces before it.
  if (buffer_.empty() && extent.end > piece.end) {
    unreadable_ = extent;
    buffer_ = files_.read(piece);
  }
  buffered_ = {piece.file, piece.begin, piece.begin + buffer_.size()};
  batches_before_ = picker_.batch_count();
}

void ReadPlan::release_buffer() {
  picker_.copy_unless_filling(buffer_, batches_before_);
  buffer_ = {};
  buffered_ = {};
}

void ReadPlan::finish() {
  release_buffer();
  planned_.clear();
  unreadable_ = {};
}

bool ReadPlan::is_used_up() const { return buffered_.end <= last_end_ + little_waste_bytes; }

}  // namespace bellwether::storage
