#include "storage/cleaner/survey.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {

namespace {

std::uint64_t scaled(std::uint64_t bytes, std::uint64_t part, std::uint64_t whole) {
  if (part >= whole) return bytes;
  return static_cast<std::uint64_t>(static_cast<double>(bytes) * static_cast<double>(part) /
                                    static_cast<double>(whole));
}

// The leader trims the topics one after the other, within about a minute. A trim that is overdue for much longer
// may never come, and must not hold up the cleaner.
bool expires_about_now(const Extent& extent, std::uint64_t retain_ms, std::uint64_t now_ms) {
  constexpr std::uint64_t overdue_ms_max = 180'000;
  if (retain_ms == 0 || retain_ms > now_ms || is_misdated(extent.latest_ms, now_ms)) return false;
  return extent.first_ms <= now_ms - retain_ms && now_ms - retain_ms < extent.latest_ms + overdue_ms_max;
}

bool has_just_ended(const Extent& extent, std::uint64_t now_ms) {
  constexpr std::uint64_t recent_ms = 5'000;
  return now_ms < extent.latest_ms + recent_ms && !is_misdated(extent.latest_ms, now_ms);
}

// The rest of a segment that was ended early is dead. A smaller rest is the price of a large last batch.
std::uint64_t spent_bytes(const SegmentPlace& place) {
  const std::uint64_t used = place.end - place.header.start;
  return used < place.header.bytes / 4 * 3 ? place.header.bytes : used;
}

// Estimates the stored bytes of the line's offsets [first, next).
std::uint64_t stored_between(const UsageLine& line, Offset first, Offset next) {
  first = std::max(first, line.first);
  next = std::min(next, line.next);
  return first >= next
             ? 0
             : std::max<std::uint64_t>(scaled(line.stored_bytes, next - first, line.next - line.first), 1);
}

}  // namespace

DiskLayout Survey::layout(const Terms& terms) {
  DiskLayout layout;
  const std::vector<SegmentPlace> segments = files_.map().segments();
  std::size_t settled = 0;
  while (settled + 1 < segments.size() && segments[settled + 1].before <= terms.settled) ++settled;
  layout.tail_bytes = files_.map().durable_position() - segments[settled].header.start;

  for (std::size_t at = settled; at-- > 0 && segments[at + 1].before > terms.manifest.end;) {
    const SegmentPlace& place = segments[at];
    const auto [known, is_new] =
        segments_.try_emplace(place.header.number, Extent{.id = place.header.number,
                                                          .from = place.before,
                                                          .to = segments[at + 1].before,
                                                          .bytes = place.header.bytes,
                                                          .first_ms = place.first.time_ms,
                                                          .latest_ms = segments[at + 1].first.time_ms});
    if (const auto usage = is_new ? source_.usage_of(place, terms.manifest.end) : std::nullopt)
      measure(known->second, spent_bytes(place), *usage, terms);
    layout.segments.push_back(known->second);
  }
  for (auto file = terms.manifest.files.rbegin(); file != terms.manifest.files.rend(); ++file) {
    const auto [known, is_new] = packed_.try_emplace(
        file->id, Extent{file->id, file->from, file->to, file->bytes, file->first_ms, file->latest_ms});
    if (is_new) {
      const auto usage = PackedReader(files_.folder(), *file).usage();
      if (usage) measure(known->second, 0, *usage, terms);
      if (!usage) files_.archive().on_damage(file->id, usage.error().what);
    }
    layout.files.push_back(known->second);
  }
  redate(layout, terms);
  std::ranges::reverse(layout.segments);
  std::ranges::reverse(layout.files);
  return layout;
}

// A segment's time is the latest of all entries so far, so one wrong clock misdates all later segments. An extent is at
// least as old as any entry after it. The layout is still ordered from the newest extent to the oldest.
void Survey::redate(DiskLayout& layout, const Terms& terms) {
  std::erase_if(entry_times_, [&terms](const auto& known) { return known.first <= terms.manifest.end; });
  std::optional<std::uint64_t> later_ms;
  const auto consider = [&](std::optional<std::uint64_t> time_ms) {
    if (time_ms.value_or(0) != 0 && !is_misdated(time_ms.value_or(0), terms.agreed_ms)) later_ms = time_ms;
  };
  for (auto* extents : {&layout.segments, &layout.files}) {
    for (Extent& extent : *extents) {
      if (is_misdated(extent.latest_ms, terms.agreed_ms)) {
        const Index after = std::max(extent.to, terms.manifest.end) + 1;
        if (after <= terms.settled && (!later_ms || extents == &layout.segments))
          consider(time_of_entry(after));
        extent.is_redated = later_ms.has_value();
        extent.latest_ms = later_ms.value_or(extent.latest_ms);
      }
      // The first segment may begin before the archive's end.
      consider(extents == &layout.files ? extent.first_ms : extent.latest_ms);
    }
  }
}

std::optional<std::uint64_t> Survey::time_of_entry(Index index) {
  const auto [known, is_new] = entry_times_.try_emplace(index);
  if (is_new) known->second = source_.time_of_entry(index);
  return known->second;
}

