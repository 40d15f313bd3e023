#include "storage/recovery/forced_reset.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <variant>
#include <vector>

#include "base/random_name.hpp"
#include "replication/reset.hpp"
#include "state/state_machine.hpp"
#include "storage/archive/after_reset.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/directory/verdict_files.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/recovery/inspection.hpp"
#include "storage/write_once.hpp"

namespace bellwether::storage {
namespace {

using replication::StableState;

std::unexpected<Error> refused(const std::string& why) {
  return failure(std::errc::operation_not_permitted, why);
}

replication::LogEnd end_of(const StableState& log) {
  const Index last = log.last();
  return {last == 0 ? Ballot() : log.ballots().at(last), last};
}

Result<Identity> identity_of_member(const DataDirectory& directory) {
  if (const auto aside = directory.log_moved_by_rejoin()) {
    return refused("this node is joining again as a new member (--rejoin), and its old data is in " +
                   aside->string() + " already: start the node, or give that folder as --data-dir");
  }
  auto identity = directory.read_identity();
  if (!identity) return std::unexpected(std::move(identity.error()));
  if (!*identity)
    return refused(directory.path().string() + " belongs to no member: it has no identity.json");
  if ((*identity)->membership == Membership::left)
    return refused(name_of((*identity)->id) + " has left its cluster, which went on without it");
  if ((*identity)->membership == Membership::removed)
    return refused(name_of((*identity)->id) + " was removed from its cluster, which went on without it");
  return **std::move(identity);
}

std::vector<replication::Record> records_for(const Survivor& survivor, std::uint64_t now_ms,
                                             const StableState& log) {
  if (!unfinished_reset(log, survivor.identity))
    return replication::reset_records(log, survivor.reset, now_ms);
  // The attempt may have been cut short right behind its entry, or the directory copied since.
  if (log.lost().index > 0) return {replication::LostRecord{}};
  return {};
}

Result<void> fit_archive_of(const DataDirectory& directory) {
  PosixFolder folder(directory.log_path());
  const Inspection found = inspect_log(folder);
  if (!found.reading) return failure(std::errc::bad_message, found.problem);
  return fit_archive_after_reset(folder, found.segments.front().header.log, found.reading->state,
                                 random_number());
}

}  // namespace

std::optional<ResetCluster> unfinished_reset(const StableState& log, const Identity& identity) {
  for (const EntryPtr& entry : log.undecided()) {
    const auto* reset = std::get_if<ResetCluster>(&entry->content);
    if (reset != nullptr && reset->former == identity.cluster) return *reset;
  }
  const state::State& state = log.decided_state();
  if (std::ranges::find(state.former(), identity.cluster) == state.former().end()) return std::nullopt;
  ResetCluster reset;
  reset.cluster = state.cluster();
  reset.former = identity.cluster;
  reset.epoch = state.epoch();
  reset.id = identity.id;
  return reset;
}

Result<Survivor> examine_survivor(const DataDirectory& directory, const std::string& cluster,
                                  const std::function<void(Index, const Entry&)>& visit) {
  auto identity = identity_of_member(directory);
  if (!identity) return std::unexpected(std::move(identity.error()));
  PosixFolder folder(directory.log_path(), PosixFolder::Access::read_only);
  const Inspection found = inspect_log(folder);
  if (!found.reading) return failure(std::errc::bad_message, found.problem);
  const StableState& log = found.reading->state;
  if (log.is_removed())
    return refused(name_of(identity->id) + " was removed from its cluster, which went on without it");

  Survivor survivor;
  survivor.has_archive = found.archive != nullptr;
  survivor.is_cleaned_beyond_log =
      found.archive && std::max(found.archive->cleaned_at, found.archive->cut.index) > log.last();
  const state::Tables tail = replication::tail_state_of(log);
  if (auto begun = unfinished_reset(log, *identity)) {
    survivor.is_begun = true;
    survivor.reset = *std::move(begun);
  } else if (tail.members().voters() == std::vector{identity->id} &&
             directory.read_rejoin().value_or(Rejoin()).has_value()) {
    return refused(
        name_of(identity->id) +
        " is the only voter of its cluster, and has lost nothing. To end its unfinished --rejoin, delete " +
        (directory.path() / "rejoin.json").string() + " and start it");
  } else {
    auto reset = replication::reset_for(log, identity->id, identity->cluster, cluster, survivor.has_archive);
    if (!reset) return std::unexpected(std::move(reset.error()));
    survivor.reset = *std::move(reset);
  }
  survivor.identity = *std::move(identity);
  survivor.members = tail.members();
  survivor.end = end_of(log);
  survivor.decided = log.decided();
  survivor.kept = count_kept_messages(tail.logs(), found.archive, log.base());
  survivor.undecided_messages = tail.logs().total() - log.decided_state().logs().total();
  survivor.reached_ms = replication::time_reached_by_counters(tail, log.decided_state().store().revision());
  survivor.damage = found.problem;
  survivor.topics = tail.logs();
  if (found.archive) survivor.dropped = found.archive->cut.dropped;
  if (visit) visit_last_entries(folder, *found.reading, 1024 * limits::mib, visit);
  return survivor;
}

Result<void> force_reset(DataDirectory& directory, const Survivor& survivor, const std::string& key,
                         std::uint64_t now_ms) {
  // A checkpoint beyond the decided entries is one that a start could not read, or a snapshot that was never installed.
  // The new cluster decides other entries there, and must never take the former cluster's state for theirs.
  PosixFolder folder(directory.log_path());
  if (auto removed = remove_checkpoints_after(folder, survivor.decided); !removed) return removed;
  LogOptions options;
  options.may_create = false;
  options.self = survivor.identity.id;
  auto written = write_once(directory.log_path(), options,
                            [&](const StableState& log) { return records_for(survivor, now_ms, log); });
  if (written && survivor.has_archive) written = fit_archive_of(directory);
  if (written) written = directory.end_rejoin();
  if (!written) return written;
  // The verdicts are those of the former cluster. One that cannot be deleted is ignored for that reason.
  std::error_code ignored;
  for (const char* name : {verdict_files::refused, verdict_files::served, verdict_files::rivals})
    std::filesystem::remove(directory.path() / name, ignored);
  Identity identity = survivor.identity;
  identity.cluster = survivor.reset.cluster;
  identity.key = key;
  identity.epoch = survivor.reset.epoch;
  identity.contacts.clear();
  return directory.write_identity(identity);
}

}  // namespace bellwether::storage
