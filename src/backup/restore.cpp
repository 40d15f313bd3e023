#include "backup/restore.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "backup/log_filler.hpp"
#include "backup/restore_point.hpp"
#include "backup/restored_batches.hpp"
#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "replication/reset.hpp"
#include "state/state_encoding.hpp"
#include "state/store_encoding.hpp"
#include "storage/archive/manifest.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/files/private_directory.hpp"

namespace bellwether::backup {
namespace {

namespace fs = std::filesystem;

constexpr const char* mark_name = "restoring";
constexpr std::size_t record_bytes = 4 * 1024 * 1024;
// The node corrects it when it leads for the first time: nobody can know before where it will listen.
constexpr const char* address_before_start = "127.0.0.1:8001";

// The log of the new node, and the state behind its last entry.
class Restoration {
 public:
  Restoration(std::unique_ptr<LogFiller> log, state::State state, const replication::SnapshotPtr& base)
      : log_(std::move(log)), state_(std::move(state)) {
    if (base) ballots_ = replication::BallotRuns({.index = base->index, .ballot = base->ballot});
  }

  Result<void> begin(const replication::SnapshotPtr& base, std::uint64_t last_round) {
    // A log that was cut short is one that was in use, so that no start takes it for that of a new node.
    round_ = last_round + 1;
    auto written = log_->write(replication::PromiseRecord{promised()});
    if (written && base) written = log_->write(replication::InstallRecord{base});
    return written;
  }

  Result<void> add(const EntryPtr& entry) {
    state_.apply(state_.applied() + 1, *entry);
    ballots_.append(entry->ballot);
    bytes_ += entry->encoded_bytes;
    waiting_.push_back(entry);
    return bytes_ < record_bytes ? Result<void>() : write_waiting();
  }

  // Returns the names of the topics that had a retention.
  Result<std::vector<std::string>> remove_retentions() {
    std::vector<std::string> names;
    const state::Topics::ByName before = state_.logs().all();
    for (const auto& [name, topic] : before) {
      if (topic.retain_ms == 0 && !topic.policy.retain_bytes) continue;
      const SetLog change{
          .name = name,
          .parts = static_cast<std::uint32_t>(topic.partitions.size()),
          .configs = edit_configs(topic.configs, config_edit("retention.bytes", std::nullopt))};
      if (auto added = add(make_entry(state_.applied() + 1, promised(), wall_clock_ms(), change)); !added)
        return tl::unexpected(std::move(added.error()));
      names.push_back(name);
    }
    return names;
  }

  // F1, for a node that the former cluster did not have.
  Result<storage::Identity> found_cluster(const LaterRevocations& revocations, bool is_closed,
                                          bool has_archive) {
    if (state_.epoch() >= state::epoch_max)
      return failure(std::errc::operation_not_permitted,
                     "a cluster is recovered or restored 8191 times at most");
    storage::Identity identity;
    identity.cluster = random_name();
    identity.key = random_name();
    identity.token = random_name();
    identity.id = state_.members().next_id();
    identity.epoch = state_.epoch() + 1;
    identity.is_closed = is_closed;
    const Ballot ballot{.round = round_ + 1, .priority = 0, .id = identity.id};
    const std::uint64_t now = wall_clock_ms();
    const auto next = [this] { return state_.applied() + 1; };
    if (revocations.count() > 0 && !state_.has_store()) {
      if (auto added = add(make_entry(next(), ballot, now, RaiseLevel{state::store_level})); !added)
        return tl::unexpected(std::move(added.error()));
    }
    if (revocations.count() > 0) {
      if (auto added = add(revocations.as_entry(next(), ballot, now)); !added)
        return tl::unexpected(std::move(added.error()));
    }
    const ResetCluster reset{.cluster = identity.cluster,
                             .former = state_.cluster(),
                             .epoch = identity.epoch,
                             .id = identity.id,
                             .token = identity.token,
                             .address = address_before_start,
                             .priority = 0,
                             .level = replication::level_of_reset(state_, has_archive)};
    auto written = log_->write(replication::PromiseRecord{ballot});
    if (written) written = add(make_entry(next(), ballot, now, reset));
    const EntryPtr moves = written ? replication::entry_that_moves_places(state_, ballot, now) : nullptr;
    if (moves) written = add(moves);
    if (written) written = write_waiting();
    if (written) written = log_->finish(checkpoint());
    if (!written) return tl::unexpected(std::move(written.error()));
    return identity;
  }

  const state::State& state() const { return state_; }

 private:
  Ballot promised() const { return {.round = round_, .priority = 0, .id = NodeId{1}}; }

  Result<void> write_waiting() {
    if (waiting_.empty()) return {};
    const Index last = state_.applied();
    const Index first = last + 1 - waiting_.size();
    bytes_ = 0;
    auto written =
        log_->write(replication::AppendRecord{.first = first, .entries = std::exchange(waiting_, {})});
    return written ? log_->write(replication::DecidedRecord{last}) : written;
  }

  // So that the node's first start need not read its whole log.
  storage::EncodedCheckpoint checkpoint() const {
    storage::StatePieces store;
    if (state_.has_store()) {
      const auto encoder = std::make_shared<state::StoreEncoder>(state_.store());
      store = [encoder] { return encoder->next(); };
    }
    return {state_.applied(), ballots_, state::encode_tables(state_), std::move(store)};
  }

