#include "replication/follower.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::replication {

void Follower::on_promised() {
  match_ = 0;
  reported_match_ = 0;
  read_ = 0;
  heard_leader_ = false;
  assembly_.reset();
  refused_.reset();
}

void Follower::on_accept(const Accept& accept) {
  // A follower whose commands cannot keep up takes the entries for lost, which bounds its memory (CA14).
  const bool is_behind = core_.log.commands().decided_bytes() >= core_.options.waiting_commands_bytes_max;
  if (is_behind && !accept.entries.items.empty()) return;
  const Grafted grafted = core_.log.graft(accept.entries, core_.room);
  // An established leader has all that was decided (I4), so only a log of another history can contradict that.
  if (grafted.verdict == Grafted::Verdict::another_history)
    return core_.estrange(core_.promised.id, grafted.index);
  // What is decided here counts as equal only when this leader's log was compared up to there. The mismatch has the leader go on
  // behind it (L2).
  const bool is_compared = std::max(match_, grafted.index) >= core_.log.decided();
  if (grafted.verdict == Grafted::Verdict::mismatch || !is_compared) {
    core_.send(core_.promised.id, Mismatch{.ballot = core_.promised,
                                           .last = core_.log.last(),
                                           .last_ballot = core_.log.last_ballot(),
                                           .decided = core_.log.decided()});
    return;
  }
  const bool asks = is_question(accept, grafted.index);
  matched(grafted.index, accept.decided, accept.read);
  if (asks) report();
}

// L5. Two that come with every message while all goes well are no question: the next single entry, which is told of when
// it is durable, and the word that what was told of is decided. Whoever probes gets an answer, having said neither.
bool Follower::is_question(const Accept& accept, Index equal_upto) const {
  const bool is_new_leader = !heard_leader_;
  if (is_new_leader || accept.read > read_) return true;
  if (accept.entries.items.size() == 1) return equal_upto <= core_.log.durable();
  const Index match = std::max(match_, equal_upto);
  const bool is_all_told = match == reported_match_;
  const bool is_decided_news = std::min(accept.decided, match) > core_.log.decided();
  return !accept.entries.items.empty() || !is_all_told || !is_decided_news;
}

// L7. What it stands for may be here already, decided or not; else nothing of this log is worth keeping.
void Follower::on_snapshot(NodeId from, const SnapshotChunk& chunk) {
  const Index index = chunk.of.index;
  if (core_.log.contradicts({.index = index, .ballot = chunk.of.last_ballot}))
    return core_.estrange(from, index);
  if (index > core_.log.decided()) {
    if (core_.log.has(index, chunk.of.last_ballot)) {
      core_.advance(index);
    } else if (!take(from, chunk)) {
      return;
    }
  }
  matched(std::min(index, core_.log.decided()), chunk.decided, chunk.read);
  report();
}

bool Follower::take(NodeId from, const SnapshotChunk& chunk) {
  if (refused_ == chunk.of) return false;
  if (!core_.has_kept_space()) return true;  // S5: a state takes megabytes
  // The answer names no position, so the leader waits and sends nothing more of it.
  if (core_.decoding) return true;
  if (!assembly_ || (assembly_->name() != chunk.of && assembly_->name().index <= chunk.of.index))
    assembly_.emplace(chunk.of, core_.log.decided_state().producers().limits());
  if (assembly_->name() != chunk.of) return true;  // a late one of an earlier snapshot
  assembly_->add(chunk.position, chunk.bytes);
  if (!assembly_->is_whole()) return true;
  core_.decode(*std::exchange(assembly_, std::nullopt), from);
  return false;
}

// There may be another leader since the last byte came, and entries of its own. What the snapshot stands for is decided all
// the same: every later leader has it (I4). So this log equals that of the promised leader up to there.
void Follower::on_decoded(const Core::Decoding& decoded, Result<SnapshotAssembly::Whole> snapshot) {
  const bool is_of_this_leader =
      decoded.ballot == core_.promised && follows();  // else it was fetched as a candidate
  if (!snapshot) {
    if (is_of_this_leader) refused_ = decoded.of;
    return core_.notice_unreadable(decoded, snapshot.error());
  }
  // The leader sends the snapshot again when there is free disk space.
  if (!core_.has_kept_space()) return;
  core_.adopt(*std::move(snapshot));
  match_ = std::max(match_, core_.log.decided());
  if (assembly_ && assembly_->name().index <= core_.log.decided()) assembly_.reset();
  heard_leader_ = heard_leader_ || is_of_this_leader;
  if (heard_leader_) report();
}

void Follower::matched(Index upto, Index decided_by_leader, std::uint64_t read) {
  heard_leader_ = true;
  match_ = std::max(match_, upto);
  // L6: not last(): behind the match may lie a dead leader's entries.
  const Index decided = std::min({decided_by_leader, match_, core_.log.last()});
  if (decided > core_.log.decided()) core_.advance(decided);
  read_ = std::max(read_, read);
  if (assembly_ && assembly_->name().index <= core_.log.decided()) assembly_.reset();
}

void Follower::on_durable() {
  if (follows() && std::min(match_, core_.log.durable()) > reported_match_) report();
}

void Follower::report() {
  const Index durable_match = std::min(match_, core_.log.durable());  // D3
  reported_match_ = std::max(reported_match_, durable_match);
  core_.send(core_.promised.id,
             Accepted{.ballot = core_.promised,
                      .durable_match = durable_match,
                      .match = match_,
                      .read = read_,
                      .snapshot = assembly_ ? std::optional(assembly_->position()) : std::nullopt,
                      .is_full = !core_.has_room(),
                      .has_kept_space = core_.room == Room::kept});
}

}  // namespace bellwether::replication
