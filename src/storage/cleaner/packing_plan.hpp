// storage/cleaner/packing_plan.hpp: chooses how far the archive is extended next (docs/internals/retention.md,
// RT3). The cleaner carries the plan out.
// Threads: no state.
#pragma once

#include <functional>
#include <optional>

#include "storage/cleaner/cleaning_rules.hpp"

namespace bellwether::storage {

struct PackingTerms {
  Index archive_end = 0;
  Index cut = 0;
  Index base = 0;
  // A snapshot of this entry waits for the archive (RT8), unless it is 0.
  Index awaited = 0;
  // These are the settled checkpoints after the base, ascending, and the size of the newest one.
  std::vector<Index> checkpoints = {};
  std::uint64_t checkpoint_bytes = 0;
  // See LogMap::position_behind().
  std::function<std::uint64_t(Index)> position_after;
  // Segments that would make a small file may wait for more.
  bool may_wait = false;
  bool has_last_attempt_failed = false;
  // The disk has space for a checkpoint, but not for the next segment.
  bool lacks_next_segment = false;
  // The archive has passed a segment, but not the checkpoint that lets the base pass it.
  bool ends_before_checkpoint = false;
  // A purge needs the base to reach this entry, unless it is 0.
  Index purge_border = 0;
};

struct PackingPlan {
  // There is nothing to pack unless this entry is after the archive's end.
  Index to = 0;
  // This checkpoint has to stay, because the base will move there. 0 stands for none.
  Index next_base = 0;
  // The checkpoint of this entry has to be made by replaying the log.
  std::optional<Index> missing_checkpoint = {};
  bool waits_for_more = false;
};

PackingPlan plan_packing(const CleaningRules& rules, const PackingTerms& terms);

}  // namespace bellwether::storage
