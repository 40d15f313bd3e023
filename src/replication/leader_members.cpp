// The leader's part in changes of the membership and of the leader (consensus.md sections 8 and 11).
#include <string>
#include <utility>
#include <variant>

#include "replication/leader.hpp"

namespace bellwether::replication {

void Leader::apply(Change change) {
  if (!change.notice.empty()) core_.notice(std::move(change.notice));
  append_entry(std::move(change.content));
}

void Leader::join(RequestId request, const Join& join) {
  // The new member may fail before its first hello.
  if (const auto id = core_.log.decided_state().members().with_token(join.token))
    core_.levels.on_remembered({*id, join.level});
  Decision decision = membership().join(join);
  if (const auto* answer = std::get_if<Answer>(&decision)) return core_.answer(request, *answer);
  apply(std::get<Change>(std::move(decision)));
  // The joiner asks again until its member record is decided (G4).
  core_.refuse(request, ErrorCode::retry);
}

void Leader::remove(RequestId request, NodeId member) {
  if (member == core_.options.self && core_.config().voters().size() > 1) {
    // The next leader removes this one (G6).
    resign();
    return core_.refuse(request, ErrorCode::retry);
  }
  if (removal_) return core_.refuse(request, ErrorCode::retry);
  removal_ = PendingRemoval{
      .request = request, .member = member, .read_round = replicator_.start_read_round(), .since = core_.now};
  continue_removal();
}

// A recent heartbeat may be from a voter that has died since. Removing a living voter could then leave no majority, so the
// leader waits for responses that are newer than the request (G6).
void Leader::continue_removal() {
  if (!removal_) return;
  const PendingRemoval removal = *removal_;
  Decision decision = membership().remove(removal.member);
  const bool is_change = std::holds_alternative<Change>(decision);
  if (is_change && core_.now >= removal.since + core_.options.answer_within) return refuse_removal();
  if (is_change && !membership().is_removal_confirmed(removal.member, removal.read_round)) return;
  removal_.reset();
  if (const auto* answer = std::get_if<Answer>(&decision)) return core_.answer(removal.request, *answer);
  if (const auto* earlier = std::get_if<EarlierChange>(&decision)) {
    const Ballot ballot = core_.log.ballot_at(earlier->index);
    return core_.waiters.add(earlier->index, ballot, removal.request, AdminDone{}, removal.since);
  }
  // The open batch gets its index first, so that the request waits for the index of the removal.
  seal();
  core_.waiters.add(core_.log.last() + 1, core_.promised, removal.request, AdminDone{}, removal.since);
  apply(std::get<Change>(std::move(decision)));
}

void Leader::refuse_removal() {
  if (removal_) core_.refuse(removal_->request, ErrorCode::retry);
  removal_.reset();
}

void Leader::update_member(NodeId member, const std::string& address, std::uint32_t priority) {
  if (auto change = membership().update(member, address, priority)) apply(*std::move(change));
}

void Leader::move_leader(RequestId request, NodeId member) {
  if (member == core_.options.self) return core_.answer(request, AdminDone{});
  if (!core_.config().is_voter(member)) {
    return core_.refuse(
        request, ErrorCode::refused,
        name_of(member) + " is not a voter of this cluster; bellwetherctl members lists the members");
  }
  if (std::string obstacle = hand_over_.obstacle(member); !obstacle.empty())
    return core_.refuse(request, ErrorCode::retry, std::move(obstacle));
  hand_over_to(member);
  hand_over_.add_waiter(request);
}

void Leader::resign() {
  if (!is_handing_over()) hand_over_to(hand_over_.successor_for_stop());
}

// Does nothing if there is nobody to lead next.
void Leader::hand_over_to(NodeId successor) {
  if (successor == nobody) return;
  seal();
  hand_over_.begin(successor);
}

}  // namespace bellwether::replication
