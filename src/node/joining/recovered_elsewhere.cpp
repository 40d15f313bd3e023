#include "node/joining/recovered_elsewhere.hpp"

#include <algorithm>
#include <functional>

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

void RecoveredElsewhere::note_possible_rival(const std::string& successor) {
  if (possible_rivals_.size() < rivals_max && std::ranges::count(rivals_, successor) == 0)
    possible_rivals_.try_emplace(successor);
}

// A forgotten member may still believe in its leader when the survivor of a recovery starts, so the leader has to last.
void RecoveredElsewhere::confirm_rivals(Clock::time_point now) {
  for (const auto& [cluster, member] : successors_) note_possible_rival(cluster);
  for (auto& [cluster, since] : possible_rivals_) {
    if (!since) since = now;
    if (now - *since >= confirms_after_) rivals_.push_back(cluster);
  }
  std::erase_if(possible_rivals_,
                [this](const auto& one) { return std::ranges::count(rivals_, one.first) > 0; });
  while (rivals_.size() > rivals_max) {
    successors_.erase(rivals_.front());
    rivals_.erase(rivals_.begin());
  }
}

void RecoveredElsewhere::on_member_up(const LeaderInfo& member) {
  met_[member.id] = member.address;
  // A node that was restored by mistake comes back under a new id.
  std::erase_if(successors_, [&](const auto& successor) {
    return successor.second.id == member.id || successor.second.address == member.address;
  });
}

// A --rejoin that was left in a configuration file must not make a working majority follow a later, mistaken recovery.
bool RecoveredElsewhere::is_asked_to_join(const LeaderInfo& member) const {
  return rejoins_ && std::ranges::none_of(met_, [&](const auto& met) {
           return met.first == member.id || met.second == member.address;
         });
}

std::vector<Successor> RecoveredElsewhere::on_step(bool has_leader, Clock::time_point now) {
  if (has_leader || !leaderless_since_) leaderless_since_ = now;
  has_leader ? confirm_rivals(now) : possible_rivals_.clear();
  if (!is_urgent_ && now - *leaderless_since_ < patience) return {};
  std::vector<Successor> chosen;
  for (const auto& [cluster, member] : successors_) {
    if (std::ranges::count(rivals_, cluster) == 0 || is_asked_to_join(member))
      chosen.push_back({cluster, member});
  }
  const auto is_named = [this](const Successor& successor) { return is_meant(successor.member); };
  if (std::ranges::any_of(chosen, is_named)) std::erase_if(chosen, std::not_fn(is_named));
  return chosen;
}

bool RecoveredElsewhere::is_meant(const LeaderInfo& member) const {
  return std::ranges::find(meant_, member.address) != meant_.end();
}

}  // namespace bellwether::node
