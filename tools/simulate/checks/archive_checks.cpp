#include "checks/archive_checks.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <tuple>

#include "checks/failing.hpp"
#include "storage/reading/batch_picker.hpp"
#include "world/byte_disk.hpp"

namespace bellwether::simulation {
namespace {

using storage::WantedPartition;

storage::Manifest archive_of(const Machine& machine) {
  const auto stored = machine.bytes->manifest();
  return stored ? *stored : storage::manifest_after(machine.replica->base_snapshot());
}

std::vector<WantedPartition> live_wants(const Cluster& cluster, const Machine& machine, Index settled,
                                        Random* random) {
  const History& history = cluster.history();
  const storage::Cut cut = archive_of(machine).cut;
  std::vector<WantedPartition> wants;
  for (const auto& [id, first] : history.logs_at(machine.replica->decided()).live_firsts()) {
    const Offset dropped = storage::offset_in(cut.dropped, txn::partition_of(id));
    if (const auto lost = batches_within(history, id, 0, dropped);
        !lost.empty() && lost.back().index > cut.index)
      fail(machine, "RT11: has dropped a batch after its cut" + at(lost.back().index));
    const auto all = history.batches_of(id);
    const auto end = std::ranges::upper_bound(all, settled, {}, &StoredBatch::index);
    if (end == all.begin()) continue;
    const auto freed = cluster.freed_before_recovery.find(id);
    WantedPartition want{
        .partition = id,
        .offset =
            std::max({first, dropped, freed == cluster.freed_before_recovery.end() ? 0 : freed->second}),
        .until = std::prev(end)->next(),
        .bytes_left = limits::mib};
    if (!want.wants_more()) continue;
    if (random != nullptr && random->chance(0.2)) want.offset += random->below(want.until - want.offset);
    if (random != nullptr && random->chance(0.1)) want.bytes_left = 1 + random->below(500);
    wants.push_back(want);
  }
  return wants;
}

void compare_batches(const Machine& machine, std::span<const StoredBatch> expected,
                     std::span<const StoredBatch> found) {
  const auto fields = [](const StoredBatch& batch) {
    return std::tuple(batch.offset, batch.count, batch.is_record_batch, batch.index, batch.time_ms,
                      batch.copied_ms, batch.bytes.text());
  };
  const auto name = [](const StoredBatch& batch) {
    return "offset " + std::to_string(batch.offset) + " of partition " + std::to_string(number(batch.part)) +
           at(batch.index);
  };
  const auto [missing, surplus] = std::ranges::mismatch(expected, found, {}, fields, fields);
  if (missing != expected.end())
    fail(machine, "RT1: does not return " + name(*missing) + ", with " + text(archive_of(machine)));
  if (surplus != found.end()) fail(machine, "RT1: returns a surplus batch, " + name(*surplus));
}

// A member refuses the help of one whose cut has taken more than its own (RT7).
bool can_be_helped(Cluster& cluster, const Machine& machine) {
  return std::ranges::any_of(cluster.running(), [&](NodeId id) {
    const Machine& other = cluster.machine(id);
    if (!cluster.history().members().all.contains(id) || cluster.is_harmed(id) || other.has_lost_entries() ||
        other.replica->decided() < machine.replica->base())
      return false;
    return std::ranges::all_of(archive_of(other).cut.dropped,
                               [own = archive_of(machine).cut](const auto& dropped) {
                                 return dropped.second <= storage::offset_in(own.dropped, dropped.first);
                               });
  });
}

}  // namespace

std::span<const StoredBatch> batches_within(const History& history, PartitionId id, Offset first,
                                            Offset end) {
  if (first >= end) return {};
  const auto all = history.batches_of(id);
  return {std::ranges::upper_bound(all, first, {}, &StoredBatch::next),
          std::ranges::lower_bound(all, end, {}, &StoredBatch::offset)};
}

std::string check_read(Cluster& cluster, Machine& machine, Random* random) {
  const replication::Replica& replica = *machine.replica;
  const Index settled = std::min(replica.decided(), replica.durable());
  const std::size_t batches_max =
      random != nullptr && random->chance(0.1) ? 1 + random->below(50) : limits::mib;
  const auto picker = std::make_shared<storage::BatchPicker>(
      live_wants(cluster, machine, settled, random),
      storage::BatchPicker::Limits{.bytes_max = limits::mib, .batches_max = batches_max});
  const std::vector<WantedPartition> starts = picker->wants();
  machine.bytes->read_parts(picker, settled + 1);

  // As in a node, the archive is looked at after the read (RT9, RT10).
  const storage::Manifest archive = archive_of(machine);
  if (archive.cleaned_at > replica.decided()) return "its archive was cleaned by a later state";
  auto start = starts.begin();
  for (const WantedPartition& want : picker->wants()) {
    const Offset first = (start++)->offset;
    if (first < storage::offset_in(archive.cut.dropped, txn::partition_of(want.partition))) continue;
    if (want.state == WantedPartition::State::unreadable && !cluster.is_harmed(machine.id))
      fail(machine, "RT4: cannot read from an undamaged disk: " + picker->damage());
    std::vector<StoredBatch> found;
    std::ranges::copy_if(picker->batches(), std::back_inserter(found),
                         [&](const StoredBatch& batch) { return batch.part == want.partition; });
    const bool is_complete = want.state == WantedPartition::State::open && !picker->is_full();
    compare_batches(
        machine,
        batches_within(cluster.history(), want.partition, first, is_complete ? want.until : want.offset),
        found);
    cluster.totals.archived_reads += static_cast<std::uint64_t>(
        std::ranges::upper_bound(found, archive.end, {}, &StoredBatch::index) - found.begin());
  }
  return picker->damage();
}

bool has_lasting_damage(Cluster& cluster) {
  return std::ranges::any_of(cluster.running(), [&](NodeId id) {
    const Machine& machine = cluster.machine(id);
    return machine.bytes && machine.bytes->has_damaged_archive() && !can_be_helped(cluster, machine);
  });
}

void check_becomes_readable(Cluster& cluster, Machine& machine) {
  // The cleaner may rest for four minutes.
  const Ticks deadline = cluster.now() + rounds(400);
  while (machine.is_serving() && machine.bytes && machine.bytes->manifest()) {
    const std::string why = check_read(cluster, machine);
    if (why.empty() || !can_be_helped(cluster, machine)) return;
    if (cluster.now() > deadline) fail(machine, "RT7: stays unable to read: " + why + cluster.describe());
    cluster.find_damage(machine);
    cluster.read_back(machine.id);
    cluster.run_for(rounds(5));
  }
}

}  // namespace bellwether::simulation
