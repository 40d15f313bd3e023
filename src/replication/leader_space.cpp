// What a leader may append while disks are full (docs/internals/consensus.md, S5).
#include <algorithm>
#include <utility>

#include "replication/leader.hpp"

namespace bellwether::replication {

// An entry that no majority can store would never be decided, nor would the deletion after it. A voter that is silent
// or far behind does not count, since the full ones would have to store the entry in its place.
bool Leader::has_majority_without(const std::set<NodeId>& full) const {
  const auto& voters = core_.config().voters();
  if (full.empty() || std::ranges::none_of(voters, [&full](NodeId voter) { return full.contains(voter); }))
    return true;
  const auto can_store = [&](NodeId voter) {
    if (voter == core_.options.self) return true;
    if (full.contains(voter) || !core_.answers(voter)) return false;
    const Progress* known = progress(voter);
    if (known == nullptr || known->next > core_.log.decided()) return true;
    return known->next > core_.log.base_index() && core_.log.knows_sizes_from(known->next) &&
           core_.log.bytes_between(known->next - 1, core_.log.decided()) < core_.options.unsynced_bytes_max;
  };
  return std::cmp_greater_equal(std::ranges::count_if(voters, can_store), core_.config().majority());
}

bool Leader::has_room_for_messages() const {
  return core_.has_room() && has_majority_without(core_.without_room);
}

bool Leader::has_kept_space() const {
  return core_.has_kept_space() && has_majority_without(core_.without_kept_space);
}

// Commands can fill the kept space faster than the cleaners free it. They then wait for a while instead of failing.
void Leader::follow_space() {
  if (!has_kept_space()) return;
  reserve_.renew();
  waits_for_cleaners_until_ = has_room_for_messages() ? 0 : core_.now + core_.options.answer_within / 2;
}

}  // namespace bellwether::replication
