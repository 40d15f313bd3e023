#include "storage/cleaner/batch_source.hpp"

#include <algorithm>
#include <utility>

#include "storage/checkpoint/state_file.hpp"
#include "storage/cleaner/sparse_read.hpp"
#include "storage/format/piece_cutter.hpp"

namespace bellwether::storage {

namespace {

std::unexpected<Error> lacks_entry(Index index) {
  return failure(std::errc::invalid_argument, "this node does not have entry " + std::to_string(index));
}

Ballots ballots_between(const Ballots& ballots, Index from, Index to) {
  auto first = std::ranges::upper_bound(ballots, from, {}, &replication::BallotRuns::Run::first);
  if (first != ballots.begin()) --first;
  return {first, std::ranges::upper_bound(ballots, to, {}, &replication::BallotRuns::Run::first)};
}

}  // namespace

void append_batches_of(Index index, const Entry& entry, Offset& offset, std::vector<StoredBatch>& batches) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) {
    offset += entry.offset_count();
    return;
  }
  PieceCutter cutter(entry.encoded);
  std::size_t position = messages_position(*batch);
  for (const Group& group : batch->groups) {
    const Offset first =
        group.part == messages_part ? std::exchange(offset, offset + group.count) : group.offset;
    batches.push_back(stored_group_of(group, first, index, entry));
    batches.back().bytes = cutter.cut(std::exchange(position, position + group.bytes), group.bytes);
  }
}

Result<ArchiveChunk> BatchSource::read(const Manifest& manifest, const state::LiveTable& table, Index settled,
                                       Index from, Index to, std::size_t bytes_max) {
  if (from >= std::max(manifest.end, settled)) return lacks_entry(from + 1);
  auto chunk = from < manifest.end ? read_archive(manifest, from, std::min(to, manifest.end), bytes_max)
                                   : read_log(manifest.cut, table, from, std::min(to, settled), bytes_max);
  if (!chunk) return chunk;
  const std::size_t left_out = std::erase_if(chunk->batches, [&](const StoredBatch& batch) {
    return batch.next() <= first_live(table, manifest.cut, batch.part, batch.index);
  });
  chunk->ballots = ballots_between(from < manifest.end ? manifest.ballots : chunk->ballots, from, chunk->to);
  // A backup cannot be restored to an earlier entry, so the table counts only if it has mattered (RT20).
  chunk->cleaned_at = std::max({chunk->cleaned_at, manifest.cleaned_at, left_out > 0 ? table.index : 0});
  if (manifest.cut.index > from) chunk->cut = manifest.cut;
  return chunk;
}

Result<ArchiveChunk> BatchSource::read_archive(const Manifest& manifest, Index from, Index to,
                                               std::size_t bytes_max) {
  const auto file = std::ranges::upper_bound(manifest.files, from, {}, &PackedFile::to);
  if (file == manifest.files.end() || file->from >= to) return ArchiveChunk{.from = from, .to = to};
  auto chunk = PackedReader(files_.folder(), *file).read(from, to, bytes_max);
  if (!chunk) files_.archive().on_damage(file->id, chunk.error().what);
  read_bytes_ += std::min<std::uint64_t>(bytes_max, file->bytes);
  return chunk;
}

Result<ArchiveChunk> BatchSource::read_log(const Cut& cut, const state::LiveTable& table, Index from,
                                           Index to, std::size_t bytes_max) {
  const auto ballots = ballots_from(from);
  if (!ballots) return std::unexpected(ballots.error());
  const auto found = files_.map().holding(from + 1);
  if (!found || found->place.live_end <= from + 1) return lacks_entry(from + 1);
  ArchiveChunk chunk{.from = from, .to = std::min({to, found->place.live_end - 1, ballots->last()})};
  chunk.ballots = {{ballots->base().index, ballots->base().ballot}};
  std::ranges::copy(ballots->runs(), std::back_inserter(chunk.ballots));

  // Only the newest segment comes with a run, and its index is not complete yet.
  if (auto live = found->run ? std::nullopt : usage_of(found->place, from)) {
    const std::size_t dead_lines = std::erase_if(live->lines, [&, last = live->to](const UsageLine& line) {
      return line.next <= first_live(table, cut, line.partition, last);
    });
    if (auto sparse =
            read_sparsely(entries(), found->place, *live, *ballots, {from + 1, chunk.to + 1}, bytes_max)) {
      read_bytes_ += sparse->cost_bytes;
      chunk.to = sparse->to;
      chunk.batches = std::move(sparse->batches);
      if (dead_lines > 0) chunk.cleaned_at = table.index;
      return chunk;
    }
  }

  auto read = read_entries(from, chunk.to, bytes_max);
  if (!read) return std::unexpected(std::move(read.error()));
  chunk.to = from;
  for (const EntryPtr& entry : read->entries) {
    if (!ballots->has(++chunk.to, entry->ballot)) return lacks_entry(chunk.to);
    append_batches_of(chunk.to, *entry, read->offset, chunk.batches);
  }
  return chunk;
}

