// When a leader may raise the level of the log (docs/internals/levels.md).
#include <cstdint>
#include <map>
#include <string>

#include "replication/leader.hpp"

namespace bellwether::replication {

// KV11. A member that runs an older release would stop at the first entry of a kind that it does not know.
bool Leader::raise_level(RequestId request, std::uint32_t level) {
  const std::string older = members_of_older_releases(level);
  if (older.empty()) {
    // A cluster that begins to use topics gets retention_level at once if it can, which makes their ids unique.
    const bool goes_further = level >= state::logs_level && !core_.log.tail_state().has_retention() &&
                              members_of_older_releases(state::retention_level).empty();
    append_entry(RaiseLevel{goes_further ? state::retention_level : level});
    return true;
  }
  core_.refuse(
      request, ErrorCode::version,
      (level == state::store_level ? "the store is used once every member runs a release that has it: "
       : level >= state::login_revocations_level
           ? "logins can be revoked once every member runs a release that has them: "
       : level >= state::consumer_protocol_level
           ? "group.protocol=consumer works once every member runs a release that has it: "
       : level >= state::retention_level
           ? "transactions, compaction, retention.bytes and a retention of the topic messages "
             "work once every member runs a release that has them: "
       : level >= state::configs_level
           ? "topic configs are stored once every member runs a release that has them: "
           : "topics, consumer groups, Kafka's producers and a store of more than 256 MiB are served once "
             "every member runs a release that has them: ") +
          older);
  return false;
}

void Leader::enable_retention() {
  if (core_.log.tail_state().has_retention() || !members_of_older_releases(state::retention_level).empty())
    return;
  append_entry(RaiseLevel{state::retention_level});
}

// Transactions also work at level 5, so no request is refused for the lack of this level.
void Leader::enable_transaction_details() {
  const state::Tables& tail = core_.log.tail_state();
  if (tail.level() == state::transactions_level && has_kept_space() &&
      members_of_older_releases(state::transaction_details_level).empty())
    append_entry(RaiseLevel{state::transaction_details_level});
}

// Producers go on during an upgrade, so no batch is refused for the lack of this level.
void Leader::enable_batch_checksums() {
  if (core_.log.tail_state().has_batch_checksums() || !has_kept_space() ||
      !members_of_older_releases(state::batch_checksums_level).empty())
    return;
  enable_retention();
  append_entry(RaiseLevel{state::batch_checksums_level});
}

// A revocation is urgent, and a member that is down by then could not tell its level. So the level is raised in advance (LI10).
void Leader::enable_login_revocations() {
  if (!core_.options.accepts_logins || core_.log.tail_state().level() >= state::login_revocations_level)
    return;
  if (core_.bully.is_suspended() || is_handing_over() || !has_kept_space()) return;
  if (!members_of_older_releases(state::login_revocations_level).empty()) return;
  enable_retention();
  append_entry(RaiseLevel{state::login_revocations_level});
}

// A member counts until its removal is decided. Until then it may stand for election, and would be sent what it lacks.
std::string Leader::members_of_older_releases(std::uint32_t level) const {
  // Every release that can authenticate has the store, so a member that is down does not hold up a token's revocation.
  if (level <= state::store_level && core_.options.requires_authentication) return {};
  std::map<NodeId, state::Member> members = core_.log.decided_state().members().all();
  members.insert(core_.config().all().begin(), core_.config().all().end());
  std::string older;
  for (const auto& [id, member] : members) {
    const auto its = core_.levels.find(id);
    const bool is_known = its != core_.levels.end();
    if (id == core_.options.self || (is_known && its->second >= level)) continue;
    older += (older.empty() ? "" : "; ") + name_of(id) + " (" + member.address + ") " +
             (is_known ? "runs an older release" : "has not said yet which release it runs");
  }
  return older;
}

}  // namespace bellwether::replication
