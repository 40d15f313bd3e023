#include "node/report/status.hpp"

#include <algorithm>
#include <iterator>

#include "node/report/refusals.hpp"
#include "node/report/story.hpp"

namespace bellwether::node {
namespace {

MemberRole role_of(const StatusSource& source) {
  if (!source.replica.tail_state().members().is_voter(source.self)) return MemberRole::learner;
  switch (source.replica.role()) {
    case replication::Role::leader:
      return MemberRole::leader;
    case replication::Role::candidate:
      return MemberRole::candidate;
    case replication::Role::follower:
      return MemberRole::follower;
  }
  return MemberRole::follower;
}

void add_view(MemberStatus& status, const StatusSource& source) {
  const bool is_self = status.id == source.self;
  const auto view = is_self ? replication::PeerView{} : source.replica.peer(status.id);
  status.reachable = is_self || view.answered;
  if (!status.reachable) {
    status.unreachable_ms = view.silent_rounds * static_cast<std::uint64_t>(source.heartbeat.count());
  }
  status.round_trip_ms = view.round_trip;
  status.room = is_self ? source.replica.room() == replication::Room::enough : view.has_room;
  status.lag = is_self && status.leads ? std::optional<std::uint64_t>(0) : view.lag;
}

void add_refusals(const StatusSource& source, std::vector<std::string>& changes) {
  if (source.refusals == nullptr) return;
  std::map<std::string, std::vector<LeaderInfo>> members_by_reason;
  for (const auto& [id, why] : *source.refusals) {
    if (source.replica.tail_state().members().has(id))
      members_by_reason[why].push_back(member_info(source.replica, id));
  }
  for (const auto& [why, members] : members_by_reason)
    changes.push_back("no link to " + names_of(members) + ": " + why);
}

std::string broken_links(const StatusSource& source) {
  if (source.links != nullptr && !source.links->blocked_inbound().empty())
    return "; " + source.links->blocked_inbound();
  std::vector<LeaderInfo> cut_off = missing_voters(source.replica);
  std::erase_if(cut_off, [&](const LeaderInfo& voter) { return !source.is_cut_off(voter.id); });
  if (cut_off.empty()) return {};
  return "; the packets to " + names_of(cut_off) + " get lost, so the network is broken or a machine is off";
}

}  // namespace

MembersAnswer members_of(const StatusSource& source) {
  MembersAnswer answer;
  for (const auto& [id, member] : source.replica.tail_state().members().all()) {
    MemberStatus status;
    status.id = id;
    status.address = member.address;
    status.vote = member.votes;
    status.learner = member.stays_learner;
    status.leads = source.replica.leader() == id;
    status.priority = member.priority;
    if (source.names != nullptr && source.names->contains(id)) status.name = source.names->at(id);
    add_view(status, source);
    answer.members.push_back(std::move(status));
  }
  return answer;
}

LeaderAnswer leader_of(const StatusSource& source) {
  return LeaderAnswer{leader_info(source.replica), source.replica.leader_ballot()};
}

StatusAnswer status_of(const StatusSource& source, Offset first_offset) {
  const auto& replica = source.replica;
  StatusAnswer answer;
  answer.cluster = source.cluster;
  answer.id = source.self;
  answer.role = role_of(source);
  answer.leader = leader_info(replica);
  answer.ballot = replica.leader_ballot();
  answer.decided = replica.decided();
  answer.first_offset = first_offset;
  answer.next_offset = replica.decided_state().next_offset();
  answer.members = members_of(source).members;
  answer.level = replica.decided_state().level();
  // The store lags only while a client's large command runs.
  answer.is_unused = replica.decided_state().is_unused() && replica.store().is_unused() &&
                     replica.ran() == replica.decided();
  answer.former = replica.decided_state().former();
  answer.no_leader = why_nobody_leads(replica, source.self);
  if (!answer.leader) answer.no_leader += broken_links(source);
  answer.changes = changes_under_way(replica);
  add_refusals(source, answer.changes);
  if (source.door == nullptr) return answer;
  std::ranges::move(source.door->in_words(), std::back_inserter(answer.changes));
  answer.secrets = source.door->secrets();
  answer.logins = source.door->logins();
  answer.refused = source.door->refused(false);
  answer.refused_in_detail = source.door->refused(true);
  return answer;
}

}  // namespace bellwether::node
