// When a leader may raise the level of the log (docs/internals/levels.md).
#include <cstdint>
#include <map>
#include <string>

#include "replication/leader.hpp"

namespace bellwether::replication {

void Leader::raise_level(std::uint32_t level) {
  if (core_.log.tail_state().level() < level) append_entry(RaiseLevel{level});
}

// A member that runs an older release would stop at the first entry of a kind that it does not know (KV11).
bool Leader::require_level(RequestId request, std::uint32_t level) {
  if (core_.log.tail_state().level() >= level) return true;
  const std::string older = members_of_older_releases(level);
  if (older.empty()) return raise_level(level), true;
  core_.refuse(request, ErrorCode::version,
               "this request needs level " + std::to_string(level) +
                   ", and works once every member runs a release that has it: " + older);
  return false;
}

// A member counts until its removal is decided. Until then it may stand for election, and would be sent what it lacks.
std::string Leader::members_of_older_releases(std::uint32_t level) const {
  // A program below the floor is refused at its hello, so a member that has been down since it ran one holds up nothing (KV17).
  if (level <= state::floor_level) return {};
  std::map<NodeId, state::Member> members = core_.log.decided_state().members().all();
  members.insert(core_.config().all().begin(), core_.config().all().end());
  std::string older;
  for (const auto& [id, member] : members) {
    const auto supported = core_.levels.of(id);
    if (id == core_.options.self || supported >= level) continue;
    // A node may have given up its join, and the leader that knew its level may be gone. If it starts after all with an
    // older release, it is refused like a downgraded member.
    if (!supported && !member.votes && !member.stays_learner && !core_.answers(id)) continue;
    older += (older.empty() ? "" : "; ") + name_of(id) + " (" + member.address + ") " +
             (supported ? "runs an older release" : "has not said yet which release it runs");
  }
  return older;
}

}  // namespace bellwether::replication