  std::unique_ptr<LogFiller> log_;
  state::State state_;
  replication::BallotRuns ballots_;
  std::uint64_t round_ = 0;
  std::vector<EntryPtr> waiting_;  // for the next record
  std::size_t bytes_ = 0;          // of these
};

// Writes the entries up to the limit, and returns the revocations after it. The whole backup is read, so damage is
// found wherever it is.
Result<LaterRevocations> replay(Reader& from, const RestorePoint& point, const LogLimit& limit,
                                Restoration& restoration, Restored& restored, const Progress& progress) {
  LaterRevocations revocations;
  bool is_over = false;
  bool is_limit_reached = false;
  // The end is noted after every entry, because the topic may be deleted later.
  Offset partition_end = 0;
  const auto note_partition_end = [&] {
    if (const state::Partition* partition = restoration.state().logs().find(point.partition))
      partition_end = partition->next;
  };
  note_partition_end();
  Reader::Visitor visitor;
  visitor.on_snapshot = [&](const replication::SnapshotPtr& snapshot) -> Result<void> {
    if (snapshot->index <= point.stretch.base) return {};
    is_over = true;
    return state_of(snapshot).map([&](const state::State& later) {
      revocations.collect(later.store().revoked(), restoration.state().store().revoked());
    });
  };
  visitor.on_entry = [&](Index index, const EntryPtr& entry) -> Result<void> {
    if (index <= point.stretch.base) return {};
    const EntryPtr kept =
        is_over ? nullptr : within(limit, point.partition, index, entry, restoration.state().next_offset());
    if (!is_over && kept != entry) is_limit_reached = index <= limit.last_entry.value_or(index);
    is_over = is_over || kept != entry;
    if (is_over) revocations.collect(*entry);
    if (!kept) return {};
    restored.last_time_ms = kept->time_ms;
    return restoration.add(kept).map(note_partition_end);
  };
  auto read = from.read(from.contents().last, visitor, progress);
  if (!read) return tl::unexpected(std::move(read.error()));
  if (restoration.state().applied() == 0)
    return failure(std::errc::invalid_argument, "nothing was stored as early as that");
  revocations.collect(limit.revoked_later, restoration.state().store().revoked());
  if (!is_limit_reached && limit.offset > partition_end) restored.end_before_limit = partition_end;
  return revocations;
}

// A restore reads the backup up to three times. Returns the progress of one pass.
Progress partition_of(const Progress& progress, double from, double to) {
  if (!progress) return {};
  return [=](double share) { progress(from + share * (to - from)); };
}

// Removes what an earlier restore has left.
Result<void> clear(const storage::DataDirectory& directory) {
  const fs::path& path = directory.path();
  std::error_code error;
  fs::remove_all(directory.log_path(), error);
  if (error) return failure(error, "cannot use " + path.string() + ": " + error.message());
  storage::PosixFolder folder(path);
  return storage::replace_text(folder, mark_name, "a backup is being restored into this directory\n");
}

Result<void> end_restore(storage::DataDirectory& directory, const storage::Identity& identity) {
  if (auto written = directory.write_identity(identity); !written) return written;
  storage::PosixFolder folder(directory.path());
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

Result<Restored> restore(Reader& from, const fs::path& data_directory, const LogLimit& limit,
                         const Progress& progress, TopicRetention retention) {
  if (auto unused = check_unused(data_directory); !unused) return tl::unexpected(std::move(unused.error()));
  const auto point = find_restore_point(from, limit);
  if (!point) return tl::unexpected(point.error());
  const bool has_archive = point->stretch.base > from.contents().base;
  const auto base = from.snapshot(point->stretch.base);
  if (!base) return tl::unexpected(base.error());
  auto state = state_of(*base);
  if (!state) return tl::unexpected(std::move(state.error()));
  const state::LiveTable live_at_base = state::live_table_of(*state);
  auto directory = storage::DataDirectory::open(data_directory);
  if (!directory) return tl::unexpected(std::move(directory.error()));
  if (auto cleared = clear(*directory); !cleared) return tl::unexpected(std::move(cleared.error()));
  auto log = LogFiller::create(directory->log_path());
  if (!log) return tl::unexpected(std::move(log.error()));

  Restored restored;
  Restoration restoration(*std::move(log), *std::move(state), *base);
  if (auto begun = restoration.begin(*base, from.contents().last_ballot.round); !begun)
    return tl::unexpected(std::move(begun.error()));
  const double replayed = has_archive ? 0.3 : 0.8;
  const auto revocations =
      replay(from, *point, limit, restoration, restored, partition_of(progress, 0, replayed));
  if (!revocations) return tl::unexpected(revocations.error());
  const bool keeps = retention == TopicRetention::keep;
  auto topics = keeps ? find_expired_topics(from, restoration.state(), wall_clock_ms(),
                                            partition_of(progress, replayed, replayed + 0.2))
                      : restoration.remove_retentions();
  if (!topics) return tl::unexpected(std::move(topics.error()));
  (keeps ? restored.expired_topics : restored.removed_retentions) = *std::move(topics);
  const auto identity = restoration.found_cluster(*revocations, from.contents().is_closed, has_archive);
  if (!identity) return tl::unexpected(identity.error());
  const auto cut =
      has_archive ? restore_archive(from, directory->log_path(), live_at_base, partition_of(progress, 0.5, 1))
                  : storage::manifest_after(*base).cut;
  if (!cut) return tl::unexpected(cut.error());
  if (auto ended = end_restore(*directory, *identity); !ended)
    return tl::unexpected(std::move(ended.error()));
  restored.cluster = identity->cluster;
  restored.cut = *cut;
  restored.first_offset = first_kept(restoration.state().logs().messages(), *cut);
  restored.next_offset = restoration.state().next_offset();
  restored.named_topics = restoration.state().logs().all().size() - 1;
  restored.later_revocations = revocations->count();
  return restored;
}

}  // namespace bellwether::backup
