#include "storage/archive/after_reset.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "replication/reset.hpp"
#include "storage/archive/archive.hpp"

namespace bellwether::storage {

namespace {

// The reset has decided entries that the old cluster may have replaced, so only the ballot can tell.
bool ends_within(const Manifest& manifest, const replication::BallotRuns& log) {
  if (manifest.end <= log.base().index) return true;
  const auto ballot = ballot_in(manifest.ballots, manifest.end);
  return ballot && log.has(manifest.end, *ballot);
}

Result<void> end_archive_at(Index end, Archive& archive, Manifest& manifest, std::uint64_t seed) {
  manifest.end = end;
  std::erase_if(manifest.ballots, [end](const auto& run) { return run.first > end; });
  std::erase_if(manifest.files, [end](const PackedFile& file) { return file.from >= end; });
  if (manifest.files.empty() || manifest.files.back().to <= end) return {};

  PackedReader reader(archive.folder(), manifest.files.back());
  manifest.files.pop_back();
  Index position = reader.file().from;
  PackedWriter writer(archive.folder(), {.id = archive.new_file_id(), .seed = seed, .from = position},
                      PackedWriter::usual_block_bytes);
  while (position < end) {
    const auto chunk = reader.read(position, end, limits::mib);
    if (!chunk) return std::unexpected(chunk.error());
    for (const StoredBatch& batch : chunk->batches) {
      if (auto added = writer.add(batch); !added) return added;
    }
    position = chunk->to;
  }
  if (writer.bytes() == 0) return {};
  return writer.finish(end).transform([&](const PackedFile& file) { manifest.files.push_back(file); });
}

void lower_cut(Cut& cut, const state::Tables& after) {
  cut.index = std::min(cut.index, after.applied());
  std::map<PartitionId, Offset> ends;
  for (const auto& [id, next] : after.logs().ends_of_all()) {
    const state::Partition& partition = *after.logs().find(id);
    ends[id] = after.end_before_reset(partition);
    for (const state::Generation& copy : {partition.new_copy, partition.old_copy}) {
      if (copy.exists()) ends[copy.id] = copy.end;
    }
  }
  for (auto& [id, offset] : cut.dropped) offset = std::min(offset, ends[id]);
  std::erase_if(cut.dropped, [](const auto& item) { return item.second == 0; });
}

}  // namespace

Result<void> fit_archive_after_reset(Folder& folder, StorageId id, const replication::StableState& log,
                                     std::uint64_t seed) {
  const auto archive = Archive::open(folder, id);
  if (!archive) return std::unexpected(archive.error());
  if (!(*archive)->manifest()) return {};
  Manifest next = *(*archive)->manifest();
  if (!ends_within(next, log.ballots())) {
    if (auto ended = end_archive_at(log.ballots().base().index, **archive, next, seed); !ended) return ended;
  }
  next.cleaned_at = std::min(next.cleaned_at, log.last());
  lower_cut(next.cut, replication::tail_state_of(log));
  return (*archive)->replace(std::move(next));
}

}  // namespace bellwether::storage
