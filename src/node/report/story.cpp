#include "node/report/story.hpp"

#include "node/report/refusals.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t changes_max = 8;  // a status fits one header line, however many join at once

using state::Member;
using state::Members;

std::string name(NodeId id, const Member& member) { return names_of({LeaderInfo{id, member.address}}); }

// In the log of this node, but not final.
void add_undecided(const Members& before, const Members& after, std::vector<std::string>& changes) {
  const std::string ending = "; a majority has not stored that yet";
  for (const auto& [id, member] : after.all()) {
    const Member* old = before.find(id);
    if (old == nullptr) {
      changes.push_back(name(id, member) + " joins" + ending);
    } else if (member.votes != old->votes) {
      changes.push_back(name(id, member) + " becomes a voter" + ending);
    } else if (member != *old) {
      changes.push_back(name(id, *old) + " moves to " + member.address + ", priority " +
                        std::to_string(member.priority) + ending);
    }
  }
  for (const auto& [id, member] : before.all()) {
    if (!after.has(id)) changes.push_back(name(id, member) + " is removed" + ending);
  }
}

void add_catching_up(const replication::Replica& replica, std::vector<std::string>& changes) {
  for (const auto& [id, member] : replica.decided_state().members().all()) {
    if (member.votes || member.stays_learner || !replica.tail_state().members().has(id)) continue;
    const auto lag = replica.peer(id).lag;  // known to the leader
    changes.push_back(name(id, member) + " catches up" +
                      (lag ? ", " + std::to_string(*lag) + " entries behind" : "") +
                      "; then it becomes a voter");
  }
}

// Such members run, and yet count as silent.
std::string strangers_among_them(const replication::Replica& replica) {
  std::vector<LeaderInfo> strangers;
  for (const auto& [id, index] : replica.strangers()) strangers.push_back(member_info(replica, id));
  return strangers.empty() ? std::string()
                           : "; not heard, since other entries were committed there: " + names_of(strangers);
}

}  // namespace

std::string why_in_doubt(const replication::Replica& replica) {
  const std::string what =
      "the files of this node may be an old copy, so it takes no part before the other voters have told it "
      "what they know";
  std::vector<LeaderInfo> awaited;
  for (const NodeId voter : replica.doubt_waits_for()) awaited.push_back(member_info(replica, voter));
  return awaited.empty() ? what
                         : what + "; it waits for " + names_of(awaited) +
                               ". If its directory was only moved, see bellwetherctl vouch --help";
}

std::string why_nobody_leads(const replication::Replica& replica, NodeId self) {
  if (replica.leader()) return {};
  if (replica.is_removed()) return "this node is no longer a member";
  if (replica.is_in_doubt()) return why_in_doubt(replica);
  const Members& members = replica.tail_state().members();
  const std::size_t answering = replica.answering_voters().size();
  if (answering < members.majority()) {
    return "no majority: of " + std::to_string(members.voters().size()) + " voters " +
           std::to_string(members.majority()) + " are needed, and this node reaches " +
           std::to_string(answering) + "; missing: " + names_of(missing_voters(replica)) +
           strangers_among_them(replica);
  }
  if (!replica.is_whole()) {
    return "this node may not stand for election, since disk damage has destroyed some of its entries; it "
           "waits for another one to lead and to send them again";
  }
  if (replica.disk_stalled()) {
    return "this node does not stand for election while its disk does not complete writes; it waits for "
           "another one to lead";
  }
  for (const NodeId voter : members.voters()) {
    const replication::PeerView view = replica.peer(voter);
    if (!view.is_too_far) continue;
    return "the answers of " + names_of({member_info(replica, voter)}) + " take " +
           std::to_string(*view.round_trip) +
           " ms, which is longer than an election waits; start all members with a greater --heartbeat";
  }
  if (!members.is_voter(self)) return "this node has no vote; it waits for the voters to elect a leader";
  if (replica.role() == replication::Role::candidate)
    return "an election is in progress: this node is a candidate and waits for a majority";
  return "an election is in progress";
}

std::string obstacles_to_commit(const replication::Replica& replica, NodeId self) {
  std::string text;
  for (const NodeId voter : replica.tail_state().members().voters()) {
    const replication::PeerView view = replica.peer(voter);
    const std::uint64_t lag =
        voter == self ? replica.last() - replica.durable() : view.lag.value_or(replica.last());
    if (lag < replica.undecided_entries()) continue;
    text += "; " + names_of({member_info(replica, voter)});
    if (voter != self && !view.answered) {
      text += " does not answer";
    } else if (!view.has_room) {
      text += " has a full disk";
    } else {
      text += " has yet to store " + std::to_string(lag) + (lag == 1 ? " entry" : " entries");
    }
  }
  return text;
}

std::vector<std::string> changes_under_way(const replication::Replica& replica) {
  std::vector<std::string> changes;
  if (replica.is_handing_over()) changes.emplace_back("the leadership is handed over");
  add_undecided(replica.decided_state().members(), replica.tail_state().members(), changes);
  add_catching_up(replica, changes);
  if (changes.size() > changes_max) {
    const std::size_t more = changes.size() - changes_max;
    changes.resize(changes_max);
    changes.push_back("and " + std::to_string(more) + " more");
  }
  return changes;
}

std::string in_short(const StatusAnswer& status) {
  const std::string self =
      "member " + std::to_string(number(status.id)) + " of " + std::to_string(status.members.size()) + ", ";
  if (!status.leader) return self + "there is no leader: " + status.no_leader;
  if (status.leader->id == status.id) return self + "leads";
  const char* const does = status.role == MemberRole::learner ? "learns from" : "follows";
  return self + does + " member " + std::to_string(number(status.leader->id)) + " at " +
         status.leader->address;
}

}  // namespace bellwether::node
