#include "replication/candidate.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace bellwether::replication {
namespace {

constexpr std::uint64_t pull_rounds_max = 2;  // C5

}  // namespace

Candidate::Outcome Candidate::on_durable() {
  if (own_promise_durable_ || !core_.journal.is_durable(own_promise_)) return Outcome::waiting;
  own_promise_durable_ = true;
  return try_establish();
}

Candidate::Outcome Candidate::on_promise(NodeId from, Promise promise) {
  if (!own_promise_durable_ || of_no_use_.contains(from) || !can_adopt_from(from)) return Outcome::waiting;
  if (!promises_.contains(from)) rounds_without_progress_ = 0;
  const std::optional<EntryRange> missing = std::exchange(promise.missing, std::nullopt);
  const std::optional<SnapshotName> snapshot = promise.snapshot;
  promises_[from] = std::move(promise);
  overdue_.erase(from);
  if (missing) adopt(from, *missing, snapshot);
  return try_establish();
}

Candidate::Outcome Candidate::on_suffix(NodeId from, const Suffix& suffix) {
  if (!counts_on(from)) return Outcome::waiting;
  const bool answers_probe = suffix.entries.previous == promises_.at(from).last && !suffix.snapshot;
  if (answers_probe && pulls_from_ == from && chunk_ == Chunk::probed) chunk_ = Chunk::due;
  if (!answers_probe) adopt(from, suffix.entries, suffix.snapshot);
  return try_establish();
}

Candidate::Outcome Candidate::on_snapshot(NodeId from, const SnapshotChunk& chunk) {
  if (!fetched_ || fetched_->from != from || fetched_->assembly.name() != chunk.of) return Outcome::waiting;
  if (!counts_on(from) || !is_behind(from)) return Outcome::waiting;
  if (!core_.has_kept_space()) {
    fetched_.reset();
    do_without(from, Room::low);
    return try_establish();
  }
  const std::uint64_t held = fetched_->assembly.held();
  fetched_->assembly.add(chunk.position, chunk.bytes);
  if (fetched_->assembly.held() == held) return Outcome::waiting;
  progressed();
  if (!fetched_->assembly.is_whole()) return try_establish();
  core_.decode(std::move(fetched_->assembly), from);
  fetched_.reset();
  // Nothing is requested while the state is being decoded.
  chunk_ = Chunk::requested;
  return Outcome::waiting;
}

Candidate::Outcome Candidate::end_round() {
  if (!own_promise_durable_) return Outcome::waiting;
  if (core_.decoding) {
    rounds_without_progress_ = 0;  // a large state takes many rounds
  } else if (pulls_from_) {
    watch_pull();
  }
  const Outcome outcome = try_establish();
  if (outcome == Outcome::waiting && is_short_of_room() && !pulls_from_) return Outcome::gives_way;
  if (pulls_from_) send_prepares();  // else they have been sent just now
  return outcome;
}

// On a slow link a chunk takes many rounds. If the candidate repeated its request in each of them, the copies would
// pile up faster than the link drains them, and the election would never end.
void Candidate::watch_pull() {
  BELLWETHER_ASSERT(promises_.contains(*pulls_from_));
  if (core_.peer(*pulls_from_).is_sending) {
    rounds_pulling_ = 0;
  } else if (++rounds_pulling_ <= pull_rounds_max) {
    probe();
  } else {
    overdue_.insert(promises_.extract(*pulls_from_));
    pulls_from_.reset();
  }
}

// A probe asks for the entries after the promiser's last one, so every release responds with an empty Suffix. That
// response travels after the chunk, and can only arrive first if the chunk was lost.
void Candidate::probe() {
  BELLWETHER_ASSERT(chunk_ != Chunk::due);
  chunk_ = Chunk::probed;
  const Promise& promise = promises_.at(*pulls_from_);
  core_.send(*pulls_from_, Pull{.ballot = core_.promised,
                                .last = promise.last,
                                .last_ballot = promise.last_ballot,
                                .decided = core_.log.decided()});
}

// Returns whether the promise of a member that has just responded counts. An overdue promise was never withdrawn.
bool Candidate::counts_on(NodeId promiser) {
  if (!of_no_use_.contains(promiser) && can_adopt_from(promiser))
    promises_.insert(overdue_.extract(promiser));
  return promises_.contains(promiser);
}

bool Candidate::awaits_chunk() const {
  return chunk_ != Chunk::due && pulls_from_ && promises_.contains(*pulls_from_) && is_behind(*pulls_from_);
}

// C4: only while that promise is more up to date than the own log; a repeated chunk is harmless then.
void Candidate::adopt(NodeId from, const EntryRange& entries, const std::optional<SnapshotName>& snapshot) {
  if (!is_behind(from)) return;
  if (snapshot && snapshot->index > core_.log.decided()) {
    if (!core_.log.has(snapshot->index, snapshot->last_ballot)) {
      return core_.has_kept_space() ? fetch(from, *snapshot) : do_without(from, Room::low);
    }
    core_.advance(snapshot->index);  // as L7: it is decided, and it is here
  }
  if (fetched_ && fetched_->from == from) fetched_.reset();
  graft(from, entries);
}

bool Candidate::is_behind(NodeId promiser) const {
  const Promise& promise = promises_.at(promiser);
  return core_.log.is_behind(promise.last_ballot, promise.last);
}

void Candidate::fetch(NodeId from, const SnapshotName& snapshot) {
  if (core_.decoding) return;  // on_decoded() goes on
  if (fetched_ && fetched_->from == from && fetched_->assembly.name() == snapshot) return;
  const auto limits = core_.log.decided_state().producers().limits();
  fetched_ = Fetched{.from = from, .assembly = SnapshotAssembly(snapshot, limits)};
  progressed();
}

