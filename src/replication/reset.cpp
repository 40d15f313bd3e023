#include "replication/reset.hpp"

#include <algorithm>
#include <utility>

#include "protocol/command.hpp"
#include "protocol/limits.hpp"
#include "state/epochs.hpp"
#include "state/share_window.hpp"

namespace bellwether::replication {
namespace {

std::unexpected<Error> refused(const std::string& why) {
  return failure(std::errc::operation_not_permitted, why);
}

// Above everything that this node has promised, or that its log had before it was damaged. A node in doubt does not know what
// it has lost, and nobody is left to tell it.
Ballot ballot_of(const ResetCluster& reset, const StableState& log) {
  const std::uint64_t lost_round = log.lost() == beyond_every_log ? 0 : log.lost().ballot.round;
  const auto round = std::max({log.promised().round, log.ballots().last_ballot().round, lost_round});
  return {.round = round + 1, .priority = reset.priority, .id = reset.id};
}

// A place before the old end stays, because its reader has messages to read there.
command::SetPlaces places_over_gap(const state::Reader& reader, const state::Tables& after) {
  command::SetPlaces moving{.reader = reader.name(),
                            .places = {},
                            .terms = {.generation = reader.generation(), .is_share = reader.is_share()}};
  reader.visit_places([&](const state::Place& place) {
    const state::Part* part = after.logs().find(place.part);
    if (part != nullptr && place.next < part->next && place.next >= after.end_before_reset(*part))
      moving.places.push_back(
          {place.part, part->next,
           reader.is_share() ? state::ShareWindow::without_runs(place.text()) : place.text()});
  });
  return moving;
}

}  // namespace

state::Tables tail_state_of(const StableState& log) {
  state::Tables tail = log.decided_state();
  for (const EntryPtr& entry : log.undecided()) tail.apply(tail.applied() + 1, *entry);
  return tail;
}

std::uint32_t level_of_reset(const state::Tables& before, bool has_archive) {
  if (has_archive) return state::retention_level;
  return before.has_logs() ? state::configs_level : 0;
}

Result<ResetCluster> reset_for(const StableState& log, NodeId self, const std::string& former,
                               const std::string& cluster, bool has_archive) {
  const std::string name = name_of(self);
  if (log.is_removed()) return refused(name + " was removed from its cluster, which went on without it");
  const state::Tables tail = tail_state_of(log);
  const state::Member* own = tail.members().find(self);
  // A member that catches up would stand between the two entries for a moment, and tell its leader that it is removed (X1).
  if (own == nullptr && log.decided_state().members().has(self)) {
    return refused(
        "the removal of " + name +
        " was begun and is in its log: it cannot be a member again; `bellwetherctl inspect` shows what it "
        "has");
  }
  if (own == nullptr) {
    return refused(
        name +
        " has not got far enough in the log to find itself a member in it: it lacks most of what the "
        "cluster had");
  }
  if (tail.members().voters() == std::vector{self})
    return refused(name + " is the only voter of its cluster: nothing is lost, just start it");
  if (tail.epoch() == state::epoch_max) return refused("a cluster is recovered 8191 times at most");
  return ResetCluster{.cluster = cluster,
                      .former = former,
                      .epoch = tail.epoch() + 1,
                      .id = self,
                      .token = own->token,
                      .address = own->address,
                      .priority = own->priority,
                      .level = level_of_reset(tail, has_archive)};
}

std::uint64_t time_reached_by_counters(const state::Tables& tables, Revision revision) {
  const std::uint64_t id =
      std::max(number(tables.id_at(tables.applied())), tables.transactions().last_producer_id());
  return std::max({state::producer_id_rate.time_of(id), state::revision_rate.time_of(revision),
                   state::leader_epoch_rate.time_of(tables.leaderships())});
}

void set_dated_epoch(ResetCluster& reset, std::uint64_t epoch, std::vector<Offset> skips) {
  reset.epoch = epoch;
  reset.level = skips.empty() ? state::dated_epochs_level : state::messages_gaps_level;
  reset.skips = std::move(skips);
}

// All places that a cluster may have fit into one entry, unless they have long texts.
EntryPtr entry_that_moves_places(const state::State& after, const Ballot& ballot, std::uint64_t now_ms) {
  CommandGroup group;
  std::string commands;
  after.store().readers().visit([&](const state::Reader& reader) {
    const command::SetPlaces moving = places_over_gap(reader, after);
    if (moving.places.empty()) return;
    std::string one;
    command::write(one, moving);
    if (commands.size() + one.size() > limits::client_body_bytes_max) return;
    commands += one;
    ++group.count;
  });
  if (group.count == 0) return nullptr;
  group.bytes = static_cast<std::uint32_t>(commands.size());
  return make_entry(after.applied() + 1, ballot, now_ms, Commands{{group}}, {Bytes::of(std::move(commands))});
}

std::vector<Record> reset_records(const StableState& log, const ResetCluster& reset, std::uint64_t now_ms) {
  const Ballot ballot = ballot_of(reset, log);
  const Index index = log.last() + 1;
  EntryPtr entry = make_entry(index, ballot, now_ms, reset);
  state::State after = log.decided_state();
  for (const EntryPtr& undecided : log.undecided()) after.apply(after.applied() + 1, *undecided);
  after.apply(index, *entry);
  const EntryPtr moves = entry_that_moves_places(after, ballot, now_ms);
  std::vector<Record> records;
  records.emplace_back(PromiseRecord{ballot});
  records.emplace_back(AppendRecord{.first = index, .entries = {std::move(entry)}});
  // Nobody is left who could give back what damage took, and the log is as up to date as it was (S6).
  if (log.lost().index > 0) records.emplace_back(LostRecord{});
  // The places move behind the reset. Before it, an interruption would leave them beyond the ends of the old cluster's parts.
  if (moves) records.emplace_back(AppendRecord{.first = index + 1, .entries = {moves}});
  records.emplace_back(DecidedRecord{moves ? index + 1 : index});
  return records;
}

}  // namespace bellwether::replication
