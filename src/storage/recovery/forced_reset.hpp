// storage/recovery/forced_reset.hpp: makes the node of a stopped directory the only member of a new cluster that goes on with its
// log (consensus.md section 13, F1 to F3). It gives up whatever this node does not hold.
//
// The records come first: a promise, the `reset` entry and a hint that it is decided; identity.json, with the new
// cluster's name and key, comes last, after the archive has been fitted to the log.
// A directory whose log has the entry and whose identity is still the old one is
// neither the one nor the other: a node does not start on it, and the same call finishes it, with the name in the entry.
// Before the entry is in the log nothing has changed but a promise that the node has made to itself, and the
// removal of checkpoints that no start would use.
// Errors:  a directory that no node could start on, or that nothing is to be done for; of the file system.
// Threads: one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "protocol/entry.hpp"
#include "replication/record.hpp"
#include "replication/stable_state.hpp"
#include "state/members.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::storage {

// What is there and what would come of it.
struct Survivor {
  Identity identity;
  ResetCluster reset;       // the entry to be written, or the one that is there
  bool is_begun = false;    // it is there: an earlier attempt was cut short
  state::Members members;   // before it; after it if it is there
  replication::LogEnd end;  // of the log
  Index decided = 0;
  std::vector<TopicCount> kept;
  // This many of the kept messages may be decided or not. They stay.
  std::uint64_t undecided_messages = 0;
  std::string damage;  // what a start would go on after, and say
  // The new epoch has to be later than this time (state/epochs.hpp).
  std::uint64_t reached_ms = 0;
  // These are the topics after the last entry.
  state::Topics topics;
  // The node's retention has dropped the offsets before these, which may lie beyond its log.
  state::NextOffsets dropped;
  bool has_archive = false;
  // The cleaner has deleted messages because of entries that this log lacks (RT9).
  bool is_cleaned_beyond_log = false;
};

// Changes nothing. `cluster`: the name of the new one. `visit` gets the entries in the log's last GiB.
Result<Survivor> examine_survivor(const DataDirectory& directory, const std::string& cluster,
                                  const std::function<void(Index, const Entry&)>& visit = {});

// Durable when it returns. `key`: the new cluster's secret; `now_ms`: the entry's time.
Result<void> force_reset(DataDirectory& directory, const Survivor& survivor, const std::string& key,
                         std::uint64_t now_ms);

// The reset that the log has and the identity does not know of: it was cut short.
std::optional<ResetCluster> unfinished_reset(const replication::StableState& log, const Identity& identity);

}  // namespace bellwether::storage
