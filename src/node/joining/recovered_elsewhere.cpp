#include "node/joining/recovered_elsewhere.hpp"

#include <algorithm>

#include "node/report/refusals.hpp"

namespace bellwether::node {

std::vector<Successor> successors_among(const std::string& cluster,
                                        const std::vector<Inquiry::Finding>& findings) {
  std::vector<Successor> successors;
  for (const auto& finding : findings) {
    const auto& former = finding.status.former;
    if (std::ranges::find(former, cluster) != former.end())
      successors.push_back({finding.status.cluster, {finding.status.id, finding.address}});
  }
  return successors;
}

std::string given_up(const std::string& cluster, const std::vector<Successor>& successors, bool rejoins) {
  std::string text = "cluster " + cluster + " had lost its majority and was recovered";
  for (const auto& [name, member] : successors)
    text += " as cluster " + name + ", as " + names_of({member}) + " says,";
  text += " without this node: what only this node has is not in it. ";
  if (successors.size() > 1) {
    text +=
        "These are two separate clusters: start it with --rejoin and --clusterip of a member of one of them "
        "to join that one as a new member;";
  } else {
    text += rejoins ? "--rejoin: it joins that cluster as a new member;"
                    : "Start it with --rejoin to join that cluster as a new member;";
  }
  return text +
         " what is in its directory is kept aside then, and bellwetherctl inspect still shows it. (If a "
         "majority of the old cluster is there after all: start its members together, without those that "
         "were recovered)";
}

void RecoveredElsewhere::hear(const Successor& successor) {
  const auto [known, is_new] = successors_.emplace(successor.cluster, successor.member);
  if (!is_new && is_meant(successor.member)) known->second = successor.member;
  is_urgent_ = is_urgent_ || is_asked_to_join(successor.member);
}

void RecoveredElsewhere::hear(const std::string& cluster, const std::vector<Inquiry::Finding>& findings) {
  const bool finds_its_own =
      std::ranges::any_of(findings, [&](const auto& finding) { return finding.status.cluster == cluster; });
  for (const auto& successor : successors_among(cluster, findings)) {
    if (!finds_its_own || is_asked_to_join(successor.member)) hear(successor);
  }
}

void RecoveredElsewhere::on_member_up(const LeaderInfo& member) {
  met_[member.id] = member.address;
  std::erase_if(successors_, [&](const auto& successor) { return successor.second.id == member.id; });
}

// A --rejoin that was left in a configuration file must not make a working majority follow a later, mistaken recovery.
bool RecoveredElsewhere::is_asked_to_join(const LeaderInfo& member) const {
  return rejoins_ && std::ranges::none_of(met_, [&](const auto& met) {
           return met.first == member.id || met.second == member.address;
         });
}

std::vector<Successor> RecoveredElsewhere::on_step(bool has_leader, Clock::time_point now) {
  if (has_leader || !leaderless_since_) leaderless_since_ = now;
  if (!is_urgent_ && now - *leaderless_since_ < patience) return {};
  const bool some_are_meant =
      std::ranges::any_of(successors_, [this](const auto& successor) { return is_meant(successor.second); });
  std::vector<Successor> chosen;
  for (const auto& [cluster, member] : successors_) {
    if (!some_are_meant || is_meant(member)) chosen.push_back({cluster, member});
  }
  return chosen;
}

bool RecoveredElsewhere::is_meant(const LeaderInfo& member) const {
  return std::ranges::find(meant_, member.address) != meant_.end();
}

}  // namespace bellwether::node