// It takes effect as a whole, by one record (S2); then come the entries behind it. A snapshot that this node was sent under
// an earlier ballot is as good, since it stands for decided entries. But its sender may be of use now although it was not.
Candidate::Outcome Candidate::on_decoded(const Core::Decoding& decoded,
                                         Result<SnapshotAssembly::Whole> snapshot) {
  const bool was_fetched = decoded.ballot == core_.promised;
  if (!snapshot) core_.notice_unreadable(decoded, snapshot.error());
  if (!snapshot && was_fetched) {
    of_no_use_.insert(decoded.from);
    promises_.erase(decoded.from);
  } else if (snapshot && core_.has_kept_space()) {
    core_.adopt(*std::move(snapshot));
    adopted(decoded.from, decoded.of.index);
  } else if (snapshot && was_fetched) {
    do_without(decoded.from, Room::low);
  }
  chunk_ = Chunk::due;
  return try_establish();
}

void Candidate::graft(NodeId from, const EntryRange& entries) {
  // A candidate adopts only from a member that has promised a more up-to-date log (C4).
  BELLWETHER_ASSERT(own_promise_durable_ && promises_.contains(from) && is_behind(from));
  const Index last = core_.log.last();
  const Ballot last_ballot = core_.log.last_ballot();
  const Grafted grafted = core_.log.graft(entries, core_.room);
  // A promiser may have undecided entries of a former leader where others are decided here. So what contradicts this log is
  // passed over, and says nothing about the promiser's history.
  if (grafted.verdict != Grafted::Verdict::taken) return;
  const bool changed = core_.log.last() != last || core_.log.last_ballot() != last_ballot;
  const bool goes_on = adopted_ && adopted_->from == from && adopted_->upto <= last;
  const Index upto = grafted.index;
  if (upto < entries.previous + entries.items.size()) return do_without(from, Room::none);
  if (!changed && goes_on && upto <= adopted_->upto) return;  // a repeated chunk
  // To walk over entries that are equal already is progress too: the logs may differ many chunks behind
  // decided.
  adopted(from, upto);
}

void Candidate::adopted(NodeId from, Index upto) {
  adopted_ = Adopted{.from = from, .upto = upto};
  progressed();
}

void Candidate::progressed() {
  chunk_ = Chunk::due;
  rounds_without_progress_ = 0;
  rounds_pulling_ = 0;
}

// Without room (S5) its log stays ahead of the own one, so it must not count; the other promises may suffice.
void Candidate::do_without(NodeId promiser, Room room) {
  out_of_reach_[promiser] = room;
  promises_.erase(promiser);
}

bool Candidate::is_short_of_room() const {
  return std::ranges::any_of(out_of_reach_,
                             [this](const auto& known) { return !can_adopt_from(known.first); });
}

Candidate::Outcome Candidate::try_establish() {
  if (!own_promise_durable_) return Outcome::waiting;
  if (const auto best = most_up_to_date()) {
    // A better promiser would mostly send the same entries, so its turn begins with the next chunk.
    if (awaits_chunk()) return Outcome::waiting;
    if (pulls_from_ != best) rounds_pulling_ = 0;
    pulls_from_ = best;
    pull();
    return Outcome::waiting;
  }
  pulls_from_.reset();
  if (!core_.is_voter()) return Outcome::gave_up;  // C7
  if (has_majority()) return Outcome::established;
  send_prepares();
  return Outcome::waiting;
}

std::optional<NodeId> Candidate::most_up_to_date() const {
  const auto key = [](const Promise& promise) { return std::pair(promise.last_ballot, promise.last); };
  std::optional<NodeId> best;
  for (const auto& [id, promise] : promises_) {
    if (!core_.log.is_behind(promise.last_ballot, promise.last)) continue;
    if (!best || key(promise) > key(promises_.at(*best))) best = id;
  }
  return best;
}

void Candidate::pull() {
  chunk_ = Chunk::requested;
  const bool resumes = adopted_ && adopted_->from == *pulls_from_ && adopted_->upto <= core_.log.last() &&
                       adopted_->upto >= core_.log.base_index();
  const bool fetches = fetched_ && fetched_->from == *pulls_from_;
  const Index from = resumes ? adopted_->upto : core_.log.last();
  core_.send(*pulls_from_,
             Pull{.ballot = core_.promised,
                  .last = from,
                  .last_ballot = core_.log.ballot_at(from),
                  .decided = core_.log.decided(),
                  .snapshot = fetches ? std::optional(fetched_->assembly.position()) : std::nullopt});
}

// The voters may change with every adopted chunk (C6). A voter whose removal is not decided is asked, too. Its promise
// does not count, but it may have the only copy of the entries that another voter has lost and waits for (S6).
void Candidate::send_prepares() {
  for (const NodeId voter : core_.possible_voters()) {
    if (voter == core_.options.self || promises_.contains(voter) || !can_adopt_from(voter)) continue;
    // The message that is arriving may be the promise, which can have entries attached.
    if (!prepared_.insert(voter).second && core_.peer(voter).is_sending) continue;
    core_.send(voter, Prepare{.ballot = core_.promised,
                              .last_ballot = core_.log.last_ballot(),
                              .last = core_.log.last(),
                              .decided = core_.log.decided()});
  }
}

bool Candidate::has_majority() const {
  const auto& voters = core_.config().voters();
  const auto promised = std::ranges::count_if(
      voters, [this](NodeId voter) { return voter == core_.options.self || promises_.contains(voter); });
  return static_cast<std::size_t>(promised) >= core_.config().majority();
}

}  // namespace bellwether::replication
