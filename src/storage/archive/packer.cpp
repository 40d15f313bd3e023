#include "storage/archive/packer.hpp"

#include <algorithm>

#include "base/assert.hpp"

namespace bellwether::storage {

Packer::Packer(Archive& archive, Index from, std::uint64_t seed, std::size_t block_bytes)
    : archive_(archive),
      next_(*archive.manifest()),
      from_(from),
      position_(from),
      writer_(archive.folder(), {.id = archive.new_file_id(), .seed = seed, .from = from}, block_bytes) {}

bool Packer::is_of_another_history(const ArchiveChunk& chunk) const {
  const Index last_shared = std::min(chunk.to, next_.end);
  const auto own = ballot_in(next_.ballots, last_shared);
  const auto other = ballot_in(chunk.ballots, last_shared);
  return own && other && *own != *other;
}

Result<void> Packer::add(const ArchiveChunk& chunk, const state::LiveTable& table, Pace pace) {
  BELLWETHER_ASSERT(chunk.from == position_);
  next_.cut.raise_to(chunk.cut);
  std::size_t left_out = chunk.batches.size();
  for (const StoredBatch& batch : chunk.batches) {
    if (batch.next() <= first_live(table, next_.cut, batch.part, batch.index)) continue;
    auto added = writer_.add(batch);
    if (added && pace != Pace::full_speed) added = writer_.write_back();
    if (!added) return added;
    --left_out;
  }
  if (chunk.to > next_.end) add_ballots(chunk);
  if (position_ == from_ && table.index >= std::max(next_.end, next_.cut.index)) {
    const auto is_removed = [&](const auto& item) { return table.find(item.first) == nullptr; };
    left_out += std::erase_if(next_.next_offsets, is_removed);
    left_out += std::erase_if(next_.cut.dropped, is_removed);
  }
  next_.cleaned_at = std::max({next_.cleaned_at, chunk.cleaned_at, left_out > 0 ? table.index : 0});
  position_ = chunk.to;
  next_.end = std::max(next_.end, chunk.to);
  return {};
}

void Packer::add_ballots(const ArchiveChunk& chunk) {
  Ballots& ballots = next_.ballots;
  // The last run would otherwise seem to go on through the entries whose ballots the sender does not know.
  if (!ballot_in(chunk.ballots, next_.end + 1)) ballots.clear();
  for (const auto& run : chunk.ballots) {
    if (ballots.empty() || run.first > next_.end) ballots.push_back(run);
  }
  if (ballots.size() > Manifest::ballots_max)
    ballots.erase(ballots.begin(), ballots.end() - Manifest::ballots_max);
}

Result<void> Packer::commit() {
  std::vector<PackedFile>& files = next_.files;
  const auto after = files.erase(std::ranges::upper_bound(files, from_, {}, &PackedFile::to),
                                 std::ranges::upper_bound(files, position_, {}, &PackedFile::to));
  BELLWETHER_ASSERT(after == files.end() || after->from >= position_);
  if (bytes() > 0) {
    const auto file = writer_.finish(position_);
    if (!file) return std::unexpected(file.error());
    files.insert(after, *file);
    raise_offsets(next_.next_offsets, writer_.next_offsets());
  }
  return archive_.commit(std::move(next_));
}

}  // namespace bellwether::storage
