// What a leader may append while disks are full (docs/internals/consensus.md, S5).
#include <algorithm>
#include <utility>

#include "replication/leader.hpp"

namespace bellwether::replication {

// An entry that no majority can store would never be decided, nor would the deletion after it. A voter that is silent
// or far behind does not count, since the full ones would have to store the entry in its place.
bool Leader::has_majority_with(Room needed) const {
  const auto& voters = core_.config().voters();
  const auto is_full = [&](NodeId voter) { return core_.peer(voter).room > needed; };
  if (std::ranges::none_of(voters, is_full)) return true;
  const auto can_store = [&](NodeId voter) {
    if (voter == core_.options.self) return true;
    if (is_full(voter) || !core_.answers(voter)) return false;
    const Progress* known = progress(voter);
    if (known == nullptr || known->next > core_.log.decided()) return true;
    return known->next > core_.log.base_index() && core_.log.knows_sizes_from(known->next) &&
           core_.log.bytes_between(known->next - 1, core_.log.decided()) < core_.options.unsynced_bytes_max;
  };
  return std::cmp_greater_equal(std::ranges::count_if(voters, can_store), core_.config().majority());
}

// Returns true if messages stop for a single voter that has only its kept space left. Disks of about one size fill
// together, so the majority could take little more, and that little would cost the cluster its fault tolerance.
bool Leader::spares_kept_space() const {
  const auto is_worth_sparing = [this](NodeId id) {
    const PeerFacts& facts = core_.peer(id);
    return facts.room == Room::kept && facts.silent_heartbeats &&
           *facts.silent_heartbeats <= election::patience_heartbeats_max;
  };
  const auto has_plenty = [this](NodeId id) { return has_plenty_of_space(id); };
  const auto& voters = core_.config().voters();
  return std::ranges::any_of(core_.peers, [](const auto& known) { return known.second.has_scarce_space; }) &&
         std::ranges::any_of(voters, is_worth_sparing) &&
         std::cmp_less(std::ranges::count_if(voters, has_plenty), core_.config().majority());
}

bool Leader::has_plenty_of_space(NodeId member) const {
  return !core_.peer(member).has_scarce_space && core_.peer(member).room == Room::enough;
}

// Only a leader that is short of space asks. A silent voter could not take over, whatever it has last reported.
bool Leader::has_majority_with_plenty() const {
  const auto could_go_on = [this](NodeId id) {
    return id != core_.options.self && core_.answers(id) && has_plenty_of_space(id);
  };
  return std::cmp_greater_equal(std::ranges::count_if(core_.config().voters(), could_go_on),
                                core_.config().majority());
}

bool Leader::refuse_for_share(RequestId request, const Group& group, const AppendTerms& terms) {
  const TopicId topic = core_.log.tail_state().logs().find(group.part)->topic_id;
  if (terms.exceeds_timer_limit && refuse_for_timer_limit(request, topic)) return true;
  auto cause = shares_.refuse(topic, group.bytes, terms.is_dead_letter);
  if (!cause) return false;
  core_.refuse(request, ErrorCode::disk_full, *std::move(cause));
  return true;
}

bool Leader::has_room_for_messages() const {
  // Every append asks, so the usual case takes one pass and no lookup.
  if (std::ranges::all_of(core_.peers, [](const auto& known) { return known.second.room == Room::enough; }))
    return core_.has_room();
  return core_.has_room() && has_majority_with(Room::enough) && !spares_kept_space();
}

bool Leader::has_kept_space() const { return core_.has_kept_space() && has_majority_with(Room::kept); }

// A job that waits for its dead letter holds back its topic's retention (QU24), which may be all that can free the disk.
bool Leader::take_room_for_letters(const AppendTerms& terms, std::size_t bytes) {
  if (!terms.is_dead_letter || !has_kept_space() || !letters_.has(0)) return false;
  letters_.use(bytes);
  return true;
}

// Commands can fill the kept space faster than the cleaners free it. They then wait for a while instead of failing.
void Leader::follow_space() {
  if (!has_kept_space()) return;
  reserve_.renew();
  if (has_room_for_messages()) letters_.renew();
  waits_for_cleaners_until_ = has_room_for_messages() ? 0 : core_.now + core_.options.answer_within / 2;
}

}  // namespace bellwether::replication
