#include "storage/archive/chunk.hpp"

#include <algorithm>
#include <limits>

namespace bellwether::storage {

namespace {

// The version is the seed of a chunk's sum.
constexpr std::uint64_t chunk_version = 1;
constexpr unsigned record_batch_bit = 1;
constexpr unsigned copy_bit = 2;

void put_table(FieldWriter& out, const state::LiveTable& table) {
  out.put_all(table.index, static_cast<std::uint32_t>(table.ranges.size()));
  for (const state::LiveRange& range : table.ranges)
    out.put_all(number(range.id), number(range.partition), range.first, std::uint8_t{range.is_exempt});
}

std::optional<state::LiveTable> take_table(FieldReader& in) {
  state::LiveTable table{.index = in.take<Index>(), .ranges = {}};
  table.ranges.resize(take_count(in, 17));
  for (state::LiveRange& range : table.ranges) {
    range = {PartitionId{in.take<std::uint32_t>()}, PartitionId{in.take<std::uint32_t>()}, in.take<Offset>(),
             in.take<std::uint8_t>() != 0};
  }
  if (table.index == 0) return std::nullopt;
  return table;
}

bool is_in_order(const ArchiveChunk& chunk) {
  const std::vector<StoredBatch>& batches = chunk.batches;
  return chunk.from <= chunk.to && std::ranges::is_sorted(chunk.cut.dropped) &&
         std::ranges::is_sorted(batches, {}, &StoredBatch::index) &&
         (batches.empty() || (batches.front().index > chunk.from && batches.back().index <= chunk.to)) &&
         (!chunk.table || std::ranges::is_sorted(chunk.table->ranges, {}, &state::LiveRange::id));
}

}  // namespace

void Cut::raise_to(const Cut& other) {
  index = std::max(index, other.index);
  raise_offsets(dropped, other.dropped);
}

Offset offset_in(const state::NextOffsets& offsets, PartitionId partition) {
  const auto found = std::ranges::lower_bound(offsets, std::pair(partition, Offset{0}));
  return found != offsets.end() && found->first == partition ? found->second : 0;
}

void raise_offsets(state::NextOffsets& offsets, const state::NextOffsets& others) {
  if (others.empty()) return;
  state::NextOffsets both;
  std::ranges::merge(offsets, others, std::back_inserter(both));
  offsets.clear();
  for (const auto& item : both) {
    if (!offsets.empty() && offsets.back().first == item.first) offsets.pop_back();
    if (item.second > 0) offsets.push_back(item);
  }
}

Offset first_live(const state::LiveTable& table, const Cut& cut, PartitionId partition, Index index) {
  const Offset dropped = offset_in(cut.dropped, txn::partition_of(partition));
  if (const state::LiveRange* range = table.find(partition)) return std::max(range->first, dropped);
  // The partition may have been created after the table was made.
  if (index > table.index) return dropped;
  return std::numeric_limits<Offset>::max();
}

std::optional<Ballot> ballot_in(const Ballots& ballots, Index index) {
  const auto after = std::ranges::upper_bound(ballots, index, {}, &replication::BallotRuns::Run::first);
  if (after == ballots.begin()) return std::nullopt;
  return std::prev(after)->ballot;
}

void put_batch(FieldWriter& out, const StoredBatch& batch) {
  const unsigned flags =
      (batch.is_record_batch ? record_batch_bit : 0) | (batch.copied_ms != 0 ? copy_bit : 0);
  out.put_all(static_cast<std::uint8_t>(flags), number(batch.part), batch.offset, batch.count, batch.index,
              batch.time_ms);
  if (batch.copied_ms != 0) out.put(batch.copied_ms);
  out.put_long(batch.bytes.text());
}

Result<std::vector<StoredBatch>> take_batches(FieldReader& in, const Bytes& bytes) {
  std::vector<StoredBatch> batches;
  unsigned all_flags = 0;
  while (in.left() > 0) {
    const unsigned flags = in.take<std::uint8_t>();
    all_flags |= flags;
    StoredBatch& batch = batches.emplace_back();
    batch.part = PartitionId{in.take<std::uint32_t>()};
    batch.offset = in.take<Offset>();
    batch.count = in.take<std::uint32_t>();
    batch.is_record_batch = (flags & record_batch_bit) != 0;
    batch.index = in.take<Index>();
    batch.time_ms = in.take<std::uint64_t>();
    if ((flags & copy_bit) != 0) batch.copied_ms = in.take<std::uint64_t>();
    const std::size_t size = in.take_long_view().size();
    batch.bytes = bytes.slice(bytes.size() - in.left() - size, size);
  }
  if (!in.complete() || all_flags > (record_batch_bit | copy_bit))
    return failure(std::errc::bad_message, "archived batches are malformed");
  return batches;
}

Bytes encode_chunk(const ArchiveChunk& chunk) {
  FieldWriter out;
  out.put_all(chunk.from, chunk.to, chunk.cleaned_at, chunk.cut.index);
  put_offsets(out, chunk.cut.dropped);
  put_ballots(out, chunk.ballots);
  put_table(out, chunk.table.value_or(state::LiveTable()));
  for (const StoredBatch& batch : chunk.batches) put_batch(out, batch);
  return Bytes::of(seal_section(out.bytes(), chunk_version));
}

Result<ArchiveChunk> decode_chunk(const Bytes& bytes) {
  const auto body = open_section(bytes, chunk_version);
  if (!body) return std::unexpected(body.error());
  FieldReader in(body->span());
  ArchiveChunk chunk{.from = in.take<Index>(),
                     .to = in.take<Index>(),
                     .cleaned_at = in.take<Index>(),
                     .cut = {in.take<Index>(), take_offsets(in)},
                     .ballots = take_ballots(in),
                     .table = take_table(in)};
  auto batches = take_batches(in, *body);
  if (!batches) return std::unexpected(std::move(batches.error()));
  chunk.batches = *std::move(batches);
  if (!is_in_order(chunk)) return failure(std::errc::bad_message, "archived batches are out of order");
  return chunk;
}

}  // namespace bellwether::storage
