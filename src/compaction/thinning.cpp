#include "compaction/thinning.hpp"

#include <utility>

#include "records/builder.hpp"
#include "state/batch_numbers.hpp"

namespace bellwether::compaction {
namespace {

StoredBatch rebuild(StoredBatch stored, const records::Unpacked& batch, std::span<const std::uint32_t> kept) {
  const std::uint32_t skipped = batch.offset_delta(kept.front());
  records::BatchBuilder builder;
  for (const std::uint32_t position : kept)
    builder.add(batch.message(position), batch.offset_delta(position) - skipped);
  records::BatchHeader header = batch.header();
  if (header.base_sequence >= 0) {
    const std::uint32_t sequence = static_cast<std::uint32_t>(header.base_sequence) + skipped;
    header.base_sequence = static_cast<std::int32_t>(sequence % state::batch_numbers_end);
  }
  stored.offset += skipped;
  stored.count = batch.offset_delta(kept.back()) - skipped + 1;
  stored.bytes = std::move(builder).finish(0, header);
  return stored;
}

// Timestamps are stored relative to the first record's, so the records may also grow before compression. Readers
// would then refuse a batch that was close to their limit.
bool stays_readable(const StoredBatch& rebuilt, const records::Unpacked& original) {
  return original.bytes() < records::unpacked_bytes_max / 2 ||
         records::Unpacked(rebuilt.bytes, rebuilt.count).is_readable();
}

}  // namespace

std::optional<std::vector<StoredBatch>> thin_out(const StoredBatch& stored, const records::Unpacked& batch,
                                                 std::span<const std::uint32_t> kept, std::size_t bytes_max) {
  if (kept.size() == batch.count()) return std::vector{stored};
  std::vector<StoredBatch> rebuilt;
  for (std::size_t count = kept.size(); !kept.empty();) {
    StoredBatch next = rebuild(stored, batch, kept.first(count));
    if (next.bytes.size() > bytes_max || !stays_readable(next, batch)) {
      if (count == 1) return std::nullopt;
      count /= 2;
      continue;
    }
    rebuilt.push_back(std::move(next));
    kept = kept.subspan(count);
    count = kept.size();
  }
  return rebuilt;
}

}  // namespace bellwether::compaction
