// replication/member_levels.hpp: the levels that the other members' releases support (docs/internals/levels.md).
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/limits.hpp"
#include "protocol/packets.hpp"
#include "state/members.hpp"

namespace bellwether::replication {

class MemberLevels {
 public:
  void on_announced(NodeId member, std::uint32_t level) { known_[member] = {level, true}; }

  // Takes a level from the disk or from a third member. Either may have missed an upgrade, so the highest level counts
  // until the member itself announces one to this process.
  void on_remembered(const MemberLevel& member) {
    if (known_.size() >= known_max && !known_.contains(member.id)) return;
    Known& known = known_[member.id];
    if (!known.is_announced) known.level = std::max(known.level, member.level);
  }

  void forget_removed(const state::Members& decided) {
    std::erase_if(known_, [&](const auto& known) { return decided.knows_removed(known.first); });
  }

  std::optional<std::uint32_t> of(NodeId member) const {
    const auto found = known_.find(member);
    return found == known_.end() ? std::nullopt : std::optional(found->second.level);
  }

  bool is_known_to_lack(NodeId member, std::uint32_t level) const {
    return of(member).value_or(level) < level;
  }

  std::vector<MemberLevel> all() const {
    std::vector<MemberLevel> levels;
    for (const auto& [id, known] : known_) {
      if (levels.size() < known_max) levels.push_back({id, known.level});
    }
    return levels;
  }

 private:
  // A member that lags knows the members of its own configuration, and those that have replaced them.
  static constexpr std::size_t known_max = 2 * limits::members_max;

  struct Known {
    std::uint32_t level = 1;
    bool is_announced = false;
  };
  std::map<NodeId, Known> known_;
};

}  // namespace bellwether::replication