// A base whose checkpoint is damaged moves on without waiting for the archive. The segments stay then, and the
// new base's checkpoint still has their ballots.
Result<replication::BallotRuns> BatchSource::ballots_from(Index from) {
  replication::BallotRuns ballots = files_.map().ballots();
  if (ballots.base().index > from) {
    if (before_base_.last() != ballots.base().index) {
      const auto base = open_checked(files_.folder(), files_.id(), ballots.base().index);
      if (!base) return std::unexpected(base.error());
      before_base_ = base->front().ballots;
    }
    ballots = before_base_;
  }
  if (ballots.base().index > from || ballots.last() <= from) return lacks_entry(from + 1);
  return ballots;
}

EntryReader& BatchSource::entries() {
  if (!entries_) entries_.emplace(files_.folder(), files_.map(), SegmentIndexes::OnRebuilt());
  return *entries_;
}

Result<EntriesFrom> BatchSource::read_entries(Index from, Index to, std::size_t bytes_max) {
  auto read = entries().read_for_archive(from + 1, to + 1, bytes_max);
  if (!read) return read;
  for (const EntryPtr& entry : read->entries) read_bytes_ += entry->encoded_bytes;
  return read;
}

std::optional<Usage> BatchSource::usage_of(const SegmentPlace& segment, Index from) {
  const SegmentHeader& header = segment.header;
  from = std::max(from, segment.first.index - 1);
  if (from + 1 >= segment.live_end) return Usage();
  // A start has an empty tally of the last segment that it has skipped, which must not replace the file.
  if (auto tallied = files_.map().take_usage(header.number); tallied && tallied->is_exact && tallied->to > 0)
    save(header, *std::move(tallied));

  Result<Usage> usage;
  if (const auto kept = unsaved_.find(header.number); kept != unsaved_.end()) {
    usage = kept->second;
  } else if (const auto disk = files_.folder().open(usage_name(header.number))) {
    usage = read_section(**disk, 0, static_cast<std::uint64_t>(header.file)).and_then(decode_usage);
  }
  // A later segment may have truncated this one.
  if (!usage || usage->from > from || usage->to + 1 != segment.live_end) return std::nullopt;
  return *std::move(usage);
}

// The file is only a cache with a checksum, so it needs no sync.
void BatchSource::save(const SegmentHeader& segment, Usage usage) {
  unsaved_.erase(unsaved_.begin(), unsaved_.lower_bound(files_.map().segments().front().header.number));
  unsaved_.erase(segment.number);
  const std::string section = seal_section(encode_usage(usage), static_cast<std::uint64_t>(segment.file));
  const Piece piece = piece_of(section);
  const auto disk = files_.folder().create(usage_name(segment.number));
  if (!disk || !(*disk)->write(0, {&piece, 1})) unsaved_.emplace(segment.number, std::move(usage));
}

Result<bool> BatchSource::scan(const SegmentPlace& segment, Index from) {
  if (scan_.segment != segment.header.number)
    scan_ = {.segment = segment.header.number, .position = std::max(from, segment.first.index - 1)};
  auto read = read_entries(scan_.position, segment.live_end - 1, chunk_bytes_);
  if (!read) {
    scan_ = {};
    return std::unexpected(std::move(read.error()));
  }
  for (const EntryPtr& entry : read->entries) {
    scan_.tally.add(++scan_.position, *entry, read->offset);
    read->offset += entry->offset_count();
  }
  if (scan_.position + 1 < segment.live_end) return false;
  save(segment.header, std::exchange(scan_, {}).tally.usage());
  return true;
}

}  // namespace bellwether::storage
