#include "ctl/disk/damaged_directory.hpp"

#include "backup/new_epoch.hpp"
#include "ctl/backup/new_cluster.hpp"
#include "ctl/commands.hpp"
#include "ctl/disk/ownership.hpp"
#include "ctl/output.hpp"
#include "ctl/progress_line.hpp"
#include "protocol/plain_json.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::ctl {
namespace {

std::string text_if_damage(const Error& error) {
  const bool is_damage = error.code == std::errc::bad_message || error.code == std::errc::io_error ||
                         error.code == std::errc::no_such_file_or_directory;
  return is_damage ? error.what : "";
}

constexpr const char* what_a_rebuild_means =
    "\nThis makes the node the only member of a new cluster, with what can still be read. The old files stay "
    "in a subfolder.\n"
    "If a majority of the old cluster is intact, start this node with --rejoin instead, which loses nothing. "
    "Otherwise\n"
    "recover one node alone: the one that keeps the greatest round, then the greatest entry, and lacks the "
    "fewest messages.\n";

}  // namespace

std::string damage_to_rebuild(const storage::DataDirectory& directory) {
  if (directory.log_moved_by_rejoin()) return "";
  const auto identity = directory.read_identity();
  if (!identity) return text_if_damage(identity.error());
  if (!*identity) return directory.identity_path().string() + " is missing";
  if ((*identity)->membership == storage::Membership::left ||
      (*identity)->membership == storage::Membership::removed)
    return "";
  storage::PosixFolder folder(directory.log_path(), storage::PosixFolder::Access::read_only);
  ProgressLine line("checking " + directory.path().string());
  const auto checked = storage::check_log(folder, [&line](double share) { line.show(share); });
  return checked ? "" : text_if_damage(checked.error());
}

Result<backup::RebuildPlan> plan_with_progress(const std::filesystem::path& directory) {
  ProgressLine line("reading what is left in " + directory.string());
  return backup::plan_rebuild(directory / "log", [&line](double share) { line.show(share); });
}

std::string what_a_rebuild_keeps(const backup::RebuildPlan& plan) {
  const backup::DamagedLog& log = *plan.log;
  std::string text = "a recovery keeps the keys, groups and topics as of entry " +
                     std::to_string(log.end().index) + " of election round " +
                     std::to_string(log.end().ballot.round) +
                     (log.end_ms() > 0 ? ", from " + rfc3339(log.end_ms()) : "") + "\n";
  if (log.last_seen() > log.end().index)
    text += "it loses all later writes, at least up to entry " + std::to_string(log.last_seen()) + "\n";
  else
    text += "no later entry was found, but the damage may hide some\n";
  for (const auto& [name, count] : plan.missing) {
    const bool compacts = log.state().logs().find(name)->policy.compacts;
    text += "the topic " + name + " lacks " + (compacts ? "up to " : "") + std::to_string(count) +
            " earlier messages" + (compacts ? ", so keys may be missing or have older values\n" : "\n");
  }
  return text;
}

int rebuild_directory(const Options& options, const storage::DataDirectory& directory,
                      const std::string& damage) {
  const auto plan = plan_with_progress(directory.path());
  if (!plan) return not_done(damage + "; " + plan.error().what + ". Nothing was changed");
  const auto identity = directory.read_identity().value_or(std::nullopt);
  const std::string& cluster = identity ? identity->cluster : plan->log->state().cluster();
  const std::string text = directory.path().string() + " belongs to cluster " + cluster +
                           "\ndamage: " + damage + "\n" + what_a_rebuild_keeps(*plan) + what_a_rebuild_means;
  if (const std::string why = why_no_recovery(options, text, cluster); !why.empty()) return not_done(why);

  const auto aside = directory.path() / directory.free_aside_name(identity ? identity->id : nobody);
  const auto restored = [&] {
    ProgressLine line("rebuilding " + directory.path().string());
    return backup::begin_rebuild(directory, *plan, identity && identity->is_closed, aside,
                                 {.skip_rule = options.skip_rule, .accepts_clock = options.accept_clock},
                                 [&line](double share) { line.show(share); });
  }();
  if (!restored) {
    const bool is_full = restored.error().code == std::errc::no_space_on_device;
    return not_done(restored.error().what +
                    (is_full ? "; copy the directory to a larger disk, and recover the copy" : ""));
  }
  if (restored->doubts_clock) warn(backup::doubtful_clock_warning);
  std::string advice =
      "the old files are in " + aside.string() + "; delete them when you no longer need them\n";
  if (!identity || identity->is_closed)
    advice += "in a secured cluster, keep --secret, and repeat any revocation among the lost writes\n";
  const state::Topics& topics = restored->state.logs();
  return finish_rebuilding(directory, advice + line_about_skips(topics, restored->skips) +
                                          advice_for_applications(topics, restored->skips));
}

int finish_rebuilding(const storage::DataDirectory& directory, const std::string& advice) {
  if (const auto finished = backup::finish_rebuild(directory); !finished)
    return not_done(finished.error().what + "; run the same command again");
  return print(
      "\nthis node is the only member of a new cluster now. Start it as before, and then any others with "
      "--rejoin and its address as --clusterip\n" +
      line_about_user(directory.path()) + advice);
}

}  // namespace bellwether::ctl
