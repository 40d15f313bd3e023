// replication/reset.hpp: what a forced reconfiguration writes behind the log of a stopped node, which becomes the only
// member of a new cluster (consensus.md section 13, F1).
// Errors:  why this node must not, or need not, be one, in words for the operator.
// Threads: no state; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "replication/record.hpp"
#include "replication/stable_state.hpp"
#include "state/state_machine.hpp"

namespace bellwether::replication {

// Behind the last entry, decided or not: a survivor is alone, so all that it has counts.
state::Tables tail_state_of(const StableState& log);

// `former`: the cluster of which `self` is a member until now; `cluster`: the name of the new one.
Result<ResetCluster> reset_for(const StableState& log, NodeId self, const std::string& former,
                               const std::string& cluster, bool has_archive = false);

// Returns the time after which a dated epoch begins above all these ids and revisions (state/epochs.hpp).
std::uint64_t time_reached_by_counters(const state::Tables& tables, Revision revision);
// reset_for() has no clock, and only counts the epoch up. The operator's commands then date it with this function.
// `skips` is empty, or has an item for each of Topics::ends_of_all().
void set_dated_epoch(ResetCluster& reset, std::uint64_t epoch, std::vector<Offset> skips = {});

// Returns the entry that follows a reset and moves the places at the ends of partitions over the gap, or null if there are none
// (docs/internals/logs.md, LG13). `after` is the state behind the reset. The entry has ordinary commands, so a log means the same to
// every release that can read it.
EntryPtr entry_that_moves_places(const state::State& after, const Ballot& ballot, std::uint64_t now_ms);

// All of them durable, or the node goes on as what it was; in this order.
std::vector<Record> reset_records(const StableState& log, const ResetCluster& reset, std::uint64_t now_ms);

// Returns ResetCluster::level. A cluster with topics needs the level at which the state knows their gaps (LG13), and
// one with an archive needs the level that keeps older releases out.
std::uint32_t level_of_reset(const state::Tables& before, bool has_archive);

}  // namespace bellwether::replication
