// A stopped node becomes a cluster of its own, as the operator's command makes it (consensus.md F1 to F3).
#include <algorithm>
#include <array>
#include <utility>

#include "replication/reset.hpp"
#include "state/epochs.hpp"
#include "world/byte_disk.hpp"
#include "world/cluster.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

namespace {

// Returns the first offsets that the former cluster still had after entry `cleaned_at`, but none beyond the end of a
// partition in the new cluster, whose later messages all have to stay.
std::map<PartId, Offset> firsts_after_cleaning(const History& former, Index cleaned_at, const History& kept) {
  const auto later = former.logs_at(cleaned_at).live_firsts();
  auto firsts = kept.logs().live_firsts();
  for (auto& [id, first] : firsts) {
    if (kept.batches_of(id).empty()) continue;
    const Offset end = kept.batches_of(id).back().next();
    first = later.contains(id) ? std::min(later.at(id), end) : end;
  }
  return firsts;
}

// Old logs keep their meaning, so in some runs an older release makes the first recoveries, with undated epochs.
// Otherwise the command waits until its clock has passed the survivor's counters.
std::uint64_t epoch_after_recovery(const Shape& former, const replication::StableState& log, Ticks now) {
  constexpr std::array<std::uint64_t, 5> undated_recoveries = {0, 1, 0, 2, 0};
  if (!former.recovers_by_default &&
      former.identity.epoch < undated_recoveries.at(former.life.seed % undated_recoveries.size()))
    return former.identity.epoch + 1;
  constexpr std::uint64_t year_2027_ms = 1'798'761'600'000;
  const std::uint64_t reached_ms = replication::time_reached_by_counters(
      replication::tail_state_of(log), log.decided_state().store().revision());
  return std::max<std::uint64_t>(year_2027_ms + now, reached_ms + 1);
}

// In a third of the runs the offsets follow the clock, as in older logs. Otherwise each partition has its own skip, which
// `messages` lacks in the logs of some releases.
void set_epoch_and_skips(ResetCluster& reset, std::uint64_t epoch, const Shape& former,
                         const replication::StableState& log) {
  const std::uint64_t seed = former.life.seed;
  std::vector<Offset> skips(replication::tail_state_of(log).logs().ends_of_all().size(), 1'000'000);
  if (former.recovers_by_default) return replication::set_dated_epoch(reset, epoch, std::move(skips));
  if (seed % 3 == 0) return replication::set_dated_epoch(reset, epoch);
  for (std::size_t at = 0; at < skips.size(); ++at) skips[at] = (seed + at) % 4 * 1'000'003;
  replication::set_dated_epoch(reset, epoch, std::move(skips));
  if (seed % 7 >= 2) return;
  reset.skips.pop_back();
  reset.level = reset.skips.empty() ? state::dated_epochs_level : state::offset_skips_level;
}

}  // namespace

Shape Cluster::shape_after_recovery(Cluster& former, NodeId survivor) {
  Shape shape = former.shape;
  Identity& identity = shape.identity;
  identity.former.push_back(identity.cluster);
  identity.cluster = "recovered-" + std::to_string(++former.world_->last_cluster);
  identity.key = "a secret of " + identity.cluster;
  identity.epoch = epoch_after_recovery(former.shape, former.machine(survivor).disk.stable(), former.now());
  return shape;
}

bool Cluster::can_recover(NodeId id) const {
  const Machine& machine = machines_.at(id);
  return !machine.is_running() && !machine.gone &&
         replication::reset_for(machine.disk.stable(), id, shape.identity.cluster, "next");
}

Cluster::Cluster(Cluster& former, NodeId survivor)
    : Cluster(shape_after_recovery(former, survivor), former.world_, former.random.next()) {
  Machine& old = former.machine(survivor);
  Disk disk = old.disk;
  former.tell([&] {
    return "node " + text(survivor) + " becomes cluster " + shape.identity.cluster + ": " + text(disk);
  });
  auto reset = replication::reset_for(disk.stable(), survivor, former.shape.identity.cluster,
                                      shape.identity.cluster, old.bytes && old.bytes->has_file(".manifest"));
  if (!reset) former.fail("F1: " + reset.error().what);
  if (state::is_dated(shape.identity.epoch))
    set_epoch_and_skips(*reset, shape.identity.epoch, former.shape, disk.stable());
  const Index cleaned_at = old.bytes ? old.bytes->stored_cleaned_at() : 0;
  // In this case the operator's command warns of missing messages.
  const bool is_cleaned_beyond_log = cleaned_at > disk.stable().last();
  const Index decided = disk.stable().decided();
  const auto records = replication::reset_records(disk.stable(), *reset, wall_ms(old));
  for (const auto& record : records) disk.make_durable(record);
  checkers_.on_recovered(former.checkers_, old, disk.log());
  if (is_cleaned_beyond_log)
    freed_before_recovery = firsts_after_cleaning(former.history(), cleaned_at, history());
  auto contacts = old.contacts;
  const state::Members members = old.members_in_force();
  for (const auto& [id, member] : members.all()) contacts.insert(id);
  contacts.erase(survivor);
  for (const auto& [id, machine] : former.machines_) {
    if (id != survivor && id < history().members().next_id) lead_elsewhere(id, former, id);
  }
  former.retire(survivor);
  former.lead_elsewhere(survivor, *this, survivor);
  ++totals.recoveries;
  Machine& machine = machines_[survivor];
  machine.bytes = std::move(old.bytes);
  if (const auto done = machine.bytes ? machine.bytes->reset(decided, records) : Result<void>(); !done)
    fail("F1: " + done.error().what);
  machine.rotten = old.rotten;
  machine.checkpoints = old.checkpoints;
  // The operator's command removes these files (storage/recovery/forced_reset.cpp).
  std::erase_if(machine.checkpoints, [decided](const auto& one) { return one->index > decided; });
  machine.slowness = old.slowness;
  machine.room = old.room;
  add_machine(survivor, old.priority, std::move(disk), std::move(contacts));
}

}  // namespace bellwether::simulation
