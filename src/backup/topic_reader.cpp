#include "backup/topic_reader.hpp"

#include <algorithm>
#include <future>
#include <memory>

#include "records/abort_filter.hpp"
#include "records/batch.hpp"
#include "storage/reading/group_picker.hpp"

namespace bellwether::backup {
namespace {

constexpr storage::GroupPicker::Limits read_limits{.bytes_max = 8 * limits::mib, .groups_max = 65'536};

// The last restorable entry after which a topic exists.
struct LastSeen {
  LogId id = no_log_id;
  Index index = 0;
  // A restore up to this time still has the topic.
  std::uint64_t until_ms = 0;
  std::uint64_t namesake_ms = 0;
};

Result<LastSeen> find_last_seen(Reader& from, const std::string& name) {
  const auto usable = usable_stretches(from.contents());
  if (!usable) return tl::unexpected(usable.error());
  LastSeen seen;
  for (const Stretch& stretch : *usable) {
    const auto base = from.snapshot(stretch.base).and_then(state_of);
    if (!base) return tl::unexpected(base.error());
    state::Tables tables = *base;
    const auto look = [&](Index index, std::uint64_t time_ms) {
      const state::NamedLog* topic = tables.logs().find(name);
      // A deletion may share its millisecond with the entry before it.
      if (topic == nullptr && index == seen.index + 1) seen.until_ms = std::min(seen.until_ms, time_ms);
      if (topic == nullptr || index < stretch.usable_at) return;
      seen = {topic->id, index, time_ms + 1, topic->id == seen.id ? seen.namesake_ms : seen.until_ms};
    };
    look(stretch.base, seen.until_ms);
    const auto read = from.for_each_entry(stretch, [&](Index index, const EntryPtr& entry) {
      tables.apply(index, *entry);
      look(index, entry->time_ms);
      return Result<void>();
    });
    if (!read) return tl::unexpected(read.error());
  }
  if (seen.index == 0) return failure(std::errc::invalid_argument, "the backup has no topic " + name);
  return seen;
}

}  // namespace

Result<TopicReader> TopicReader::open(Reader& from, const std::filesystem::path& scratch, LogLimit limit,
                                      const Progress& progress) {
  TopicReader reader;
  reader.name_ = limit.log;
  if (!limit.time_ms) {
    const auto seen = find_last_seen(from, limit.log);
    if (!seen) return tl::unexpected(seen.error());
    limit.last_entry = seen->index;
    reader.namesake_ms_ = seen->namesake_ms;
  }
  auto restored = restore(from, scratch, limit, progress);
  if (!restored) return tl::unexpected(std::move(restored.error()));
  reader.restored_ = *std::move(restored);
  auto log = storage::LogStore::open(scratch / "log", {.may_create = false}, {});
  if (!log) return tl::unexpected(std::move(log.error()));
  reader.log_ = *std::move(log);
  if (reader.state().logs().find(limit.log) == nullptr)
    return failure(std::errc::invalid_argument, "there was no topic " + limit.log + " at that time");
  return reader;
}

Result<std::vector<StoredGroup>> TopicReader::read_some(state::StoredRange& range) const {
  const storage::PartWant want{
      .part = range.id, .offset = range.first, .until = range.end, .bytes_left = read_limits.bytes_max};
  const auto picker = std::make_shared<storage::GroupPicker>(std::vector{want}, read_limits);
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> finished = done->get_future();
  log_.store->read_parts(picker, state().applied() + 1, [done] { done->set_value(); });
  finished.wait();
  if (!picker->damage().empty()) return failure(std::errc::io_error, picker->damage());
  range.first = picker->wants().front().offset;
  return std::move(picker->groups());
}

// A restore aborts the open transactions (TX16), so their batches go, too.
Result<void> TopicReader::keep_committed(const state::Part& part, std::vector<StoredGroup>& batches) const {
  records::AbortFilter filter(part.aborts_end);
  for (const StoredGroup& batch : batches) filter.add(batch);
  while (const auto from = filter.wants()) {
    state::StoredRange list{txn::abort_list_of(part.id), *from, part.aborts_end};
    const auto items = read_some(list);
    if (!items) return tl::unexpected(items.error());
    const auto takes = [&filter](const StoredGroup& item) { return !filter.wants() || filter.take(item); };
    if (items->empty() || !std::ranges::all_of(*items, takes))
      return failure(std::errc::bad_message, "the abort of a transaction is missing from the backup");
  }
  for (StoredGroup& batch : batches) filter.apply(batch);
  std::erase_if(batches, [&](const StoredGroup& batch) {
    if (!records::has_messages(batch)) return true;
    if (!batch.is_record_batch) return false;
    const auto header = records::read_header(batch.bytes.span());
    if (!header || !header->is_transactional) return false;
    const state::AddedPartition* open =
        state().transactions().find_added(static_cast<std::uint64_t>(header->producer_id), part.id);
    return open != nullptr && open->has_records() && batch.offset >= open->first;
  });
  return {};
}

Result<void> TopicReader::read(const state::Part& part, const Visit& visit) const {
  for (Offset offset = first_kept(part, restored_.cut); offset < part.next;) {
    state::StoredRange range = part.range_at(offset);
    const Offset first = range.first;
    auto batches = read_some(range);
    if (!batches) return tl::unexpected(std::move(batches.error()));
    if (auto kept = keep_committed(part, *batches); !kept) return kept;
    if (auto visited = visit(*batches, first); !visited) return visited;
    offset = range.first;
  }
  return {};
}

}  // namespace bellwether::backup
