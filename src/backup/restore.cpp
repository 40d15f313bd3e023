#include "backup/restore.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "backup/log_filler.hpp"
#include "backup/new_epoch.hpp"
#include "backup/restored_batches.hpp"
#include "base/random_name.hpp"
#include "base/size_text.hpp"
#include "base/wall_clock.hpp"
#include "replication/reset.hpp"
#include "state/state_pieces.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/files/private_directory.hpp"

namespace bellwether::backup {
namespace {

namespace fs = std::filesystem;

constexpr const char* mark_name = "restoring";
constexpr const char* bucket_note_name = "restored-from-bucket";
// The node corrects it when it leads for the first time: nobody can know before where it will listen.
constexpr const char* address_before_start = "127.0.0.1:8001";

// Returns the progress of one of the passes over the backup.
Progress partition_of(const Progress& progress, double from, double to) {
  if (!progress) return {};
  return [=](double share) { progress(from + share * (to - from)); };
}

// The state is encoded once to learn its size and again for the disk, so that its bytes are never all in memory.
replication::SnapshotPtr snapshot_of(const state::State& state, Ballot ballot) {
  replication::StoredState stored{.next_offset = state.next_offset(),
                                  .next_offsets = state.logs().next_offsets()};
  const auto open = state::encode_in_pieces(state);
  const state::Pieces pieces = open();
  for (auto piece = pieces(); piece && !piece->empty(); piece = pieces()) stored.bytes += piece->size();
  return std::make_shared<const replication::Snapshot>(replication::Snapshot{
      .index = state.applied(), .ballot = ballot, .state = {}, .stored = std::move(stored), .open = open});
}

// The lists of blocks add to the packed files, and an empty log has its first segment and a spare one.
std::uint64_t space_for(std::uint64_t live_bytes, const replication::Snapshot& base) {
  return live_bytes + live_bytes / 100 + base.state_bytes() + 2 * storage::LogOptions::usual_segment_bytes;
}

Result<void> check_space(const fs::path& directory, std::uint64_t needed) {
  std::error_code error;
  fs::path existing = fs::absolute(directory, error);
  while (!fs::exists(existing, error) && existing.has_relative_path()) existing = existing.parent_path();
  std::uint64_t available = fs::space(existing, error).available;
  if (error) return {};
  // The files of an interrupted restore are about to be removed.
  for (const auto& file : fs::directory_iterator(directory / "log", error)) {
    if (const std::uint64_t bytes = file.file_size(error); !error) available += bytes;
  }
  if (available >= needed) return {};
  return failure(std::errc::no_space_on_device, "the restore needs " + size_in_words(needed) +
                                                    " on the disk of " + existing.string() + ", which has " +
                                                    size_in_words(available));
}

// Computes the state of the new cluster in memory, and which batches belong to it.
class Restoration {
 public:
  Restoration(Reader& from, const LogLimit& limit, Survey survey)
      : from_(from),
        limit_(limit),
        sizes_(std::move(survey.sizes)),
        used_offsets_(std::move(survey.used_offsets)),
        plan_{.cut = std::move(survey.cut)},
        reached_ms_(replication::time_reached_by_counters(survey.state, survey.state.store().revision())) {
    restored_.state = std::move(survey.state);
    restored_.last_time_ms = survey.last_time_ms;
  }

  // Goes back from the backup's last state to the one at the limit.
  Result<void> go_to(const RestorePoint& point) {
    const bool is_whole =
        !limit_.offset && !limit_.time_ms &&
        std::min(point.stretch.last, limit_.last_entry.value_or(point.stretch.last)) == state_.applied();
    if (!is_whole) {
      const state::Revoked revoked = state_.store().revoked();
      const state::Topics topics = state_.logs();
      if (auto replayed = replay(point); !replayed) return replayed;
      revocations_.collect(revoked, state_.store().revoked());
      note_repeated_offsets(topics);
    }
    if (state_.applied() == 0)
      return failure(std::errc::invalid_argument, "nothing was stored as early as that");
    revocations_.collect(limit_.revoked_later, state_.store().revoked());
    plan_.last = state_.applied();
    if (plan_.cut.index > plan_.last) plan_.cut = {};
    return {};
  }

