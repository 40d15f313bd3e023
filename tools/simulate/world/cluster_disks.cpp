// What the cluster does with its nodes' disks: starts and crashes on those with bytes.
#include <algorithm>
#include <string>
#include <utility>

#include "world/byte_disk.hpp"
#include "world/cluster.hpp"
#include "world/stable_comparison.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

using replication::Replica;
using replication::StableState;

// The mutants of Disk are none of these disks.
bool Cluster::has_bytes() const { return shape.segment_bytes > 0 && shape.life.mutant == Mutant::none; }

// The log that the machine begins with.
void Cluster::format(Machine& machine) {
  machine.bytes = std::make_unique<ByteDisk>(random.next(), shape.segment_bytes, machine.id);
  if (!shape.retentions.empty())
    machine.bytes->retain(shape.retentions[number(machine.id) % shape.retentions.size()]);
  const StableState& stable = machine.disk.stable();
  std::vector<replication::Record> records;
  if (stable.last() > 0) {
    replication::AppendRecord all{.first = 1, .entries = {}};
    for (Index index = 1; index <= stable.last(); ++index)
      all.entries.push_back(machine.disk.log()[index - 1]);
    records = {replication::PromiseRecord{stable.promised()}, std::move(all),
               replication::DecidedRecord{stable.decided()}};
  }
  if (const auto done = machine.bytes->format(std::move(records)); !done) fail("S1: " + done.error().what);
}

Result<StableState> Cluster::open(Machine& machine) {
  auto found = machine.bytes->open();
  if (!found) return found;
  machine.room = machine.bytes->room();
  machine.disk.keep(machine.bytes->base_of(*found));
  if (machine.bytes->is_harmed()) {
    if (machine.disk.start_as(*found)) ++totals.salvaged;
    find_damage(machine);
    return found;
  }
  if (const std::string differs = difference(*found, machine.disk.stable()); !differs.empty())
    fail("S1: node " + text(machine.id) + " starts with what was never written so: " + differs);
  check_entries(machine);
  return found;
}

// As the program does, which names --rejoin: whoever looks after it starts it as a new member, or never.
void Cluster::refuse(Machine& machine, const Error& error) {
  // What a copy has goes into a new segment (OC2): a later start finds room for it.
  if (machine.disk.went_back() && storage::is_no_room(error.code)) {
    tell([&] { return "node " + text(machine.id) + " has no room to start: " + error.what; });
    return;
  }
  if (!machine.bytes->is_harmed()) fail("S4: node " + text(machine.id) + " refuses to start: " + error.what);
  tell([&] { return "node " + text(machine.id) + " refuses to start: " + error.what; });
  machine.gone = true;
  if (on_refusal) on_refusal(machine.id);
}

void Cluster::end_process(Machine& machine, const Error& error) {
  const bool fails_syncs = machine.bytes->fails_syncs();
  if (!storage::is_no_room(error.code) && !machine.bytes->is_harmed() && !fails_syncs)
    fail("S5: the disk of node " + text(machine.id) + " fails: " + error.what);
  tell([&] { return "node " + text(machine.id) + " stops: " + error.what; });
  crash(machine.id, true, fails_syncs ? Crash::keep_all : Crash::any);
}

// Also those that a start does not look at.
void Cluster::check_entries(const Machine& machine) const {
  const auto stored = machine.bytes->read_entries();
  if (!stored) fail("S1: " + stored.error().what);
  const EntryLog& log = machine.disk.log();
  for (Index index = log.base() + 1; index <= log.size(); ++index) {
    const auto found = stored->find(index);
    if (found == stored->end() || !machine.disk.holds(index, *found->second))
      fail("S1: entry " + std::to_string(index) + " of node " + text(machine.id) + " is not in its segments");
  }
}

// Of what it has decided: whatever can be read is right, the rest is to be had from others.
void Cluster::find_damage(Machine& machine) const {
  ReadBack back = machine.bytes->read_back(machine.disk.stable().decided());
  for (const auto& [index, entry] : back.entries) {
    if (!machine.disk.holds(index, *entry))
      fail("S6: node " + text(machine.id) + " reads another entry " + std::to_string(index));
  }
  machine.rotten = std::move(back.damaged);
  tell([&] {
    return "node " + text(machine.id) + " has damaged files: entries behind " +
           std::to_string(machine.disk.log().size()) +
           (machine.has_lost_entries() ? " are lost, " : " are none, ") +
           std::to_string(machine.rotten.size()) + " before cannot be read";
  });
}

