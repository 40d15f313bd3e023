#include "timers/due_timers.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "records/abort_filter.hpp"
#include "records/builder.hpp"
#include "records/key_hash.hpp"
#include "records/timer_records.hpp"
#include "records/unpacked.hpp"

namespace bellwether::timers {

DueTimers::DueTimers(const std::vector<Timer>& timers) {
  items_.reserve(timers.size());
  by_id_.reserve(timers.size());
  for (const Timer& timer : timers) {
    by_offset_.push_back(items_.size());
    by_id_.emplace(timer.id.low, items_.size());
    items_.push_back({timer});
  }
  std::ranges::sort(by_offset_, {}, [this](std::size_t at) { return items_[at].timer.offset; });
}

std::vector<Read> DueTimers::wants(std::size_t count_max, Offset spacing) const {
  // Reading over so many other records costs less than another read.
  constexpr Offset skipped_max = 16;
  std::vector<Read> reads;
  Offset last = 0;
  for (const std::size_t at : by_offset_) {
    const Timer& timer = items_[at].timer;
    if (items_[at].state != Item::State::unread) continue;
    // Each record may have a batch of its own.
    const std::size_t bytes = timer.bytes + records::batch_header_bytes;
    if (!reads.empty() && timer.offset - last <= skipped_max) {
      reads.back().bytes_max =
          std::min<std::size_t>(reads.back().bytes_max + (timer.offset - last) * bytes, limits::mib);
    } else if (reads.empty() || timer.offset - last > spacing) {
      if (reads.size() == count_max) break;
      reads.push_back({timer.offset, bytes});
    } else {
      continue;
    }
    last = timer.offset;
  }
  return reads;
}

void DueTimers::Item::copy(const records::Message& record) {
  // The views stay valid, because the bytes never outgrow this capacity.
  bytes.reserve(records::TimerFields::of(record).bytes);
  const auto keep = [this](std::string_view text) {
    bytes.insert(bytes.end(), text.begin(), text.end());
    return std::string_view(bytes.data() + bytes.size() - text.size(), text.size());
  };
  id = keep(record.key.value_or(""));
  job.key = records::last_header(record, records::job_key_header).transform(keep).value_or(id);
  job.value = record.value.transform(keep);
  for (const auto& [name, value] : record.headers) {
    if (name != records::due_header && name != records::job_key_header && name != records::delay_header)
      job.headers.push_back({keep(name), value.transform(keep)});
  }
  state = State::ready;
}

std::vector<Timer> DueTimers::take(const ReadResult& read) {
  std::vector<Timer> gone;
  auto batch = read.batches.begin();
  std::optional<records::Unpacked> unpacked;
  for (const std::size_t at : by_offset_) {
    Item& item = items_[at];
    const Offset offset = item.timer.offset;
    if (item.state != Item::State::unread || offset < read.from || offset >= read.next) continue;
    for (; batch != read.batches.end() && batch->next() <= offset; ++batch) unpacked.reset();
    const bool is_in_batch = batch != read.batches.end() && batch->offset <= offset;
    if (is_in_batch && batch->is_record_batch && records::has_messages(*batch)) {
      if (!unpacked) unpacked.emplace(batch->bytes, batch->count);
      const auto position = unpacked->find(static_cast<std::uint32_t>(offset - batch->offset));
      if (position && unpacked->is_readable()) item.copy(unpacked->message(*position));
    }
    if (item.state == Item::State::ready) continue;
    item.state = Item::State::struck;
    gone.push_back(item.timer);
  }
  return gone;
}

void DueTimers::strike(const IdHash& id) {
  for (auto [found, end] = by_id_.equal_range(id.low); found != end; ++found)
    items_[found->second].state = Item::State::struck;
}

std::vector<Timer> DueTimers::ready() const {
  std::vector<Timer> timers;
  for (const Item& item : items_) {
    if (item.state == Item::State::ready) timers.push_back(item.timer);
  }
  return timers;
}

Firing DueTimers::firing(PartitionId timers, const state::Topic& target, std::uint64_t time_ms) const {
  const auto now = static_cast<std::int64_t>(time_ms);
  std::map<PartitionId, records::BatchBuilder> jobs;
  records::BatchBuilder tombstones;
  for (const Item& item : items_) {
    if (item.state != Item::State::ready) continue;
    records::Message job = item.job;
    job.time_ms = now;
    const std::size_t number = records::hash_of_key(job.key.value_or("")) % target.partitions.size();
    jobs.try_emplace(target.partitions[number]).first->second.add(job);
    tombstones.add({.key = item.id, .time_ms = now});
  }
  const auto finish = [](PartitionId partition, records::BatchBuilder& batch, bool has_one_time) {
    const std::uint32_t count = batch.count();
    return Firing::RecordBatch{partition, count, std::move(batch).finish(0, {.has_one_time = has_one_time})};
  };
  Firing firing{{}, finish(timers, tombstones, false)};
  for (auto& [partition, batch] : jobs)
    firing.jobs.push_back(finish(partition, batch, target.policy.rules.is_log_append_time));
  return firing;
}

}  // namespace bellwether::timers