  // This is F1 for a node that the former cluster did not have.
  Result<storage::Identity> found_cluster(const RestoreOptions& options) {
    const auto chosen =
        choose_epoch(reached_ms_, std::max(options.written_ms, from_.contents().complete_to_ms),
                     options.accepts_clock || !options.only_topic.empty());
    if (!chosen) return std::unexpected(chosen.error());
    restored_.doubts_clock = chosen->doubts_clock;
    used_offsets_.update(options.used_later);
    auto skips = used_offsets_.skips_for(state_.logs(), options.skip_rule, chosen->epoch);
    if (!skips) return std::unexpected(std::move(skips.error()));
    restored_.skips = *std::move(skips);
    storage::Identity identity;
    identity.cluster = random_name();
    identity.key = random_name();
    identity.token = random_name();
    identity.id = state_.members().next_id();
    identity.epoch = chosen->epoch;
    identity.is_closed = from_.contents().is_closed;
    plan_.ballot = {.round = from_.contents().last_ballot.round + 1, .priority = 0, .id = identity.id};
    ResetCluster reset{.cluster = identity.cluster,
                       .former = state_.cluster(),
                       .id = identity.id,
                       .token = identity.token,
                       .address = address_before_start};
    replication::set_dated_epoch(reset, identity.epoch, restored_.skips);
    add(reset);
    if (options.retention == TopicRetention::remove) remove_retentions();
    if (revocations_.count() > 0) apply(revocations_.as_entry(state_.applied() + 1, plan_.ballot, now_ms_));
    if (const EntryPtr moves = replication::entry_that_moves_places(state_, plan_.ballot, now_ms_))
      apply(moves);
    base_ = snapshot_of(state_, plan_.ballot);
    return identity;
  }

  // Chooses the batches to copy, and returns the disk space that the directory needs.
  std::uint64_t plan_archive(const RestoreOptions& options) {
    plan_.table = state::live_table_of(state_);
    const state::Topics& topics = state_.logs();
    std::erase_if(plan_.table.ranges, [&](const state::LiveRange& range) {
      return !options.only_topic.empty() &&
             topics.find(topics.find(range.partition)->topic_id)->name != options.only_topic;
    });
    state::LiveTable counted{.index = plan_.last, .ranges = plan_.table.ranges};
    const std::uint64_t live_bytes = sizes_.live_bytes(counted, plan_.cut);
    if (options.retain_bytes) {
      std::erase_if(counted.ranges, [](const state::LiveRange& range) { return range.is_exempt; });
      const std::uint64_t limited_bytes = sizes_.live_bytes(counted, plan_.cut);
      plan_.excess_bytes = limited_bytes - std::min(limited_bytes, *options.retain_bytes);
    }
    return space_for(live_bytes - plan_.excess_bytes, *base_);
  }

  Result<Restored> write(const fs::path& log, const Progress& progress) && {
    if (auto written = write_base(log); !written) return std::unexpected(std::move(written.error()));
    auto archive = restore_archive(from_, log, plan_, state_.logs(), progress);
    if (!archive) return std::unexpected(std::move(archive.error()));
    restored_.cluster = state_.cluster();
    restored_.cut = std::move(archive->cut);
    restored_.expired_topics = std::move(archive->expired_topics);
    restored_.next_offset = state_.end_before_reset(state_.logs().messages());
    restored_.first_offset =
        std::min(first_kept(state_.logs().messages(), restored_.cut), restored_.next_offset);
    restored_.named_topics = state_.logs().all().size() - 1;
    restored_.later_revocations = revocations_.count();
    restored_.lost_revocations = revocations_.missing_from(state_.store().revoked());
    return std::move(restored_);
  }

 private:
  void apply(const EntryPtr& entry) { state_.apply(state_.applied() + 1, *entry); }
  void add(EntryContent content) {
    apply(make_entry(state_.applied() + 1, plan_.ballot, now_ms_, std::move(content)));
  }

  // Applies the entries of the stretch up to the limit, and collects the revocations after it.
  Result<void> replay(const RestorePoint& point) {
    // A store may take gigabytes, so the later one is freed first.
    state_ = state::State();
    auto base = from_.snapshot(point.stretch.base).and_then(state_of);
    if (!base) return std::unexpected(std::move(base.error()));
    state_ = *std::move(base);
    restored_.last_time_ms = 0;
    bool is_over = false;
    bool is_limit_reached = false;
    // The end is noted after every entry, because the topic may be deleted later.
    Offset partition_end = 0;
    const auto note_partition_end = [&] {
      if (const state::Partition* partition = state_.logs().find(point.partition))
        partition_end = partition->next;
    };
    note_partition_end();
    auto read = from_.for_each_entry(point.stretch, [&](Index index, const EntryPtr& entry) -> Result<void> {
      const EntryPtr kept =
          is_over ? nullptr : within(limit_, point.partition, index, entry, state_.next_offset());
      if (!is_over && kept != entry) is_limit_reached = index <= limit_.last_entry.value_or(index);
      is_over = is_over || kept != entry;
      if (is_over) revocations_.collect(*entry);
      if (!kept) return {};
      if (kept != entry) plan_.shortened = kept;
      restored_.last_time_ms = kept->time_ms;
      apply(kept);
      note_partition_end();
      return {};
    });
    if (!is_limit_reached && limit_.offset > partition_end) restored_.end_before_limit = partition_end;
    return read;
  }

  void note_repeated_offsets(const state::Topics& later) {
    for (const auto& [name, topic] : later.all()) {
      const state::Topic* kept = state_.logs().find(name);
      if (kept == nullptr || kept->partitions.size() < topic.partitions.size())
        restored_.topics_that_repeat_offsets.push_back(name);
    }
  }

