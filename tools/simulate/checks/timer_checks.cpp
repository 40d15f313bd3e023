#include "checks/timer_checks.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/parse_integer.hpp"
#include "checks/failing.hpp"
#include "records/abort_filter.hpp"
#include "records/unpacked.hpp"

namespace bellwether::simulation {
namespace {

// The next marker of the batch's producer decides. The type of a marker is the last byte of its key.
bool is_committed(const History& history, PartitionId partition, const StoredBatch& batch) {
  const records::BatchHeader header = *records::read_header(batch.bytes.span());
  if (!header.is_transactional || header.is_control || batch.copied_ms != 0) return true;
  for (const StoredBatch& later : history.batches_of(partition)) {
    if (later.offset <= batch.offset) continue;
    const records::BatchHeader marker = *records::read_header(later.bytes.span());
    if (marker.is_control && marker.producer_id == header.producer_id)
      return later.bytes.text()[records::batch_header_bytes + 8] == 1;
  }
  return false;
}

void add_values(const Bytes& batch, std::uint32_t count, std::multiset<std::string>& values) {
  const records::Unpacked unpacked(batch, count);
  for (std::uint32_t position = 0; position < unpacked.count(); ++position)
    values.emplace(unpacked.value(position).value_or(""));
}

bool has_record_at(const History& history, const state::Partition& partition, Offset offset) {
  return std::ranges::any_of(
      read_committed(history, partition, offset, 1).batches, [offset](const StoredBatch& batch) {
        return batch.offset <= offset && records::Unpacked(batch.bytes, batch.count)
                                             .find(static_cast<std::uint32_t>(offset - batch.offset));
      });
}

}  // namespace

timers::ReadResult read_committed(const History& history, const state::Partition& partition, Offset from,
                                  std::size_t batches_max) {
  const state::StoredRange range = partition.range_at(from);
  timers::ReadResult read{from, std::max(from, std::min(range.end, partition.last_stable_offset())), {}};
  for (StoredBatch batch : history.batches_of(range.id)) {
    if (batch.next() <= std::max(from, range.first) || batch.offset >= read.next) continue;
    if (read.batches.size() == batches_max) {
      read.next = batch.offset;
      break;
    }
    if (!is_committed(history, partition.id, batch)) batch.bytes = {};
    batch.part = partition.id;
    read.batches.push_back(std::move(batch));
  }
  return read;
}

std::uint64_t majority_clock_ms(Cluster& cluster, const std::vector<NodeId>& voters) {
  std::vector<std::uint64_t> clocks;
  clocks.reserve(voters.size());
  for (const NodeId voter : voters) clocks.push_back(cluster.wall_ms(cluster.machine(voter)));
  std::ranges::sort(clocks, std::greater());
  return clocks.at(clocks.size() / 2);
}

void check_not_early(Cluster& cluster, const Machine& leader, const Firing& firing) {
  const std::uint64_t now_ms = majority_clock_ms(cluster, leader.replica->tail_state().members().voters());
  std::multiset<std::string> jobs;
  for (const Firing::RecordBatch& batch : firing.jobs) add_values(batch.bytes, batch.count, jobs);
  for (const std::string& job : jobs) {
    if (leading_integer<std::uint64_t>(job) > now_ms) fail(leader, "TM4: fires the timer " + job + " early");
  }
}

TimerReplay::TimerReplay(const History& history, PartitionId timers) : history_(history) {
  for (Index index = 1; index <= history.last(); ++index) {
    const Entry& entry = history.entry(index);
    const auto* batch = std::get_if<Batch>(&entry.content);
    if (batch == nullptr || batch->step) continue;
    const Bytes messages = messages_of(entry);
    std::multiset<std::string> jobs;
    std::size_t position = 0;
    for (const Group& group : batch->groups) {
      StoredBatch stored = stored_group_of(group, group.offset, index, entry);
      stored.bytes = messages.slice(std::exchange(position, position + group.bytes), group.bytes);
      if (group.part == timers) {
        if (!group.is_marker && is_committed(history, timers, stored))
          follow(stored, is_of_firing(group), jobs);
      } else if (is_of_firing(group)) {
        add_values(stored.bytes, group.count, jobs);
      }
    }
    if (!jobs.empty()) throw Violation("TM5: the job " + *jobs.begin() + " lacks its tombstone" + at(index));
  }
}

void TimerReplay::follow(const StoredBatch& batch, bool is_firing, std::multiset<std::string>& jobs) {
  const records::Unpacked unpacked(batch.bytes, batch.count);
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    const std::string id(unpacked.key(position).value_or(""));
    const auto former = pending_.extract(id);
    if (const auto value = unpacked.value(position))
      pending_[id] = {batch.offset + position, leading_integer<std::uint64_t>(*value), std::string(*value)};
    if (!is_firing) continue;
    if (!former || !jobs.extract(former.mapped().value))
      throw Violation("TM6: the leader's tombstone for " + id + " does not follow the timer of a job" +
                      at(batch.index));
    ++fired_;
  }
}

void TimerReplay::check_index(const timers::Scheduler& scheduler, std::uint64_t seed,
                              const state::Partition& partition) const {
  std::set<Offset> offsets;
  for (const auto& [id, expected] : pending_) {
    const timers::Timer* timer = scheduler.index().find(timers::IdHash::of(id, seed));
    if (timer == nullptr || timer->offset != expected.offset || timer->due_ms != expected.due_ms)
      throw Violation("TM3: the index lacks the timer " + expected.value);
    offsets.insert(expected.offset);
  }
  scheduler.index().visit_in_order([&](const timers::Timer& timer) {
    if (!offsets.contains(timer.offset) && has_record_at(history_, partition, timer.offset))
      throw Violation("TM3: the index has the replaced timer at offset " + std::to_string(timer.offset));
    return true;
  });
}

}  // namespace bellwether::simulation
