// api/kafka/share/redrive_claims.hpp: lets one run of `redrive` at a time read a group's dead letters (QU22). The claims are
// only in the leader's memory, so they need no permission for keys.
// Threads: none, no lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace bellwether::kafka {

class RedriveClaims {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // The key is the name of the group, and that of the topic.
  using Key = std::pair<std::string, std::string>;
  enum class Outcome : std::uint8_t { granted, held_by_another, too_many };
  static constexpr std::size_t claims_max = 1'000;

  // Takes or renews the claim. A duration of 0 gives it up.
  Outcome claim(const Key& key, std::uint64_t holder, std::chrono::milliseconds duration, Time now) {
    std::erase_if(claims_, [now](const auto& entry) { return entry.second.until <= now; });
    const auto found = claims_.find(key);
    if (found != claims_.end() && found->second.holder != holder) return Outcome::held_by_another;
    if (found == claims_.end() && claims_.size() >= claims_max) return Outcome::too_many;
    claims_[key] = {holder, now + duration};
    return Outcome::granted;
  }

 private:
  struct Claim {
    std::uint64_t holder = 0;
    Time until;
  };

  std::map<Key, Claim> claims_;
};

}  // namespace bellwether::kafka