  void remove_retentions() {
    const state::Topics::ByName before = state_.logs().all();
    for (const auto& [name, topic] : before) {
      if (topic.retain_ms == 0 && !topic.policy.retain_bytes) continue;
      add(SetLog{.name = name,
                 .parts = static_cast<std::uint32_t>(topic.partitions.size()),
                 .configs = edit_configs(topic.configs, config_edit("retention.bytes", std::nullopt))});
      restored_.removed_retentions.push_back(name);
    }
  }

  // The promise marks the log as used, so that no start takes an interrupted restore for a new node.
  Result<void> write_base(const fs::path& path) const {
    const auto log = LogFiller::create(path);
    if (!log) return std::unexpected(log.error());
    auto written = (*log)->write(replication::PromiseRecord{plan_.ballot});
    if (written) written = (*log)->write(replication::InstallRecord{base_});
    return written ? (*log)->finish() : written;
  }

  Reader& from_;
  const LogLimit& limit_;
  const LiveSizes sizes_;
  UsedOffsets used_offsets_;
  ArchivePlan plan_;
  // The counters had reached this time at the backup's end, which may lie after the limit.
  const std::uint64_t reached_ms_;
  const std::uint64_t now_ms_ = wall_clock_ms();
  Restored restored_;
  state::State& state_ = restored_.state;
  LaterRevocations revocations_;
  replication::SnapshotPtr base_;
};

// Removes what an earlier restore has left.
Result<void> clear(const storage::DataDirectory& directory) {
  const fs::path& path = directory.path();
  std::error_code error;
  fs::remove_all(directory.log_path(), error);
  if (!error) fs::remove(path / bucket_note_name, error);
  if (error) return failure(error, "cannot use " + path.string() + ": " + error.message());
  storage::PosixFolder folder(path);
  return storage::replace_text(folder, mark_name, "a backup is being restored into this directory\n");
}

Result<void> end_restore(storage::DataDirectory& directory, const storage::Identity& identity,
                         const std::string& bucket_url) {
  storage::PosixFolder folder(directory.path());
  if (!bucket_url.empty()) {
    if (auto noted = storage::replace_text(folder, bucket_note_name, bucket_url + "\n"); !noted) return noted;
  }
  if (auto written = directory.write_identity(identity); !written) return written;
  if (auto removed = folder.remove(mark_name); !removed) return removed;
  return folder.sync();
}

}  // namespace

Result<void> check_unused(const fs::path& path) {
  std::error_code error;
  if (!fs::exists(path, error)) return {};
  const bool is_begun = fs::exists(path / mark_name, error) && !fs::exists(path / "identity.json", error);
  for (const auto& file : fs::directory_iterator(path, error)) {
    const fs::path name = file.path().filename();
    if (is_begun || name == "lock" || name == storage::lost_and_found_name) continue;
    return failure(std::errc::file_exists,
                   path.string() +
                       " is not empty: restore into a new directory. A member of a running cluster needs no "
                       "backup: started with an empty directory, it gets everything from the others");
  }
  if (error) return failure(error, "cannot use " + path.string() + ": " + error.message());
  return {};
}

std::uint64_t space_to_restore(const Survey& survey) {
  return space_for(survey.sizes.live_bytes(state::live_table_of(survey.state), survey.cut),
                   *snapshot_of(survey.state, {}));
}

Result<Restored> restore(Reader& from, const fs::path& data_directory, const LogLimit& limit,
                         const Progress& progress, const RestoreOptions& options) {
  if (auto unused = check_unused(data_directory); !unused) return std::unexpected(std::move(unused.error()));
  const auto point = options.point ? Result<RestorePoint>(*options.point) : find_restore_point(from, limit);
  if (!point) return std::unexpected(point.error());
  auto survey = from.survey(partition_of(progress, 0, 0.4));
  if (!survey) return std::unexpected(std::move(survey.error()));
  Restoration restoration(from, limit, *std::move(survey));
  const auto identity =
      restoration.go_to(*point).and_then([&] { return restoration.found_cluster(options); });
  if (!identity) return std::unexpected(identity.error());
  if (auto fits = check_space(data_directory, restoration.plan_archive(options)); !fits)
    return std::unexpected(std::move(fits.error()));

  auto directory = storage::DataDirectory::open(data_directory);
  if (!directory) return std::unexpected(std::move(directory.error()));
  // Reading the backup may have taken hours, in which a node may have used the directory.
  if (auto cleared = check_unused(data_directory).and_then([&] { return clear(*directory); }); !cleared)
    return std::unexpected(std::move(cleared.error()));
  auto restored = std::move(restoration).write(directory->log_path(), partition_of(progress, 0.4, 1));
  if (!restored) return restored;
  if (auto ended = end_restore(*directory, *identity, options.bucket_url); !ended)
    return std::unexpected(std::move(ended.error()));
  return restored;
}

}  // namespace bellwether::backup
