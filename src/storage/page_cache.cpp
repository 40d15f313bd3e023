#include "storage/page_cache.hpp"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "storage/format/segment_format.hpp"

namespace bellwether::storage {
namespace {

// The segment that was written last, and the one behind it, which was made ahead or about to be begun.
constexpr std::size_t segments_in_doubt = 2;

// A file system that can only be read has nothing to write down, and may not know how to sync.
bool is_never_written(const std::error_code& error) {
  return error == std::errc::read_only_file_system || error == std::errc::invalid_argument;
}

Result<void> forget(Folder& folder, const std::string& file) {
  const auto disk = folder.open(file);
  if (!disk) return std::unexpected(disk.error());
  // The system forgets no page that waits to be written.
  if (auto synced = (*disk)->sync(); !synced && !is_never_written(synced.error().code))
    return std::unexpected(as_disk_failure(std::move(synced.error())));
  (*disk)->drop_cached();
  return {};
}

}  // namespace

Result<void> forget_newest_segments(Folder& folder) {
  const auto names = folder.list();
  if (!names) return std::unexpected(names.error());
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : *names) {
    if (const auto number = segment_number(name)) numbers.push_back(*number);
  }
  std::ranges::sort(numbers);
  for (std::size_t at = numbers.size() - std::min(numbers.size(), segments_in_doubt); at < numbers.size();
       ++at) {
    if (auto forgotten = forget(folder, segment_name(numbers[at])); !forgotten) return forgotten;
  }
  return {};
}

std::uint64_t usual_backlog_cache_bytes() {
  constexpr std::int64_t bytes_max = std::int64_t{4} << 30;
  const std::int64_t memory_bytes = std::int64_t{::sysconf(_SC_PHYS_PAGES)} * ::sysconf(_SC_PAGESIZE);
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(memory_bytes / 8, 0, bytes_max));
}

std::vector<std::uint64_t> CachedSegments::on_full(std::uint64_t number, bool is_backlog) {
  std::vector<std::uint64_t> released;
  if (number > 1 && (backlog_.empty() || backlog_.back() != number - 1)) released.push_back(number - 1);
  if (is_backlog && backlog_segments_max_ > 0) backlog_.push_back(number);
  if (backlog_.size() > backlog_segments_max_) {
    released.push_back(backlog_.front());
    backlog_.pop_front();
  }
  return released;
}

}  // namespace bellwether::storage
