#include "replication/membership.hpp"

#include <algorithm>
#include <utility>

#include "protocol/limits.hpp"

namespace bellwether::replication {
namespace {

constexpr std::uint64_t replaced_after_silent_rounds = 2;  // G4

Answer refused(ErrorCode code, std::string reason = {}) {
  Refused answer;
  answer.code = code;
  answer.reason = std::move(reason);
  return answer;
}

// Returns true if the leader and the voters for which `counts` holds are a majority of the voters other than `member`.
template <typename Predicate>
bool has_majority_without(const Core& core, NodeId member, Predicate counts) {
  std::size_t remaining = 0;
  std::size_t counted = 0;
  for (const NodeId voter : core.config().voters()) {
    if (voter == member) continue;
    ++remaining;
    if (voter == core.options.self || counts(voter)) ++counted;
  }
  return counted >= remaining / 2 + 1;
}

}  // namespace

bool Membership::may_change() const {
  return !is_handing_over_ && core_.log.decided() >= start_ &&
         core_.config().changed_at() <= core_.log.decided();
}

bool Membership::majority_answers_without(NodeId member) const {
  return has_majority_without(core_, member, [this](NodeId voter) { return core_.answers(voter); });
}

bool Membership::is_removal_confirmed(NodeId member, std::uint64_t read_round) const {
  return !core_.config().is_voter(member) || has_majority_without(core_, member, [&](NodeId voter) {
    const Progress* progress = replicator_.progress(voter);
    return progress != nullptr && progress->read >= read_round;
  });
}

Decision Membership::join(const Join& join) const {
  if (const auto id = core_.log.decided_state().members().with_token(join.token))
    return Answer{JoinDone{.id = *id}};
  if (core_.config().with_token(join.token)) return refused(ErrorCode::retry);
  if (const auto old = replaced_by(join)) {
    const election::HeartbeatRound& round = core_.bully.round();
    const std::uint64_t patience =
        replaced_after_silent_rounds * round.heartbeats_to_wait_for(*old) + round.patience_with(*old);
    if (core_.peer(*old).silent_heartbeats.value_or(patience) < patience && join.replaces != *old) {
      return refused(ErrorCode::retry, "the address " + join.address + " is that of " + name_of(*old) +
                                           ", which answers: stop it first, or use another address");
    }
    Decision decision = remove(*old);
    auto* change = std::get_if<Change>(&decision);
    if (change == nullptr) {
      return refused(ErrorCode::retry, name_of(*old) + " had the address " + join.address +
                                           " and has to be removed first, which takes a majority without it");
    }
    change->notice = name_of(*old) + " is removed: a new node joins from its address " + join.address;
    return decision;
  }
  if (core_.config().with_address(join.address) == core_.options.self) {
    return refused(ErrorCode::refused,
                   "the address " + join.address + " is that of " + name_of(core_.options.self));
  }
  if (join.level < core_.log.tail_state().level()) {  // KV11
    return refused(ErrorCode::version, "this cluster uses level " +
                                           std::to_string(core_.log.tail_state().level()) +
                                           ", which the release of the joining node does not have: install "
                                           "the release that the members run");
  }
  if (core_.config().all().size() >= limits::members_max) {
    return refused(ErrorCode::refused,
                   "the cluster has " + std::to_string(limits::members_max) + " members already");
  }
  if (!may_grow()) return refused(ErrorCode::retry);
  return Change{.content = AddMember{.id = core_.config().next_id(),
                                     .token = join.token,
                                     .address = join.address,
                                     .priority = join.priority,
                                     .stays_learner = join.stays_learner},
                .notice = {}};
}

std::optional<NodeId> Membership::replaced_by(const Join& join) const {
  const NodeId self = core_.options.self;
  if (join.replaces && *join.replaces != self && core_.config().has(*join.replaces)) return join.replaces;
  const auto holder = core_.config().with_address(join.address);
  if (!holder || *holder == self) return std::nullopt;
  return holder;
}

Decision Membership::remove(NodeId member) const {
  if (!core_.config().has(member)) return remove_again(member);
  const auto& voters = core_.config().voters();
  if (voters.size() == 1 && voters.front() == member) {
    return refused(ErrorCode::refused,
                   name_of(member) + " is the last voter: without it there is no cluster");
  }
  if (!may_change()) return refused(ErrorCode::retry);
  if (core_.config().is_voter(member) && !majority_answers_without(member))
    return refused(ErrorCode::no_majority);
  return Change{.content = RemoveMember{.id = member}, .notice = {}};
}

// The request may be a repetition: whoever asks is told that the member is removed once that is decided.
Decision Membership::remove_again(NodeId former) const {
  const state::Members& config = core_.config();
  if (former >= config.next_id()) return refused(ErrorCode::refused, "there never was a " + name_of(former));
  if (core_.log.decided_state().members().knows_removed(former)) return Answer{AdminDone{}};
  // In a log that the leader has adopted, the entry that added the member may be undecided, too. Neither that entry
  // nor the removal stands behind the last change.
  return EarlierChange{.index = config.changed_at()};
}

std::optional<Change> Membership::update(NodeId member, const std::string& address,
                                         std::uint32_t priority) const {
  const state::Member* known = core_.config().find(member);
  if (known == nullptr || !may_change()) return std::nullopt;
  if (known->address == address && known->priority == priority) return std::nullopt;
  return Change{.content = UpdateMember{.id = member, .address = address, .priority = priority},
                .notice = {}};
}

std::optional<Change> Membership::due_change() const {
  if (!may_grow()) return std::nullopt;
  for (const auto& [id, member] : core_.config().all()) {
    if (id == core_.options.self) continue;
    if (is_due_a_vote(id, member)) return Change{.content = PromoteMember{.id = id}, .notice = {}};
    if (auto change = eviction(id)) return change;
    if (auto change = demotion(id, member)) return change;
  }
  return std::nullopt;
}

// A learner gets its vote when it answers and has caught up. A vote without the log could stop the cluster: the
// learner would count for the majority, and could not help to decide anything.
bool Membership::is_due_a_vote(NodeId id, const state::Member& member) const {
  return core_.config().voters().size() < limits::voters_max && is_ready_to_vote(id, member);
}

bool Membership::is_ready_to_vote(NodeId id, const state::Member& member) const {
  if (member.votes || member.stays_learner) return false;
  return core_.bully.has_answered(id) && replicator_.keeps_up(id) && replicator_.match(id) >= start_;
}

std::optional<Change> Membership::eviction(NodeId member) const {
  const std::uint64_t silent = core_.silence_since_outage(member);
  const std::uint64_t limit = core_.options.evict_rounds;
  if (limit == 0 || silent < limit) return std::nullopt;
  if (core_.config().is_voter(member) && !majority_answers_without(member)) return std::nullopt;
  return Change{.content = RemoveMember{.id = member},
                .notice = name_of(member) + " is removed: it has not answered for " + std::to_string(silent) +
                          " heartbeats"};
}

// A dead voter beside its replacement raises the majority, so the cluster would survive no further failure. The entry
// adds the member again, which makes it a learner in every release and needs no new format.
std::optional<Change> Membership::demotion(NodeId id, const state::Member& member) const {
  constexpr std::size_t remaining_voters_min = 3;
  const state::Members& config = core_.config();
  if (!member.votes || config.voters().size() <= remaining_voters_min ||
      core_.silence_since_outage(id) * core_.options.heartbeat < core_.options.demote_after)
    return std::nullopt;
  const bool blocks_newcomer = config.voters().size() >= limits::voters_max &&
                               std::ranges::any_of(config.all(), [this](const auto& other) {
                                 return is_ready_to_vote(other.first, other.second);
                               });
  if (!blocks_newcomer && !core_.replacements.is_replaced(id, config)) return std::nullopt;
  if (!majority_answers_without(id)) return std::nullopt;
  return Change{
      .content =
          AddMember{.id = id, .token = member.token, .address = member.address, .priority = member.priority},
      .notice = {}};
}

}  // namespace bellwether::replication
