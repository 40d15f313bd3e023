#include "storage/archive/packing_plan.hpp"

#include <algorithm>

#include "storage/checkpoint_keeper.hpp"

namespace bellwether::storage {

namespace {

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
  PackingPlan plan;
  for (const Index index : terms.checkpoints) {
    if (plan.to >= border || terms.position_after(index) > limit) break;
    if (index >= segments.front().to) plan.to = plan.next_base = index;
  }
  // The last attempt may have had no space for the live data between the segment's end and the checkpoint.
  const bool is_too_far = plan.to > border && rules.is_low_on_space() && terms.has_last_attempt_failed;
  const bool has_none = plan.to == 0 && segments.size() * rules.segment_bytes() >= slack;
  if ((is_too_far || has_none) && pays(segments.size())) plan.missing_checkpoint = border;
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
  const std::span<const Extent> segments = rules.segments_to_pack(terms.cut);
  const bool is_cut = !all.empty() && all.front().to <= terms.cut;
  // One file for several segments needs fewer syncs than one for each, and no second copy by a merge.
  if (!is_cut && terms.may_wait && rules.would_pack_too_little(segments)) return {.waits_for_more = true};
  return plan_step(rules, terms, segments, rules.is_pressed() || is_cut);
}

}  // namespace bellwether::storage