// What a segment has used beyond its batches is dead. The rest of a file is shared out, so that a file in which
// everything is live has no dead bytes.
void Survey::measure(Extent& extent, std::uint64_t used_bytes, const Usage& usage, const Terms& terms) {
  std::uint64_t stored = 0;
  std::uint64_t live = 0;
  std::uint64_t exempt = 0;
  std::uint64_t expiring = 0;
  for (const UsageLine& line : usage.lines) {
    stored += line.stored_bytes;
    const Offset first = first_live(terms.table, terms.manifest.cut, line.partition, usage.to);
    extent.has_dead_batch = extent.has_dead_batch || first > line.first;
    std::uint64_t bytes = stored_between(line, first, line.next);
    if (bytes > 0 && !terms.counts_partly_dead) bytes = line.stored_bytes;
    live += bytes;
    const state::LiveRange* range = terms.table.find(line.partition);
    if (range == nullptr) continue;
    if (range->is_exempt) exempt += bytes;
    if (expires_about_now(extent, range->retain_ms, terms.agreed_ms) || is_outgrown_soon(line, *range))
      expiring += bytes;
  }
  const std::uint64_t all = std::max(stored, used_bytes);
  extent.is_known = true;
  extent.dead_bytes =
      extent.bytes - (live == 0 ? 0 : std::max<std::uint64_t>(scaled(extent.bytes, live, all), 1));
  extent.exempt_bytes = std::min(scaled(extent.bytes, exempt, all), extent.live_bytes());
  extent.expiring_bytes = scaled(extent.bytes, expiring, all);
  if (!report_) return;
  add_to_report(usage, terms, has_just_ended(extent, terms.agreed_ms));
  // Only a packed file is measured without its used bytes.
  if (used_bytes == 0 && live > 0)
    report_->index_bytes += scaled(extent.bytes - std::min(extent.bytes, stored), live, stored);
}

// Returns true if `retention.bytes` trims the line once the partition has grown as much again as it just has.
bool Survey::is_outgrown_soon(const UsageLine& line, const state::LiveRange& range) const {
  const auto newer = met_.find(line.partition);
  if (!range.retain_bytes || newer == met_.end() || newer->second.recent_bytes == 0) return false;
  return newer->second.bytes + newer->second.recent_bytes >= *range.retain_bytes;
}

void Survey::add_to_report(const Usage& usage, const Terms& terms, bool is_recent) {
  lines_ += usage.lines.size();
  for (const UsageLine& line : usage.lines) {
    const state::LiveRange* range = terms.table.find(line.partition);
    if (range == nullptr) continue;
    DiskReport::Partition& partition = report_->partitions[range->partition];
    Met& met = met_.try_emplace(line.partition, Met{.first = line.next}).first->second;
    // The segment in which the archive ends has batches that are in the archive, too.
    const Offset next = std::exchange(met.first, std::min(met.first, line.first));
    partition.disk_bytes += line.stored_bytes;
    const std::uint64_t live =
        stored_between(line, first_live(terms.table, terms.manifest.cut, line.partition, usage.to), next);
    partition.live_bytes += live;
    partition.header_bytes += live - scaled(live, line.bytes, line.stored_bytes);
    if (!range->retain_bytes || !usage.is_exact || txn::is_abort_list(line.partition)) continue;
    met.bytes = line.next <= next ? met.bytes + line.bytes : std::max(met.bytes, line.bytes);
    if (is_recent) met.recent_bytes = met.bytes;
    if (met.bytes < *range->retain_bytes) continue;
    partition.trim_to = std::max(partition.trim_to, met.first);
    partition.retain_bytes = *range->retain_bytes;
  }
}

Extent Survey::newest_segment(const Terms& terms) {
  const SegmentHeader header = files_.map().segments().back().header;
  Extent extent{.id = header.number, .bytes = files_.map().durable_position() - header.start};
  measure(extent, extent.bytes, files_.map().newest_usage(), terms);
  // The batches that the archive has already need no second copy.
  const std::uint64_t archived_to = files_.map().position_behind(terms.manifest.end);
  if (archived_to > header.start)
    extent.dead_bytes = std::clamp(archived_to - header.start, extent.dead_bytes, extent.bytes);
  return extent;
}

DiskReport Survey::sweep(const Terms& terms) {
  packed_.clear();
  segments_.clear();
  lines_ = 0;
  report_.emplace();
  const Usage newest = files_.map().newest_usage();
  report_->newest_from = newest.from;
  report_->newest_to = newest.to;
  add_to_report(newest, terms, false);
  const DiskLayout found = layout(terms);
  expects_growth_ = std::ranges::any_of(met_, [](const auto& met) { return met.second.recent_bytes > 0; });
  met_.clear();

  DiskReport report = *std::exchange(report_, std::nullopt);
  report.bytes = found.bytes();
  for (const Extent& file : found.files) {
    report.archive_bytes += file.bytes;
    report.dead_bytes += file.dead_bytes;
  }
  for (const Extent& segment : found.segments) report.dead_bytes += segment.dead_bytes;
  report.damaged_files = files_.archive().damage().size();
  return report;
}

}  // namespace bellwether::storage
