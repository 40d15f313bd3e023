#include "storage/checkpoint/state_file.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "base/assert.hpp"
#include "base/checksum.hpp"
#include "protocol/limits.hpp"
#include "state/state_encoding.hpp"

namespace bellwether::storage {
namespace {

constexpr std::uint64_t state_block_bytes = 256 * limits::kib;
constexpr std::uint64_t blocks_at_once = 16;

std::unexpected<Error> not_as_written(Index index) {
  return failure(std::errc::bad_message, checkpoint_name(index) + " cannot be used: it fails its checksum");
}

Result<std::vector<std::byte>> read_front(Disk& disk, Index index) {
  std::vector<std::byte> bytes(side_header_bytes);
  if (const auto read = disk.read(0, bytes); !read) return std::unexpected(read.error());
  const auto all = checkpoint_front_bytes(index, bytes, disk.size());
  if (!all) return std::unexpected(all.error());
  bytes.resize(*all);
  if (const auto read = disk.read(0, bytes); !read) return std::unexpected(read.error());
  return bytes;
}

}  // namespace

Result<StateFile> StateFile::open(Folder& folder, StorageId log, Index index) {
  auto disk = folder.open(checkpoint_name(index));
  if (!disk) return std::unexpected(std::move(disk.error()));
  auto front_bytes = read_front(**disk, index);
  if (!front_bytes) return std::unexpected(std::move(front_bytes.error()));
  auto front = decode_checkpoint_front(log, index, *front_bytes, (*disk)->size());
  if (!front) return std::unexpected(std::move(front.error()));
  return StateFile(*std::move(disk), index, *std::move(front), *std::move(front_bytes));
}

StateFile::StateFile(std::unique_ptr<Disk> disk, Index index, CheckpointFront front,
                     std::vector<std::byte> front_bytes)
    : disk_(std::move(disk)),
      index_(index),
      front_(std::move(front)),
      header_(front_bytes.begin(), front_bytes.begin() + side_header_bytes),
      sum_(std::make_unique<SideFileSum>(header_)) {
  sum_->add(std::span(front_bytes).subspan(side_header_bytes));
}

std::uint64_t StateFile::block_count() const {
  return (front_.state_bytes + state_block_bytes - 1) / state_block_bytes;
}

Result<std::span<const std::byte>> StateFile::read_block(std::uint64_t block, std::span<std::byte> into) {
  const std::uint64_t from = block * state_block_bytes;
  const auto bytes = into.first(std::min(state_block_bytes, front_.state_bytes - from));
  const auto count = disk_->read(front_.state_at + from, bytes);
  if (!count) return std::unexpected(count.error());
  if (*count < bytes.size()) return not_as_written(index_);
  return bytes;
}

Result<bool> StateFile::check_some() {
  if (snapshot_) return true;
  std::vector<std::byte> buffer(std::min(state_block_bytes, front_.state_bytes));
  for (std::uint64_t i = 0; i < blocks_at_once && block_sums_.size() < block_count(); ++i) {
    const std::uint64_t block = block_sums_.size();
    const auto bytes = read_block(block, buffer);
    if (!bytes) return std::unexpected(bytes.error());
    if (block * state_block_bytes < state::logs_front_bytes_max)
      state_front_.insert(state_front_.end(), bytes->begin(), bytes->end());
    sum_->add(*bytes);
    block_sums_.push_back(Checksum::of(*bytes, block));
  }
  if (block_sums_.size() < block_count()) return false;
  if (!sum_->fits(header_)) return not_as_written(index_);
  sum_.reset();
  const std::vector<std::byte> state_front = std::move(state_front_);
  snapshot_ = std::make_shared<const replication::Snapshot>(replication::Snapshot{
      .index = index_,
      .ballot = front_.ballots.last_ballot(),
      .state = {},
      .stored = replication::StoredState{.bytes = front_.state_bytes,
                                         .next_offset = state::next_offset_in(state_front),
                                         .next_offsets = state::next_offsets_in(state_front)}});
  return true;
}

Result<Bytes> StateFile::read(std::uint64_t position, std::uint64_t count) {
  BELLWETHER_ASSERT(snapshot_);
  if (position > front_.state_bytes || count > front_.state_bytes - position)
    return failure(std::errc::invalid_argument, "the state has no such bytes");
  if (count == 0) return Bytes();
  const std::uint64_t first = position / state_block_bytes;
  const std::uint64_t end = (position + count + state_block_bytes - 1) / state_block_bytes;
  const std::uint64_t from = first * state_block_bytes;
  const auto buffer =
      std::make_shared<std::vector<std::byte>>(std::min(end * state_block_bytes, front_.state_bytes) - from);
  for (std::uint64_t block = first; block < end; ++block) {
    const auto bytes = read_block(block, std::span(*buffer).subspan((block - first) * state_block_bytes));
    if (!bytes) return std::unexpected(bytes.error());
    if (Checksum::of(*bytes, block) != block_sums_[block]) return not_as_written(index_);
  }
  return Bytes(buffer, std::span(*buffer).subspan(position - from, count));
}

Result<StateFile> open_checked(Folder& folder, StorageId log, Index index) {
  auto file = StateFile::open(folder, log, index);
  while (file) {
    const auto is_whole = file->check_some();
    if (!is_whole) return std::unexpected(is_whole.error());
    if (*is_whole) break;
  }
  return file;
}

}  // namespace bellwether::storage
