#include "node/joining/observation.hpp"

#include <algorithm>
#include <set>

#include "node/joining/contact.hpp"

namespace bellwether::node {
namespace {

// Releases up to 0.4.0 do not say whether their cluster is unused. They leave it at level 1 until a client writes something
// other than messages.
bool is_of_used_cluster(const Inquiry::Finding& member) {
  const StatusAnswer& status = member.status;
  return !status.is_unused && (status.next_offset > 0 || status.level != 1);
}

// A backup on one node of a running cluster would give old data to clients (F8). The survivor of a recovery is exempt,
// because it may start after nodes with --rejoin have resumed the old cluster.
bool is_foreign_to(const StartingMember& member, const StatusAnswer& other) {
  if (is_temporary(other.cluster)) return false;
  const Relation relation = relation_of(member.cluster, member.former, other.cluster, other.former);
  return relation == Relation::unrelated ||
         (relation == Relation::former && member.is_freshly_restored && other.leader);
}

}  // namespace

Surroundings observe(const StartingMember& member, const std::vector<Inquiry::Finding>& findings) {
  const auto is_named = [&](const std::string& address) {
    return std::ranges::count(member.clusterip, address) > 0;
  };
  Surroundings around;
  start_table::Observation& seen = around.seen;
  for (const auto& finding : findings) {
    if (finding.status.cluster == member.cluster && finding.status.leader) seen.own_cluster_has_leader = true;
    if (is_named(finding.address) && is_foreign_to(member, finding.status)) around.foreign.push_back(finding);
  }
  std::ranges::stable_sort(around.foreign, std::ranges::greater(), is_of_used_cluster);
  seen.foreign_at_clusterip = count_clusters(around.foreign);
  seen.is_foreign_used = std::ranges::any_of(around.foreign, is_of_used_cluster);

  // No time passes here, so only --rejoin makes a successor count.
  RecoveredElsewhere recoveries(member.clusterip, member.rejoins);
  recoveries.hear(member.cluster, findings);
  around.successors = recoveries.on_step(false, {});
  seen.successors = counted(around.successors.size());

  const auto& [refusal, served_with] = member.verdicts;
  seen.was_stopped = refusal && refusal->is_by_successor;
  seen.was_refused = refusal && !refusal->is_by_successor && is_named(refusal->cause.member.address);
  seen.has_served =
      !served_with.empty() && std::ranges::all_of(member.clusterip, [&](const std::string& address) {
        return std::ranges::count(member.verdicts.served_with, address) > 0;
      });
  return around;
}

std::optional<Successor> claimant_of(const Founder& founder, const std::vector<Inquiry::Finding>& unrelated,
                                     std::uint64_t now_ms) {
  if (founder.note.claimed_address == founder.address) return founder.note.claimant;
  if (founder.allows_open) return std::nullopt;
  const auto other = std::ranges::find_if(unrelated, [&](const Inquiry::Finding& finding) {
    return may_claim(finding.status) && has_member_at(finding.status, founder.address) &&
           must_give_way(founder.note, founder.members, finding.status, now_ms);
  });
  if (other == unrelated.end()) return std::nullopt;
  return Successor{other->status.cluster, {other->status.id, other->address}};
}

Successor cause_of_refusal(const std::vector<Successor>& successors,
                           const std::vector<Inquiry::Finding>& foreign) {
  if (!successors.empty()) return successors.front();
  if (foreign.empty()) return {};
  return {foreign.front().status.cluster, {foreign.front().status.id, foreign.front().address}};
}

start_table::Count counted(std::size_t number) {
  using enum start_table::Count;
  return number == 0 ? none : number == 1 ? one : several;
}

start_table::Count count_clusters(const std::vector<Inquiry::Finding>& findings) {
  std::set<std::string> clusters;
  for (const auto& finding : findings) clusters.insert(finding.status.cluster);
  return counted(clusters.size());
}

}  // namespace bellwether::node
