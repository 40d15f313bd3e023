#include "storage/log_trimmer.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <vector>

#include "storage/archive/usage.hpp"
#include "storage/files/file_names.hpp"
#include "storage/format/segment_format.hpp"
#include "storage/index_file.hpp"
#include "storage/repair_file.hpp"

namespace bellwether::storage {
namespace {

constexpr std::uint64_t none = std::numeric_limits<std::uint64_t>::max();

std::uint64_t oldest_in(const std::vector<std::string>& names) {
  std::uint64_t oldest = none;
  for (const std::string& name : names) {
    for (const auto number : {segment_number(name), segment_number_of_index(name),
                              segment_number_of_repair(name), number_in_name(name, usage_suffix)})
      oldest = std::min(oldest, number.value_or(none));
  }
  return oldest;
}

Result<void> remove_if_there(Folder& folder, const std::vector<std::string>& names, const std::string& name) {
  if (std::ranges::find(names, name) == names.end()) return {};
  return folder.remove(name);
}

// A segment that needed a repair may lie on bad blocks, so its file is not reused.
Result<void> retire_or_remove(Folder& folder, SegmentPool& pool, const std::vector<std::string>& names,
                              std::uint64_t number) {
  const std::string name = segment_name(number);
  if (std::ranges::find(names, name) == names.end()) return {};
  if (std::ranges::find(names, repair_name(number)) != names.end()) return folder.remove(name);
  return pool.retire(number).and_then(
      [&](bool is_kept) { return is_kept ? Result<void>() : folder.remove(name); });
}

}  // namespace

void LogTrimmer::trim(std::uint64_t before) {
  background_.add([this, before] { remove_oldest(before); });
}

void LogTrimmer::remove_oldest(std::uint64_t before) {
  const auto names = folder_.list();
  auto removed = names ? Result<void>() : std::unexpected(names.error());
  if (removed) {
    const std::uint64_t oldest = oldest_in(*names);
    if (oldest >= before) return;
    removed = remove_if_there(folder_, *names, index_name(oldest));
    if (removed) removed = remove_if_there(folder_, *names, repair_name(oldest));
    if (removed) removed = remove_if_there(folder_, *names, usage_name(oldest));
    if (removed) removed = retire_or_remove(folder_, pool_, *names, oldest);
    if (removed) removed = folder_.sync();
    if (removed) trim(before);
  }
  if (!removed && on_failure_) on_failure_(removed.error());
}

}  // namespace bellwether::storage
