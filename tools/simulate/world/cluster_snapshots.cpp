// Checkpoints, bases and snapshots on their way: what a runtime does for them (consensus.md section 12).
#include <algorithm>
#include <string>
#include <utility>

#include "state/state_encoding.hpp"
#include "world/byte_disk.hpp"
#include "world/cluster.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

using replication::Replica;

namespace {

std::string encoded_state(const Replica& replica) {
  return state::encode({replica.decided_state(), replica.store()});
}

}  // namespace

void Cluster::checkpoint(NodeId id) {
  Machine& machine = machines_.at(id);
  if (!machine.is_running() || machine.paused) return;
  const Replica& replica = *machine.replica;
  const Index index = replica.decided();
  if (index <= replica.base() || index > replica.durable() || replica.ran() < index) return;
  if (machine.bytes) return write_checkpoint(machine);
  if (!machine.checkpoints.empty() && index <= machine.checkpoints.back()->index) return;
  machine.checkpoints.push_back(std::make_shared<replication::Snapshot>(replication::Snapshot{
      .index = index, .ballot = replica.ballot_at(index), .state = Bytes::copy_of(encoded_state(replica))}));
}

void Cluster::write_checkpoint(Machine& machine) {
  const Replica& replica = *machine.replica;
  const Index index = replica.decided();
  if (index == 0 || replica.ran() < index) return;
  replication::BallotRuns ballots = replica.ballots();
  ballots.truncate(index + 1);
  machine.bytes->checkpoint({index, std::move(ballots), encoded_state(replica)});
}

replication::SnapshotPtr Cluster::base_of(Machine& machine, Index limit) const {
  if (machine.bytes) return machine.bytes->base_upto(limit);
  const auto& checkpoints = machine.checkpoints;
  const auto behind =
      std::ranges::upper_bound(checkpoints, limit, {}, [](const auto& one) { return one->index; });
  return behind == checkpoints.begin() ? nullptr : *std::prev(behind);
}

void Cluster::compact(NodeId id, Index at_most) {
  step(id, [this, id, at_most](Replica& replica) {
    const Index limit = std::min(at_most, Archives::base_max(machines_.at(id)));
    const auto base = base_of(machines_.at(id), limit);
    if (!base || base->index <= replica.base()) return;
    tell([&] { return "node " + text(id) + " drops entries up to " + std::to_string(base->index); });
    replica.compact(base);
  });
}

// In the background of the node, which may have anything happen to it meanwhile.
void Cluster::decode(Machine& machine, const std::shared_ptr<replication::SnapshotAssembly>& received) {
  const Ticks time = units(random.between(decode_time.min, decode_time.max));
  machine.decodes = true;
  tell([&] { return "node " + text(machine.id) + " decodes a snapshot for " + std::to_string(time); });
  after(time, [this, id = machine.id, incarnation = machine.incarnation, received] {
    Machine& decoding = machines_.at(id);
    if (decoding.incarnation != incarnation) return;
    decoding.decodes = false;
    const auto snapshot = std::make_shared<Result<replication::SnapshotAssembly::Whole>>(received->decode());
    // As a node does, to have the state on the disk before the record. The record's own write does it otherwise.
    if (*snapshot && decoding.bytes && random.chance(0.5)) decoding.bytes->write_snapshot((*snapshot)->base);
    if (*snapshot) (*snapshot)->base = with_bytes(*(*snapshot)->base);
    step(id, [snapshot](Replica& replica) { replica.on_decoded(std::move(*snapshot)); });
  });
}

// The command thread of a node takes its time, in which anything may happen to the node.
void Cluster::run_aside(Machine& machine, const std::shared_ptr<replication::OffloadedCommands>& run) {
  const Ticks time = units(random.between(large_run_time.min, large_run_time.max));
  tell([&] { return "node " + text(machine.id) + " runs large commands for " + std::to_string(time); });
  after(time, [this, id = machine.id, incarnation = machine.incarnation, run] {
    if (machines_.at(id).incarnation != incarnation) return;
    run->run();
    step(id, [run](Replica& replica) { replica.on_ran(*run); });
  });
}

// As a node does it, which looks once a second, and whose checkpoints are written whether anything else happens or not. Nobody can be
// sent a base whose checkpoint cannot be read, so the log is to begin at the next one.
void Cluster::replace_broken_base(NodeId id, std::uint64_t incarnation) {
  after(rounds(random.between(0, 10)), [this, id, incarnation] {
    const Machine& machine = machines_.at(id);
    if (machine.incarnation != incarnation) return;
    machine.bytes->do_all_jobs();
    if (const Index due = machine.bytes->base_due(); due > 0) compact(id, due);
  });
}

// The file of a former base is removed sooner or later.
bool Cluster::is_state_gone(Machine& from, Index snapshot) {
  return snapshot != from.replica->base() && random.chance(removes_former_base_early);
}

// Returns false if the bytes cannot be read: the message is lost, and the core hears of that.
bool Cluster::attach_state(Machine& from, Message& message) {
  auto* chunk = std::get_if<SnapshotChunk>(&message);
  if (chunk == nullptr || chunk->wanted == 0) return true;
  const Index index = chunk->of.index;
  const std::uint64_t count = std::exchange(chunk->wanted, 0);
  const auto known = from.disk.snapshot(index);
  Result<Bytes> bytes = failure(std::errc::no_such_file_or_directory, "it was removed");
  if (is_state_gone(from, index)) {
    if (from.bytes) from.bytes->close_state_files();
  } else if (from.bytes) {
    bytes = from.bytes->read_state(index, chunk->position, count);
  } else if (known) {
    bytes = known->state.slice(chunk->position, count);
  }
  if (bytes) {
    if (known && bytes->text() != known->state.slice(chunk->position, count).text())
      fail("K2: node " + text(from.id) + " sends other bytes than those of its snapshot");
    chunk->bytes = *std::move(bytes);
    return true;
  }
  tell([&] { return "node " + text(from.id) + " cannot read snapshot " + std::to_string(index); });
  if (from.bytes) replace_broken_base(from.id, from.incarnation);
  after(units(random.between(0.1, 3)), [this, id = from.id, incarnation = from.incarnation, index] {
    if (machines_.at(id).incarnation != incarnation) return;
    step(id, [index](Replica& replica) { replica.on_snapshot_gone(index); });
  });
  return false;
}

}  // namespace bellwether::simulation
