#include "backup/restored_batches.hpp"

#include <algorithm>
#include <optional>
#include <set>

#include "base/random_name.hpp"
#include "storage/archive/packer.hpp"
#include "storage/cleaner/batch_source.hpp"
#include "storage/segment_list.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t packed_file_bytes = 64 * limits::mib;

// Visits everything up to the entry `last`, which is not inside a gap. Each entry becomes a chunk.
Result<void> read_as_chunks(Reader& from, Index last, const VisitChunk& visit, const Progress& progress) {
  Offset offset = 0;
  storage::ArchiveChunk chunk;
  Reader::Visitor visitor{.on_chunk = visit};
  visitor.on_snapshot = [&](const replication::SnapshotPtr& snapshot) {
    offset = snapshot->next_offset();
    chunk.ballots.clear();
    return Result<void>();
  };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) {
    chunk.from = index - 1;
    chunk.to = index;
    if (storage::ballot_in(chunk.ballots, index) != entry->ballot) chunk.ballots = {{index, entry->ballot}};
    chunk.batches.clear();
    storage::append_batches_of(index, *entry, offset, chunk.batches);
    return visit(chunk);
  };
  return from.read(last, visitor, progress);
}

}  // namespace

Result<storage::Cut> restore_archive(Reader& from, const std::filesystem::path& log,
                                     const state::LiveTable& table, const Progress& progress) {
  storage::PosixFolder folder(log);
  const auto segments = storage::list_segments(folder);
  if (!segments) return tl::unexpected(segments.error());
  const auto opened = storage::Archive::open(folder, segments->front().header.log);
  if (!opened) return tl::unexpected(opened.error());
  storage::Archive& archive = **opened;

  std::optional<storage::Packer> packer;
  const auto pack = [&](const storage::ArchiveChunk& chunk) {
    if (!packer) packer.emplace(archive, chunk.from, random_number());
    auto packed = packer->add(chunk, table);
    if (!packed || (packer->bytes() < packed_file_bytes && chunk.to < table.index)) return packed;
    packed = packer->commit();
    packer.reset();
    return packed;
  };
  return from.snapshot(from.contents().base)
      .and_then(
          [&](const replication::SnapshotPtr& base) { return archive.commit(storage::manifest_after(base)); })
      .and_then([&] { return read_as_chunks(from, table.index, pack, progress); })
      .map([&] { return archive.manifest()->cut; });
}

Result<std::vector<std::string>> find_expired_topics(Reader& from, const state::Tables& restored,
                                                     std::uint64_t now_ms, const Progress& progress) {
  const state::Topics& topics = restored.logs();
  const auto expires = [now_ms](const state::Topic& topic) {
    return topic.policy.deletes && topic.retain_ms > 0 && topic.retain_ms < now_ms;
  };
  if (std::ranges::none_of(topics.all(), expires, &state::Topics::ByName::value_type::second)) return {};

  const state::LiveTable table = state::live_table_of(restored);
  std::set<std::string> names;
  const auto examine = [&](const storage::ArchiveChunk& chunk) {
    for (const StoredBatch& batch : chunk.batches) {
      const state::LiveRange* range = table.find(batch.part);
      if (range == nullptr || batch.next() <= range->first) continue;
      const state::Topic& topic = *topics.find(topics.find(range->partition)->topic_id);
      if (expires(topic) && batch.time_ms < now_ms - topic.retain_ms) names.insert(topic.name);
    }
    return Result<void>();
  };
  return read_as_chunks(from, table.index, examine, progress).map([&] {
    return std::vector(names.begin(), names.end());
  });
}

}  // namespace bellwether::backup
