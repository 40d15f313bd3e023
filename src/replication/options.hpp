// replication/options.hpp: what differs between replicas.
// Units:   ticks of the runtime's monotonic clock (the node: ms).
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "base/cost.hpp"
#include "election/round_trips.hpp"
#include "protocol/ids.hpp"
#include "protocol/limits.hpp"
#include "protocol/share_rule.hpp"
#include "protocol/topic_change.hpp"
#include "state/history.hpp"

namespace bellwether::replication {

using election::Ticks;

struct Options {
  NodeId self = nobody;
  // Random at each start: a late answer to a process before this one must not fit.
  std::uint64_t incarnation = 0;
  std::uint32_t priority = 0;
  Ticks heartbeat = 100;  // a round lasts one, or several (E18)
  // After that an append that is still undecided is answered `unknown`, one that looks impossible `retry`.
  Ticks answer_within = 10'000;
  std::uint64_t evict_rounds = 0;       // a member silent for that many heartbeats is removed; 0: never
  std::uint64_t preferred_lag = 1'000;  // entries that a node may lack and still be preferred as leader (E4)
  // A voter that has been silent for this time loses its vote to a newcomer (G11).
  Ticks demote_after = 30'000;
  // A node that lacks more bytes than this is not in sync, and stands for election only if no other does (E4).
  std::uint64_t in_sync_bytes = limits::mib;
  // A committed entry may take this time beyond a round trip to reach a member. The other times of L14 are multiples of it.
  Ticks lag_tolerance = 160;
  std::size_t chunk_entries_max = 1'024;
  std::size_t chunk_bytes_max = limits::chunk_bytes;
  // So few bytes delay nothing even on a slow link. A promise carries no more (C2), and a read round overtakes more (M6).
  std::size_t small_transfer_bytes_max = 16 * limits::kib;
  std::size_t snapshot_chunk_bytes = limits::chunk_bytes;
  // That a member may be sent beyond what it has made durable.
  std::size_t window_bytes = 4 * limits::chunk_bytes;
  // What a leader holds in memory for disks that do not keep up. It hands over at half of that, if its own disk
  // alone is to blame (H3); the runtime takes no append at it.
  std::uint64_t unsynced_bytes_max = 64 * limits::mib;
  std::size_t batch_bytes_max = limits::entry_bytes_max;
  // The keys and values of the store, each record with its overhead. Beyond that the leader takes nothing that adds to them.
  std::uint64_t store_bytes_max = 64 * limits::mib;
  // Beyond that the leader compacts the history of the store. Its bytes come on top of the store's.
  state::HistoryLimits history;
  // An entry whose commands are more work than this runs outside of the steps. A step begins no further entry once it has done
  // half as much (docs/internals/calm.md, CA11).
  Cost small_entry{.records = 2'500, .bytes = limits::mib};
  // The leader closes an entry at so many commands, so that the entries of many plain puts are small.
  std::size_t entry_commands_max = 192;
  // With so many bytes of commands that wait to run, a follower takes no entries and a leader no commands (CA14).
  std::uint64_t waiting_commands_bytes_max = 64 * limits::mib;
  // The node also takes requests of clients without a name (docs/internals/security.md, SC23).
  bool serves_strangers = false;
  // The simulator turns this off to play a leader of 0.4.0, whose log stays below the floor until a request needs more (KV17).
  bool raises_to_floor = true;
  // As the leader, this node makes a log for its first message (docs/internals/logs.md, LG5).
  bool makes_logs = true;
  TopicDefaults new_topics;
  // As the leader, this node refuses the topics of a prefix that has reached its limit (SH3).
  std::vector<PrefixLimit> prefix_limits;
  // This is the node's --retain-bytes, or 0 (SH4).
  std::uint64_t retain_bytes = 0;
  // As the leader, this node slows producers down for a voter that lags (producer_pacing.hpp).
  bool paces_producers = true;
  // The runtime has found an archive on its disk (docs/internals/retention.md).
  bool has_archive = false;
  std::set<NodeId> contacts;  // members that it heard of when it joined
};

}  // namespace bellwether::replication
