#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string>

#include "backup/new_epoch.hpp"
#include "base/random_name.hpp"
#include "base/wall_clock.hpp"
#include "ctl/backup/new_cluster.hpp"
#include "ctl/commands.hpp"
#include "ctl/disk/damaged_directory.hpp"
#include "ctl/disk/ownership.hpp"
#include "ctl/output.hpp"
#include "replication/reset.hpp"
#include "storage/cleaner/batch_source.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/forced_reset.hpp"

namespace bellwether::ctl {
namespace {

using storage::Survivor;

std::string member_line(NodeId id, const state::Member& member, NodeId self) {
  return "  node " + std::to_string(number(id)) + "  " + member.address +
         (member.votes ? "  votes" : "  learner") + (id == self ? "  (this one)" : "") + "\n";
}

std::string messages_line(const Survivor& survivor) {
  std::string text = "it has " + storage::summarize(survivor.kept);
  if (survivor.undecided_messages > 0) {
    text += "; it does not know whether the last " + std::to_string(survivor.undecided_messages) +
            " were acknowledged: they stay";
  }
  return text + "\n";
}

std::string what_is_there(const Survivor& survivor, const std::filesystem::path& directory) {
  const auto& end = survivor.end;
  std::string text = directory.string() + " is the directory of node " +
                     std::to_string(number(survivor.identity.id)) + " of cluster " +
                     survivor.identity.cluster + "\n";
  if (survivor.is_begun) {
    return text + "a recovery of it was cut short: its log goes on as that of cluster " +
           survivor.reset.cluster + " already. This finishes it\n";
  }
  text += "its log ends with entry " + std::to_string(end.index) + " of election round " +
          std::to_string(end.ballot.round) + "; it knows entries up to " + std::to_string(survivor.decided) +
          " as committed\n" + messages_line(survivor);
  if (!survivor.damage.empty()) text += "damage: " + survivor.damage + "; what it took is lost as well\n";
  if (survivor.is_cleaned_beyond_log) {
    text +=
        "warning: this node has freed disk space according to entries that its log lacks. Messages that the "
        "cluster had deleted by then may be missing, and compacted topics may lack keys. Prefer another "
        "survivor, or a backup\n";
  }
  text += "members, as its log has them:\n";
  for (const auto& [id, member] : survivor.members.all())
    text += member_line(id, member, survivor.identity.id);
  return text;
}

constexpr const char* what_it_means =
    "\n"
    "This makes the node the only member of a new cluster that goes on with its log.\n"
    "What may be missing: every message that was acknowledged and that this node does not hold is lost for "
    "the\n"
    "new cluster. Nobody can tell from this directory whether there is any, and how many.\n"
    "Do it only if a majority of the voters above is lost for good, and on one node alone: of several "
    "survivors\n"
    "the one whose log ends with the greater round has the most, then the one with the greater entry\n"
    "(this command, without --accept-loss, shows both). As long as a leader is there, no node has to be\n"
    "recovered: bellwetherctl remove ID removes a dead member.\n"
    "All other members are refused from then on, and say so; each can join again with --rejoin, which moves "
    "its old\n"
    "data aside, where bellwetherctl inspect still shows it.\n"
    "The node must then run the release of this command, or a later one: an earlier one takes the log for "
    "damaged.\n";

std::string what_was_done(const Survivor& survivor) {
  const std::string id = std::to_string(number(survivor.identity.id));
  return "\nnode " + id + " is the only member of the new cluster " + survivor.reset.cluster +
         " now. Start it as before; then the others with --rejoin --clusterip " + survivor.reset.address +
         (survivor.identity.is_closed ? " --secret FILE" : "") + "\n";
}

// The survivor's last batches show how many offsets the former cluster can have used since.
Result<Survivor> examine(const storage::DataDirectory& directory, backup::UsedOffsets& used) {
  std::uint64_t end_ms = 0;
  auto survivor = storage::examine_survivor(directory, random_name(), [&](Index index, const Entry& entry) {
    std::vector<StoredBatch> batches;
    Offset in_messages = 0;
    storage::append_batches_of(index, entry, in_messages, batches);
    for (const StoredBatch& batch : batches) used.add(batch);
    end_ms = entry.time_ms;
  });
  if (!survivor) return survivor;
  for (const auto& [partition, end] : survivor->dropped) used.note_end(partition, end);
  used.finish(survivor->topics, end_ms);
  return survivor;
}

// A recovery cannot be repeated, so the operator sees the skips before the confirmation.
std::string planned_skips(const Options& options, const Survivor& survivor, const backup::UsedOffsets& used) {
  if (survivor.is_begun) return "";
  const auto skips =
      used.skips_for(survivor.topics, options.skip_rule, std::max(wall_clock_ms(), survivor.reached_ms));
  return skips && !skips->empty() ? "in a recovery now, " + line_about_skips(survivor.topics, *skips) : "";
}

int carry_out(const Options& options, storage::DataDirectory& directory, Survivor survivor,
              const backup::UsedOffsets& used) {
  if (!survivor.is_begun) {
    const auto chosen = backup::choose_epoch(survivor.reached_ms, 0, options.accept_clock);
    if (!chosen) return not_done(chosen.error().what + ". Nothing was changed");
    auto skips = used.skips_for(survivor.topics, options.skip_rule, chosen->epoch);
    if (!skips) return not_done(skips.error().what + ". Nothing was changed");
    if (chosen->doubts_clock) warn(backup::doubtful_clock_warning);
    replication::set_dated_epoch(survivor.reset, chosen->epoch, *std::move(skips));
  }
  const auto done = storage::force_reset(directory, survivor, random_name(), wall_clock_ms());
  if (!done) {
    return not_done(
        done.error().what +
        "; the recovery may have begun: run the same command again, or, if the node still starts, "
        "nothing has changed");
  }
  return print(what_was_done(survivor) + line_about_user(directory.path()) +
               line_about_skips(survivor.topics, survivor.reset.skips) +
               advice_for_applications(survivor.topics, survivor.reset.skips));
}

int recover(const Options& options, storage::DataDirectory& directory) {
  if (backup::has_begun_rebuild(directory.path())) return finish_rebuilding(directory);
  backup::UsedOffsets used;
  const auto survivor = examine(directory, used);
  // A recovery in place needs no disk space, so it comes first wherever a start could go on after the damage.
  if (const std::string damage = survivor ? "" : damage_to_rebuild(directory); !damage.empty())
    return rebuild_directory(options, directory, damage);
  if (!survivor)
    return not_done(
        settings::with_permission_advice(survivor.error().what + ". Nothing was changed", directory.path()));
  const std::string why = why_no_recovery(
      options,
      what_is_there(*survivor, directory.path()) + planned_skips(options, *survivor, used) + what_it_means,
      survivor->identity.cluster);
  if (!why.empty()) return not_done(why);
  return carry_out(options, directory, *survivor, used);
}

}  // namespace

int run_recover(const Options& options) {
  const std::filesystem::path path = options.directory;
  std::error_code error;
  if (!std::filesystem::is_directory(path / "log", error) && error != std::errc::permission_denied &&
      !backup::has_begun_rebuild(path))
    return not_done(path.string() +
                    " is not a data directory of a node: it has no directory named log. An interrupted "
                    "--rejoin leaves the old log in a subfolder aside-ID-N");
  return change_directory(path,
                          [&](storage::DataDirectory& directory) { return recover(options, directory); });
}

}  // namespace bellwether::ctl
