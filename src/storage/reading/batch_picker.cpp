#include "storage/reading/batch_picker.hpp"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>
#include <variant>

#include "protocol/limits.hpp"
#include "storage/format/piece_cutter.hpp"

namespace bellwether::storage {
namespace {

constexpr std::size_t kept_alive_ratio_max = 4;
constexpr std::size_t copied_batch_bytes_max = 256 * limits::kib;
// At the leader each batch has a buffer of its own, so joining batches may copy them.
constexpr std::size_t run_bytes_max = 64 * limits::kib;
constexpr std::uint64_t work_of_an_entry = 16;
constexpr std::uint64_t work_of_a_pick = 8;
constexpr std::uint64_t copied_bytes_per_work = 64;

bool is_most_of(std::size_t bytes, std::size_t buffer_bytes) {
  return bytes >= buffer_bytes - buffer_bytes / kept_alive_ratio_max;
}

}  // namespace

BatchPicker::BatchPicker(std::vector<WantedPartition> wants, const Limits& limits)
    : wants_(std::move(wants)), limits_(limits) {
  if (!std::ranges::is_sorted(wants_, {}, &WantedPartition::partition))
    std::ranges::stable_sort(wants_, {}, &WantedPartition::partition);
  wants_.erase(std::ranges::unique(wants_, {}, &WantedPartition::partition).begin(), wants_.end());
}

WantedPartition* BatchPicker::find(PartitionId partition) {
  const auto found = std::ranges::lower_bound(wants_, partition, {}, &WantedPartition::partition);
  return found == wants_.end() || found->partition != partition ? nullptr : &*found;
}

void BatchPicker::take(Index index, const Entry& entry, std::optional<Offset> offset,
                       std::size_t kept_alive_bytes, Source source) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  work_ += work_of_an_entry;
  if (batch == nullptr) return;
  work_ += batch->groups.size();
  std::size_t end = messages_position(*batch);
  PieceCutter cutter(entry.encoded);
  const std::size_t batches_before = batches_.size();
  const std::size_t bytes_before = bytes_;
  // The last batch that was picked has these bytes of the entry. They are sliced out once the batch can no longer grow.
  std::size_t run_begin = 0;
  std::size_t run_end = 0;
  const auto cut_run = [&] {
    if (limits_.wants_bytes && batches_.size() > batches_before)
      batches_.back().bytes = cutter.cut(run_begin, run_end - run_begin);
  };
  for (auto group = batch->groups.begin(); group != batch->groups.end() && !is_full_; ++group) {
    const std::size_t position = std::exchange(end, end + group->bytes);
    const bool is_named = group->part != messages_part;
    if (!is_named && !offset) continue;
    const Offset first = is_named ? group->offset : std::exchange(*offset, *offset + group->count);
    WantedPartition* const want = find(group->part);
    if (want == nullptr) continue;
    StoredBatch stored = stored_group_of(*group, first, index, entry);
    if (!admits(*want, stored, group->bytes)) continue;
    count(*want, stored, group->bytes);
    if (position == run_end && continues_run(stored, end - run_begin)) {
      batches_.back().count += stored.count;
      run_end = end;
      continue;
    }
    cut_run();
    run_begin = position;
    run_end = end;
    batches_.push_back(std::move(stored));
    is_full_ = batches_.size() >= limits_.batches_max;
    work_ += work_of_a_pick;
  }
  cut_run();
  if (limits_.wants_bytes) copy_if_small(batches_before, bytes_ - bytes_before, kept_alive_bytes, source);
}

bool BatchPicker::continues_run(const StoredBatch& batch, std::size_t run_bytes) const {
  if (!limits_.wants_runs || batches_.empty() || run_bytes > run_bytes_max) return false;
  const StoredBatch& run = batches_.back();
  return run.index == batch.index && run.part == batch.part && run.next() == batch.offset &&
         run.time_ms == batch.time_ms && !run.is_record_batch && !batch.is_record_batch;
}

bool BatchPicker::admits(WantedPartition& want, const StoredBatch& batch, std::size_t bytes) {
  if (!want.wants_more() || batch.next() <= want.offset || batch.count == 0) return false;
  // A gap may end at the last stable offset, and the batch after it must not be read (TX9).
  if (batch.offset >= want.until) {
    want.offset = want.until;
    return false;
  }
  if (batch.time_ms < want.since_ms || batch.time_ms > want.until_ms) {
    want.offset = batch.next();
    return false;
  }
  return fits(want, bytes);
}

bool BatchPicker::fits(WantedPartition& want, std::size_t bytes) {
  if (want.has_batch && bytes > want.bytes_left) {
    want.state = WantedPartition::State::full;
    return false;
  }
  if (!batches_.empty() && bytes_ + bytes > limits_.bytes_max) {
    is_full_ = true;
    return false;
  }
  return true;
}

void BatchPicker::add(WantedPartition& want, StoredBatch batch, std::size_t bytes) {
  count(want, batch, bytes);
  batches_.push_back(std::move(batch));
  is_full_ = batches_.size() >= limits_.batches_max;
}

void BatchPicker::count(WantedPartition& want, const StoredBatch& batch, std::size_t bytes) {
  bytes_ += bytes;
  want.bytes_left -= std::min(want.bytes_left, bytes);
  want.offset = batch.next();
  want.has_batch = true;
  if (want.bytes_left == 0) want.state = WantedPartition::State::full;
}

// The budget for reads counts only the batches (LG14), so batches from the disk may keep little else alive. The reader thread copies
// them, and has just read and hashed the whole entry, which took longer.
void BatchPicker::copy_if_small(std::size_t first_batch, std::size_t bytes, std::size_t kept_alive_bytes,
                                Source source) {
  if (source == Source::disk ? is_most_of(bytes, kept_alive_bytes)
                             : bytes >= kept_alive_bytes / kept_alive_ratio_max)
    return;
  for (std::size_t at = first_batch; at < batches_.size(); ++at) {
    Bytes& shared = batches_[at].bytes;
    if (source == Source::cache && shared.size() > copied_batch_bytes_max) continue;
    shared = Bytes::copy_of(shared.text());
    work_ += shared.size() / copied_bytes_per_work;
  }
}

void BatchPicker::copy_unless_filling(const Bytes& buffer, std::size_t first_batch) {
  if (buffer.empty()) return;
  const auto is_inside = [&buffer](const StoredBatch& batch) {
    return std::less_equal()(buffer.data(), batch.bytes.data()) &&
           std::less()(batch.bytes.data(), buffer.data() + buffer.size());
  };
  const auto later = std::span(batches_).subspan(first_batch);
  std::size_t bytes = 0;
  for (const StoredBatch& batch : later) bytes += is_inside(batch) ? batch.bytes.size() : 0;
  if (is_most_of(bytes, buffer.size())) return;
  for (StoredBatch& batch : later) {
    if (is_inside(batch)) batch.bytes = Bytes::copy_of(batch.bytes.text());
  }
}

void BatchPicker::give_up(WantedPartition& want, const std::string& why) {
  want.state = WantedPartition::State::unreadable;
  if (damage_.empty()) damage_ = why;
}

}  // namespace bellwether::storage
