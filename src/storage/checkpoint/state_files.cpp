#include "storage/checkpoint/state_files.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {
namespace {

constexpr std::size_t open_max = 4;  // members that are sent the same base share one

}  // namespace

StateFiles::Files::iterator StateFiles::find(Index index) {
  return std::ranges::find(open_, index, &Open::index);
}

Result<bool> StateFiles::prepare(Index index) {
  auto found = find(index);
  if (found == open_.end()) {
    auto file = StateFile::open(folder_, log_, index);
    if (!file) return std::unexpected(std::move(file.error()));
    if (open_.size() >= open_max) open_.pop_front();
    open_.push_back({.index = index, .file = *std::move(file)});
  } else {
    open_.splice(open_.end(), open_, found);
  }
  open_.back().is_idle = false;
  auto is_whole = open_.back().file.check_some();
  if (!is_whole) open_.pop_back();
  return is_whole;
}

// One that has begun to rot is opened anew by who asks next: the damage may have been on the way.
Result<Bytes> StateFiles::read(Index index, std::uint64_t position, std::uint64_t count) {
  const auto found = find(index);
  auto bytes = found->file.read(position, count);
  if (!bytes) open_.erase(found);
  return bytes;
}

void StateFiles::close_idle() {
  std::erase_if(open_, [](Open& open) { return std::exchange(open.is_idle, true); });
}

}  // namespace bellwether::storage
