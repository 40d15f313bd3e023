#include "storage/cleaner/cleaning_rules.hpp"

#include <algorithm>

namespace bellwether::storage {

namespace {

// Merging fewer small files would copy the same bytes too often.
constexpr std::size_t small_files_max = 32;
// Segments that wait to be packed together keep their dead bytes on the disk.
constexpr std::size_t waiting_segments_max = 7;

}  // namespace

std::uint64_t DiskLayout::bytes() const {
  std::uint64_t all = tail_bytes;
  for (const auto* extents : {&files, &segments}) {
    for (const Extent& extent : *extents) all += extent.bytes;
  }
  return all;
}

CleaningRules::CleaningRules(const DiskLayout& layout, const Retention& retention,
                             std::uint64_t segment_bytes, bool is_low_on_space)
    : layout_(layout),
      retention_(retention),
      segment_bytes_(segment_bytes),
      is_low_on_space_(is_low_on_space) {
  std::uint64_t counted = layout.bytes();
  for (const auto* extents : {&layout.files, &layout.segments}) {
    for (const Extent& extent : *extents) counted -= extent.exempt_bytes;
  }
  is_pressed_ = is_low_on_space || (retention.bytes > 0 && counted > retention.bytes);
}

bool CleaningRules::is_worth_it(std::uint64_t dead_bytes, std::uint64_t bytes) const {
  return dead_bytes * (is_pressed_ ? 8 : 3) >= bytes;
}

std::size_t CleaningRules::segments_before_replay() const {
  std::uint64_t replay_bytes = retention_.replay_bytes;
  if (is_pressed_) replay_bytes = is_low_on_space_ ? 0 : std::min(replay_bytes, retention_.bytes / 4);
  std::size_t count = layout_.segments.size();
  for (std::uint64_t after = layout_.tail_bytes; count > 0 && after < replay_bytes;)
    after += layout_.segments[--count].bytes;
  return count;
}

// Dead bytes that cleaning will free do not count, so they go before any live message does.
CleaningRules::Choice CleaningRules::choose_cut(std::uint64_t now_ms) const {
  std::vector<Extent> all = layout_.files;
  all.insert(all.end(), layout_.segments.begin(), layout_.segments.end());
  Choice choice;
  std::uint64_t after = layout_.bytes();
  const auto uncounted = [this](const Extent& extent) {
    const bool is_freed = !extent.is_backing_off && is_worth_it(extent.dead_bytes, extent.bytes);
    return extent.exempt_bytes + (is_freed ? extent.dead_bytes : 0);
  };
  for (const Extent& extent : all) choice.uncounted_bytes += uncounted(extent);
  for (const Extent& extent : all) {
    after -= extent.bytes;
    const std::uint64_t uncounted_after = choice.uncounted_bytes - uncounted(extent);
    if (!retention_.may_drop_before({0, extent.latest_ms}, after - uncounted_after, now_ms)) break;
    choice = {choice.count + 1, uncounted_after};
  }
  return choice;
}

// Segments go only in their order, whereas packed files go singly. So the log shrinks as the disk fills, and dead data
// on a full disk does not wait for a copy of everything older (RT25).
std::size_t CleaningRules::segments_to_pack_early() const {
  const std::optional<DiskSpace>& space = layout_.space;
  if (!space || space->kept_bytes == 0) return 0;
  std::size_t count = layout_.segments.size();
  for (std::uint64_t after = layout_.tail_bytes; count > 0 && after < 3 * space->free_for_messages();)
    after += layout_.segments[--count].bytes;
  return count > 0 && space->free_bytes > layout_.segments.front().live_bytes() ? count : 0;
}

// Copying much to free little is better than refusing messages (RT25).
std::span<const Extent> CleaningRules::deadest_file() const {
  constexpr std::uint64_t copied_per_freed_max = 256;
  if (!layout_.space || layout_.space->free_for_messages() >= segment_bytes_) return {};
  const Extent* deadest = nullptr;
  std::uint64_t dead_bytes = 0;
  for (const Extent& file : layout_.files) {
    if (file.is_backing_off || file.dead_bytes * copied_per_freed_max < file.bytes) continue;
    dead_bytes += file.dead_bytes;
    if (deadest == nullptr || file.dead_bytes * deadest->bytes > deadest->dead_bytes * file.bytes)
      deadest = &file;
  }
  if (deadest == nullptr || dead_bytes < segment_bytes_ / 64) return {};
  return {deadest, 1};
}

// The live batches of all older segments are copied, too. Without pressure, the dead bytes have to pay for that.
std::span<const Extent> CleaningRules::segments_to_pack(Index cut) const {
  const std::size_t old_enough = segments_before_replay();
  std::size_t count = 0;
  std::uint64_t dead_bytes = 0;
  std::uint64_t bytes = 0;
  for (std::size_t at = 0; at < layout_.segments.size(); ++at) {
    const Extent& segment = layout_.segments[at];
    dead_bytes += segment.dead_bytes;
    bytes += segment.bytes;
    const bool pays = is_worth_it(segment.dead_bytes, segment.bytes) &&
                      (is_pressed_ || (is_worth_it(dead_bytes, bytes) && !segment.is_expiring()));
    if (segment.to > cut && !(pays && at < old_enough)) continue;
    count = at + 1;
    dead_bytes = bytes = 0;
  }
  return std::span(layout_.segments).first(std::max(count, segments_to_pack_early()));
}

bool CleaningRules::would_pack_too_little(std::span<const Extent> segments) const {
  std::uint64_t live_bytes = 0;
  for (const Extent& segment : segments) live_bytes += segment.live_bytes();
  // The live bytes are an estimate, so they need a margin.
  const std::uint64_t enough_bytes = small_file_bytes() + small_file_bytes() / 16;
  return live_bytes > 0 && live_bytes < enough_bytes && segments.size() <= waiting_segments_max;
}

std::span<const Extent> CleaningRules::files_to_rewrite() const {
  const std::vector<Extent>& files = layout_.files;
  const std::uint64_t small_bytes = small_file_bytes();
  for (std::size_t first = 0; first < files.size(); ++first) {
    std::size_t count = 0;
    std::uint64_t live_bytes = 0;
    std::uint64_t bytes = 0;
    for (std::size_t at = first; at < files.size(); ++at) {
      const Extent& file = files[at];
      if (file.is_backing_off || (file.bytes >= small_bytes && !is_worth_it(file.dead_bytes, file.bytes)))
        break;
      if (file.is_expiring() && !is_pressed_) break;
      // `--retain-age` deletes whole files, so a file must not span much of that age.
      const bool spans_too_long = retention_.age_ms > 0 && files[first].first_ms > 0 &&
                                  file.latest_ms > files[first].first_ms + retention_.age_ms / 8;
      if (at > first && (live_bytes + file.live_bytes() > segment_bytes_ || spans_too_long)) break;
      live_bytes += file.live_bytes();
      bytes += file.bytes;
      const bool merges = at > first && (live_bytes >= small_bytes || at - first >= small_files_max);
      if (merges || is_worth_it(bytes - live_bytes, bytes)) count = at - first + 1;
    }
    if (count > 0) return std::span(files).subspan(first, count);
  }
  return deadest_file();
}

}  // namespace bellwether::storage
