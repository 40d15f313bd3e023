#include "transport/recent_logins.hpp"

namespace bellwether::transport {

void RecentLogins::came(const Principal& principal, Clock::time_point now) {
  if (principals_.size() >= principals_max)
    std::erase_if(principals_, [now](const auto& known) { return known.second.is_over(now); });
  if (principals_.size() >= principals_max && !principals_.contains(principal)) return;
  Stay& stay = principals_[principal];
  ++stay.connections;
  stay.last = now;
}

void RecentLogins::went(const Principal& principal, Clock::time_point now) {
  const auto found = principals_.find(principal);
  if (found == principals_.end() || found->second.connections == 0) return;  // there was no room for it
  --found->second.connections;
  found->second.last = now;
}

std::vector<RecentLogins::Principal> RecentLogins::all(Clock::time_point now) const {
  std::vector<Principal> principals;
  for (const auto& [principal, stay] : principals_)
    if (!stay.is_over(now)) principals.push_back(principal);
  return principals;
}

}  // namespace bellwether::transport
