#include "storage/cleaner/packing_plan.hpp"

#include <algorithm>

#include "storage/checkpoint/checkpoint_keeper.hpp"

namespace bellwether::storage {

namespace {

// Under load, a checkpoint lies some megabytes after the end of a segment. Returns true if packing beyond the border
// would copy from a segment that is about to expire (RT3). A segment that filled slowly also expires too slowly.
bool is_followed_by_expiring(const DiskLayout& layout, Index border) {
  constexpr std::uint64_t span_ms_max = 10'000;
  const auto next = std::ranges::upper_bound(layout.segments, border, {}, &Extent::to);
  return next != layout.segments.end() && next->is_expiring() &&
         next->latest_ms <= next->first_ms + span_ms_max;
}

// The base moves in steps of about one file, so that packing needs little free space.
PackingPlan plan_step(const CleaningRules& rules, const PackingTerms& terms, std::span<const Extent> segments,
                      bool is_pressed) {
  if (segments.empty()) return {};
  const auto pays = [&](std::size_t count) {
    return rules.pays_for_checkpoint(count, terms.checkpoint_bytes);
  };
  const std::uint64_t step_bytes =
      std::max(rules.is_low_on_space() ? 0 : rules.segment_bytes(), 2 * terms.checkpoint_bytes);
  std::size_t last = 0;
  for (std::uint64_t live = segments[0].live_bytes(); last + 1 < segments.size(); ++last) {
    live += segments[last + 1].live_bytes();
    if (live > step_bytes && pays(last + 1)) break;
  }
  const Index border = segments[last].to;
  const std::uint64_t slack = is_pressed ? 0 : 2 * CheckpointKeeper::spacing_ratio * terms.checkpoint_bytes;
  const std::uint64_t limit = rules.segment_bytes() + std::min(terms.position_after(border) + slack,
                                                               terms.position_after(segments.back().to));
  const bool spares_next =
      !is_pressed && terms.awaited == 0 && is_followed_by_expiring(rules.layout(), segments.back().to);
  PackingPlan plan;
  for (const Index index : terms.checkpoints) {
    if (plan.to >= border || terms.position_after(index) > limit) break;
    if (spares_next && index > segments.back().to) return plan;
    if (index >= segments.front().to) plan.to = plan.next_base = index;
  }
  // The last attempt may have had no space for the live data between the segment's end and the checkpoint.
  const bool is_too_far = plan.to > border && rules.is_low_on_space() && terms.has_last_attempt_failed;
  const bool has_none = plan.to == 0 && segments.size() * rules.segment_bytes() >= slack;
  // Even a large checkpoint is worth it if the log would stop otherwise, since it replaces all earlier ones (RT25).
  const bool is_only_way_out =
      terms.lacks_next_segment && (terms.checkpoints.empty() || terms.checkpoints.back() < border);
  if ((is_too_far || has_none) && (is_only_way_out || pays(segments.size())))
    plan.missing_checkpoint = border;
  return plan;
}

PackingPlan plan_to_checkpoint(const PackingTerms& terms, Index least) {
  const auto found = std::ranges::lower_bound(terms.checkpoints, least);
  return found == terms.checkpoints.end() ? PackingPlan() : PackingPlan{.to = *found, .next_base = *found};
}

// The runtime writes the last checkpoint. Earlier ones are only needed so that a long log is not on the disk twice.
PackingPlan plan_purge(const CleaningRules& rules, const PackingTerms& terms) {
  const std::vector<Extent>& all = rules.layout().segments;
  const auto end =
      std::ranges::find_if(all, [&terms](const Extent& segment) { return segment.to >= terms.purge_border; });
  const PackingPlan step = plan_step(rules, terms, {all.begin(), end}, true);
  return step.to > terms.archive_end || step.missing_checkpoint
             ? step
             : plan_to_checkpoint(terms, terms.purge_border);
}

PackingPlan plan_next_base(const CleaningRules& rules, const PackingTerms& terms) {
  const std::vector<Extent>& all = rules.layout().segments;
  if (terms.ends_before_checkpoint && rules.is_low_on_space() && !terms.has_last_attempt_failed) {
    const PackingPlan rest = plan_to_checkpoint(terms, terms.archive_end);
    if (rest.to > terms.archive_end &&
        terms.position_after(rest.to) <= terms.position_after(terms.archive_end) + rules.segment_bytes())
      return rest;
  }
  if (terms.purge_border > terms.base) return plan_purge(rules, terms);
  const std::span<const Extent> segments = rules.segments_to_pack(terms.cut);
  const bool is_cut = !all.empty() && all.front().to <= terms.cut;
  // One file for several segments needs fewer syncs than one for each, and no second copy by a merge.
  if (!is_cut && terms.may_wait && rules.would_pack_too_little(segments)) return {.waits_for_more = true};
  return plan_step(rules, terms, segments, rules.is_pressed() || is_cut);
}

// Returns the most that packing up to this entry can write.
std::uint64_t bytes_to_pack(const DiskLayout& layout, const PackingTerms& terms, Index to) {
  std::uint64_t bytes = 0;
  Index from = terms.archive_end;
  for (const Extent& segment : layout.segments) {
    if (from >= to) break;
    bytes += segment.live_bytes();
    from = std::min(segment.to, to);
  }
  return bytes + terms.position_after(to) - terms.position_after(from);
}

// The newest segment stays until there is a next one, so its packed batches would take the space for that (RT25).
bool duplicates_newest_segment(Index to, const CleaningRules& rules, const PackingTerms& terms) {
  if (!terms.lacks_next_segment || terms.purge_border > terms.base) return false;
  const std::vector<Extent>& segments = rules.layout().segments;
  const Index border = segments.empty() ? terms.archive_end : segments.back().to;
  const std::uint64_t tolerated_bytes = std::max(rules.segment_bytes() / 8, 2 * terms.checkpoint_bytes);
  return terms.position_after(to) > terms.position_after(border) + tolerated_bytes;
}

// Segments go only when the base passes them, so a long step could fill the disk with copies. The cleaner then packs
// one segment, and asks for a checkpoint there (RT25).
PackingPlan fit_to_free_space(PackingPlan plan, const CleaningRules& rules, const PackingTerms& terms) {
  const DiskLayout& layout = rules.layout();
  if (!layout.space) return plan;
  const PackingPlan follow{.missing_checkpoint = terms.archive_end};
  if (plan.to <= terms.archive_end)
    return terms.ends_before_checkpoint && layout.space->free_bytes < 2 * rules.segment_bytes() ? follow
                                                                                                : plan;
  std::uint64_t needed_bytes = bytes_to_pack(layout, terms, plan.to);
  // Beyond the cleaner's own share, the log may take a segment and a checkpoint meanwhile.
  if (needed_bytes > rules.segment_bytes()) needed_bytes += rules.segment_bytes() + terms.checkpoint_bytes;
  if (needed_bytes <= layout.space->free_bytes && !duplicates_newest_segment(plan.to, rules, terms))
    return plan;
  if (terms.ends_before_checkpoint) return follow;
  if (!layout.segments.empty()) plan.to = std::min(plan.to, layout.segments.front().to);
  return plan;
}

}  // namespace

PackingPlan plan_packing(const CleaningRules& rules, const PackingTerms& terms) {
  const std::vector<Extent>& all = rules.layout().segments;
  if (terms.awaited > terms.archive_end) {
    // The member's own log is packed in steps, so that its segments go meanwhile.
    PackingPlan plan = plan_step(rules, terms, all, rules.is_low_on_space());
    if (plan.to <= terms.archive_end) plan.to = terms.awaited;
    return plan;
  }
  if (terms.base > terms.archive_end) return {.to = terms.base};
  return fit_to_free_space(plan_next_base(rules, terms), rules, terms);
}

}  // namespace bellwether::storage
