#include "producer/files/data_end.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <string_view>

namespace bellwether::producer::files {
namespace {

constexpr std::size_t block_bytes = std::size_t{16} * 1024;
// Repeated searches in one file read about 32 MB of zeros a second at most, unless that would make the pause too long.
constexpr std::uint64_t zeros_searched_per_ms = 32'000;
constexpr std::uint64_t search_pause_ms_max = 30'000;

// Returns where the hole that ends at `to` begins. A sparse file such as lastlog can have gigabytes of it.
std::uint64_t start_of_hole(const OpenFile& file, std::uint64_t from, std::uint64_t to) {
  if (from == to || !file.is_hole(to - 1, to)) return to;
  std::uint64_t start = to - 1;
  while (from < start) {
    const std::uint64_t middle = from + (start - from) / 2;
    file.is_hole(middle, to) ? start = middle : from = middle + 1;
  }
  return start;
}

}  // namespace

Result<std::uint64_t> end_of_data(const OpenFile& file, std::uint64_t from, std::uint64_t to) {
  static constexpr std::array<char, block_bytes> zeros{};
  std::array<char, block_bytes> block;
  while (to > from) {
    const std::size_t bytes = std::min<std::uint64_t>(block_bytes, to - from);
    to -= bytes;
    const Result<std::size_t> read = file.read(to, std::as_writable_bytes(std::span(block).first(bytes)));
    if (!read) return std::unexpected(read.error());
    if (std::memcmp(block.data(), zeros.data(), *read) != 0)
      return to + std::string_view(block.data(), *read).find_last_not_of('\0') + 1;
    to = start_of_hole(file, from, to);
  }
  return from;
}

Result<void> DataEnd::search(const OpenFile& file, const FileInfo& info, std::uint64_t place, TimePoint now) {
  const Result<std::uint64_t> end = end_of_data(file, place, info.size);
  if (!end) return std::unexpected(end.error());
  offset_ = *end;
  searched_ = info;
  const std::uint64_t zeros = info.size - std::min(info.size, offset_);
  next_search_ =
      now + std::chrono::milliseconds(std::min(zeros / zeros_searched_per_ms, search_pause_ms_max));
  return {};
}

Result<void> DataEnd::update(const OpenFile& file, const FileInfo& info, std::uint64_t place, TimePoint now) {
  if (info.id != searched_.id || info.size != searched_.size || (info != searched_ && now >= next_search_))
    return search(file, info, place, now);
  while (true) {
    const Result<std::uint64_t> end = end_of_data(file, offset_, std::min(info.size, offset_ + block_bytes));
    if (!end) return std::unexpected(end.error());
    if (*end == offset_) return {};
    offset_ = *end;
  }
}

}  // namespace bellwether::producer::files
