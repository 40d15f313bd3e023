#include "transport/recent_logins.hpp"

#include <algorithm>

namespace bellwether::transport {

void RecentLogins::came(const Principal& principal, Clock::time_point now) {
  if (principals_.size() >= principals_max)
    std::erase_if(principals_, [now](const auto& known) { return known.second.is_over(now); });
  if (principals_.size() >= principals_max && !principals_.contains(principal)) {
    // Tokens and logins each have the full limit. Otherwise many logins would hide the users of an older secret.
    const auto is_same_kind = [&principal](const auto& known) {
      return known.first.is_login() == principal.is_login();
    };
    if (static_cast<std::size_t>(std::ranges::count_if(principals_, is_same_kind)) >= principals_max) return;
  }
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

bool RecentLogins::refuse(const std::string& client, const access::MissingCredential& lacks,
                          Clock::time_point now) {
  std::erase_if(refused_, [now](const auto& known) { return now - known.second.last > kept; });
  const RefusedClient key{client, lacks.name, lacks.login};
  const bool displaces = refused_.size() >= refused_max && !refused_.contains(key);
  if (displaces)
    refused_.erase(
        std::ranges::min_element(refused_, {}, [](const auto& known) { return known.second.last; }));
  Refusals& refusals = refused_[key];
  refusals.reason = lacks.text();
  refusals.last = now;
  return ++refusals.count == 1 && !displaces;
}

std::vector<std::string> RecentLogins::refused(Clock::time_point now, bool with_failed_checks) const {
  std::vector<std::string> texts;
  for (const auto& [key, refusals] : refused_) {
    const auto ago = std::chrono::duration_cast<std::chrono::seconds>(now - refusals.last);
    const std::string times =
        refusals.count == 1 ? "once, " : std::to_string(refusals.count) + " times, last ";
    const auto& [client, credential, login] = key;
    if (ago <= kept)
      texts.push_back(client + " without " +
                      (with_failed_checks ? refusals.reason : std::string(credential)) + ": " + times +
                      std::to_string(ago.count()) + " s ago");
  }
  return texts;
}

}  // namespace bellwether::transport