void Cluster::crash_disk(Machine& machine, Crash kind) {
  if (!machine.bytes) return machine.disk.crash(kind, random);
  machine.stops_in_order ? machine.bytes->stop() : machine.bytes->crash(kind);
  machine.stops_in_order = false;
  if (machine.bytes->is_harmed_at_its_end()) machine.gone = true;
  const auto found = machine.bytes->look();
  if (machine.gone || (!found && machine.bytes->is_harmed()))
    return machine.disk.crash(Crash::lose_all, random);
  if (!found) fail("S4: node " + text(machine.id) + " lost its log by a crash: " + found.error().what);
  machine.disk.keep(machine.bytes->base_of(*found));
  try {
    machine.disk.recover_as(*found, machine.replica->decided(), machine.bytes->is_harmed());
  } catch (const Violation& violation) {
    // The machine's files are closed, so it has to be described as one that is down.
    machine.replica.reset();
    throw Violation("node " + text(machine.id) + ": " + violation.what() + describe());
  }
}

DiskCopy Cluster::copy_of_disk(NodeId id) const {
  const Machine& machine = machines_.at(id);
  DiskCopy copy{.disk = machine.disk, .decided = machine.disk.stable().decided()};
  if (machine.is_running()) copy.decided = machine.replica->decided();
  if (machine.bytes) copy.files = std::make_shared<storage::memory::Image>(machine.bytes->copied());
  return copy;
}

void Cluster::set_back(NodeId id, const DiskCopy& copy, bool is_noticed) {
  crash(id);
  Machine& machine = machines_.at(id);
  Disk older = copy.disk;
  if (machine.bytes) {  // the copy may have more than what was synced when it was made
    machine.bytes->go_back_to(*copy.files, is_noticed);
    const auto found = machine.bytes->look();
    if (!found) fail("OC2: node " + text(id) + " cannot read a copy of its files: " + found.error().what);
    older.keep(machine.bytes->base_of(*found));
    older.recover_as(*found, copy.decided, false);
  } else {
    older.crash(Crash::lose_all, random);
  }
  machine.disk.go_back_to(older, is_noticed);
  machine.first_heard = machine.incarnation + 1;
  std::erase_if(machine.checkpoints,
                [&](const auto& one) { return one->index > machine.disk.stable().decided(); });
  checkers_.on_set_back(machine);
  tell([&] { return "node " + text(id) + " has an old copy of its disk: " + text(machine.disk); });
}

void Cluster::flip_bytes(NodeId id) {
  Machine& machine = machines_.at(id);
  if (!machine.is_running() || !machine.bytes) return;
  machine.stops_in_order = true;
  crash(id);
  const bool has_harmed = !machine.gone && machine.bytes->flip_bytes();
  tell([&] {
    return "node " + text(id) + (has_harmed ? " has bytes that change" : " has none that may change");
  });
}

void Cluster::misdirect_next_write(NodeId id) {
  Machine& machine = machines_.at(id);
  if (machine.is_running() && machine.bytes) machine.bytes->misdirect_next_write();
}

void Cluster::fail_next_sync(NodeId id, bool fails) {
  Machine& machine = machines_.at(id);
  if (machine.is_running() && machine.bytes) machine.bytes->fail_next_sync(fails);
}

void Cluster::fill_up(NodeId id, bool is_full) {
  Machine& machine = machines_.at(id);
  if (!machine.bytes) return;
  machine.bytes->fill_up(is_full);
  if (!machine.is_running()) return;
  machine.bytes->do_all_jobs();
  follow_room(machine);
}

void Cluster::follow_room(Machine& machine) {
  if (const auto room = machine.bytes->room(); room != machine.room) set_room(machine.id, room);
}

// Misdirected writes are tracked only by their records, so a harmed disk ends its segment with the next one.
void Cluster::wake_writer(Machine& machine) {
  if (is_harmed(machine.id)) return;
  if (const auto synced = machine.bytes->wake_writer(); !synced) return end_process(machine, synced.error());
  follow_room(machine);
}

bool Cluster::is_harmed(NodeId id) const {
  const auto& bytes = machines_.at(id).bytes;
  return bytes && (bytes->is_harmed() || bytes->is_about_to_be());
}

bool Cluster::can_spare_files_of(NodeId id) const {
  const auto is_whole = [this](NodeId member) {
    const auto found = machines_.find(member);
    return found != machines_.end() && !found->second.gone && !is_harmed(member);
  };
  const auto voters = history().members().voters();
  return can_spare_entries_of(id) &&
         std::ranges::all_of(voters, [&](NodeId voter) { return voter == id || is_whole(voter); });
}

}  // namespace bellwether::simulation
