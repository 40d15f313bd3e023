#include "backup/survey.hpp"

#include <string>
#include <utility>

#include "storage/archive/manifest.hpp"
#include "storage/cleaner/batch_source.hpp"

namespace bellwether::backup {

Result<void> Surveyor::add(const storage::ArchiveChunk& chunk) {
  has_chunks_ = true;
  survey_.cut.raise_to(chunk.cut);
  count(chunk.batches);
  return {};
}

Result<void> Surveyor::add(const replication::SnapshotPtr& snapshot) {
  if (!has_chunks_) survey_.cut.raise_to(storage::manifest_after(snapshot).cut);
  offset_ = snapshot->next_offset();
  survey_.last_time_ms = 0;
  if (snapshot->index < base_) return {};
  // A store may take gigabytes, so the earlier one is freed first.
  survey_.state = state::State();
  return replication::decoded_state_of(*snapshot).transform(
      [this](state::State decoded) { survey_.state = std::move(decoded); });
}

Result<void> Surveyor::add(Index index, const Entry& entry) {
  storage::append_batches_of(index, entry, offset_, batches_);
  count(batches_);
  batches_.clear();
  survey_.last_time_ms = entry.time_ms;
  if (index <= base_ || (index == survey_.state.applied() + 1 && survey_.state.follow(index, entry)))
    return {};
  return failure(std::errc::bad_message,
                 "entry " + std::to_string(index) + " of the backup does not follow the ones before it");
}

void Surveyor::count(const std::vector<StoredBatch>& batches) {
  for (const StoredBatch& batch : batches) {
    survey_.sizes.add(batch);
    survey_.used_offsets.add(batch);
  }
}

Survey Surveyor::finish(std::uint64_t complete_to_ms) && {
  survey_.used_offsets.finish(survey_.state.logs(),
                              complete_to_ms != 0 ? complete_to_ms : survey_.last_time_ms);
  return std::move(survey_);
}

}  // namespace bellwether::backup
