#include "backup/topic_reader.hpp"

#include <algorithm>
#include <future>
#include <memory>

#include "backup/restore_point.hpp"
#include "records/abort_filter.hpp"
#include "records/batch.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::backup {
namespace {

constexpr storage::BatchPicker::Limits read_limits{.bytes_max = 8 * limits::mib, .batches_max = 65'536};

}  // namespace

Result<TopicReader> TopicReader::open(Reader& from, const std::filesystem::path& scratch, LogLimit limit,
                                      const Progress& progress, RestoreOptions options) {
  TopicReader reader;
  reader.name_ = options.only_topic = limit.log;
  if (!limit.time_ms) {
    const auto seen =
        options.last_seen ? Result<LastSeen>(*options.last_seen) : find_last_seen(from, limit.log);
    if (!seen) return std::unexpected(seen.error());
    limit.last_entry = seen->index;
    // The caller has searched without this bound.
    options.point.reset();
    reader.namesake_ms_ = seen->namesake_ms;
  }
  auto restored = restore(from, scratch, limit, progress, options);
  if (!restored) return std::unexpected(std::move(restored.error()));
  reader.restored_ = *std::move(restored);
  // The log brings its own copy of the state.
  reader.restored_.state = state::State();
  auto log = storage::LogStore::open(scratch / "log", {.may_create = false}, {});
  if (!log) return std::unexpected(std::move(log.error()));
  reader.log_ = *std::move(log);
  if (reader.state().logs().find(limit.log) == nullptr)
    return failure(std::errc::invalid_argument, "there was no topic " + limit.log + " at that time");
  return reader;
}

Result<std::vector<StoredBatch>> TopicReader::read_some(state::StoredRange& range) const {
  const storage::WantedPartition want{
      .partition = range.id, .offset = range.first, .until = range.end, .bytes_left = read_limits.bytes_max};
  const auto picker = std::make_shared<storage::BatchPicker>(std::vector{want}, read_limits);
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> finished = done->get_future();
  log_.store->read_parts(picker, state().applied() + 1, [done] { done->set_value(); });
  finished.wait();
  if (!picker->damage().empty()) return failure(std::errc::io_error, picker->damage());
  range.first = picker->wants().front().offset;
  return std::move(picker->batches());
}

// A restore aborts the open transactions (TX16), so their batches go, too.
Result<void> TopicReader::keep_committed(const state::Partition& partition,
                                         std::vector<StoredBatch>& batches) const {
  records::AbortFilter filter(partition.aborts_end);
  for (const StoredBatch& batch : batches) filter.add(batch);
  while (const auto from = filter.wants()) {
    state::StoredRange list{txn::abort_list_of(partition.id), *from, partition.aborts_end};
    const auto items = read_some(list);
    if (!items) return std::unexpected(items.error());
    const auto takes = [&filter](const StoredBatch& item) { return !filter.wants() || filter.take(item); };
    if (items->empty() || !std::ranges::all_of(*items, takes))
      return failure(std::errc::bad_message, "the abort of a transaction is missing from the backup");
  }
  for (StoredBatch& batch : batches) filter.apply(batch);
  std::erase_if(batches, [&](const StoredBatch& batch) {
    if (!records::has_messages(batch)) return true;
    if (!batch.is_record_batch) return false;
    const auto header = records::read_header(batch.bytes.span());
    if (!header || !header->is_transactional) return false;
    const state::AddedPartition* open =
        state().transactions().find_added(static_cast<std::uint64_t>(header->producer_id), partition.id);
    return open != nullptr && open->has_records() && batch.offset >= open->first;
  });
  return {};
}

Result<void> TopicReader::read(const state::Partition& partition, const Visit& visit) const {
  for (Offset offset = first_kept(partition, restored_.cut); offset < partition.next;) {
    state::StoredRange range = partition.range_at(offset);
    const Offset first = range.first;
    auto batches = read_some(range);
    if (!batches) return std::unexpected(std::move(batches.error()));
    if (auto kept = keep_committed(partition, *batches); !kept) return kept;
    if (auto visited = visit(*batches, first); !visited) return visited;
    offset = range.first;
  }
  return {};
}

}  // namespace bellwether::backup
