// When a leader may raise the level of the log (docs/internals/levels.md).
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "base/assert.hpp"
#include "replication/leader.hpp"

namespace bellwether::replication {
namespace {

struct LevelFeatures {
  std::uint32_t level;
  const char* refusal;
};

// Requests for these features fail below their level. state/tables.hpp also has the features that merely work better with one.
constexpr auto features_of_levels = std::to_array<LevelFeatures>({
    {state::store_level, "the store is used once every member runs a release that has it: "},
    {state::logs_level,
     "topics, consumer groups, Kafka's producers and a store of more than 256 MiB are served once "
     "every member runs a release that has them: "},
    {state::configs_level, "topic configs are stored once every member runs a release that has them: "},
    {state::retention_level,
     "transactions, compaction, retention.bytes and a retention of the topic messages "
     "work once every member runs a release that has them: "},
    {state::consumer_protocol_level,
     "group.protocol=consumer works once every member runs a release that has it: "},
    {state::login_revocations_level,
     "logins can be revoked once every member runs a release that has them: "},
    {state::share_groups_level,
     "share groups and group configs work once every member runs a release that has them: "},
    {state::jobs_level,
     "HTTP workers, back-off, worker limits and delays work once every member runs a release that has "
     "them: "},
    {state::sparse_windows_level, "share.window.mode works once every member runs a release that has it: "},
});

}  // namespace

// A member that runs an older release would stop at the first entry of a kind that it does not know (KV11).
bool Leader::raise_level(std::uint32_t level) {
  if (core_.log.tail_state().level() >= level) return true;
  if (!members_of_older_releases(level).empty()) return false;
  // A cluster that begins to use topics gets retention_level at once if it can, which makes their ids unique.
  if (level >= state::logs_level && level != state::retention_level) raise_level(state::retention_level);
  if (core_.log.tail_state().level() < level) append_entry(RaiseLevel{level});
  return true;
}

bool Leader::require_level(RequestId request, std::uint32_t level) {
  if (raise_level(level)) return true;
  const auto* features = std::ranges::find(features_of_levels, level, &LevelFeatures::level);
  BELLWETHER_ASSERT(features != features_of_levels.end());
  core_.refuse(request, ErrorCode::version, features->refusal + members_of_older_releases(level));
  return false;
}

void Leader::prefer_level(std::uint32_t level) {
  if (core_.log.tail_state().level() < level && has_kept_space()) raise_level(level);
}

// A member counts until its removal is decided. Until then it may stand for election, and would be sent what it lacks.
std::string Leader::members_of_older_releases(std::uint32_t level) const {
  // Every release that can authenticate has the store, so not even a member that has been down since before an
  // upgrade holds up a token's revocation.
  if (level <= state::store_level && core_.options.requires_authentication) return {};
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
