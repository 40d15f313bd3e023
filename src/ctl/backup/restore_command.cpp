// Proves a backup, and makes a new cluster of one member out of it.
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "backup/new_epoch.hpp"
#include "backup/restore.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "ctl/backup/backup_source.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/backup/new_cluster.hpp"
#include "ctl/commands.hpp"
#include "ctl/disk/ownership.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/table.hpp"
#include "protocol/catalog_names.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

std::string line_of_names(std::string text, const std::vector<std::string>& names) {
  for (const std::string& name : names) text += " " + name;
  return names.empty() ? "" : text + "\n";
}

// A client renews its restored lease as usual, and so never learns that a lock which it took later is free again.
std::string warning_about_locks(const state::Sessions& sessions) {
  constexpr std::size_t listed_max = 10;
  std::string text;
  std::size_t count = 0;
  sessions.visit_opened_after(0, [&](const Session& session) {
    if (session.name == check_session_name || ++count > listed_max) return;
    std::string line =
        is_lease(session.id) ? "lease " + hex_of(session.id.low, 16) : "session " + to_string(session.id);
    if (!session.name.empty()) line += ", named " + session.name;
    if (!session.owner.empty()) line += ", of " + session.owner;
    sessions.visit_held_while(session.id, [&line](const std::string& key) {
      line += ", with the key " + key;
      return false;
    });
    text += "  " + printable(line) + "\n";
  });
  if (count == 0) return "";
  if (count > listed_max) text += "  and " + std::to_string(count - listed_max) + " more\n";
  return "restart the clients of these " + std::to_string(count) + " restored leases and sessions:\n" + text;
}

std::string warning_about_services(const state::Store& store) {
  if (store.keys().summary_of_range(keys_with_prefix(std::string(service_id_prefix))).keys == 0) return "";
  return "register all services again: they belong to the former members, and those without an Address are "
         "deregistered as soon as the node starts\n";
}

std::string how_to_start(const Options& options, const backup::Contents& contents,
                         const std::string& bucket_url) {
  std::string text;
  if (contents.is_closed)
    text +=
        "the former cluster was secured: start this node with --secret. A new secret works, too, but clients "
        "then need new tokens and certificates\n";
  text += line_about_user(options.directory);
  text += "the node must run the release of this command, or a later one\n";
  text += "start it: bellwether-node --data-dir " + settings::shell_word(options.directory);
  if (!bucket_url.empty()) {
    const bucket::Files& files = options.bucket_files;
    text += " --bucket " + settings::shell_word(bucket_url) + " --bucket-key " +
            (files.key.empty() ? "none" : settings::shell_word(files.key));
    if (!files.credentials.empty())
      text += " --bucket-credentials " + settings::shell_word(files.credentials);
    if (files.uses_role) text += " --bucket-role";
    if (!files.profile.empty()) text += " --bucket-profile " + settings::shell_word(files.profile);
    if (!files.region.empty()) text += " --bucket-region " + settings::shell_word(files.region);
  }
  text += "; then let the others join it, each with an empty directory\n";
  return bucket_url.empty() ? text : text + "in a rehearsal, leave out the bucket's flags\n";
}

std::string what_was_restored(const Options& options, const backup::Contents& contents,
                              const backup::Restored& restored) {
  std::string text =
      options.directory + " is the directory of the only member of the new cluster " + restored.cluster;
  const std::uint64_t kept =
      restored.state.logs().messages().gaps.count(restored.first_offset, restored.next_offset);
  if (restored.named_topics == 0 && kept == restored.next_offset - restored.first_offset) {
    text += ", with " + messages_in_words(restored.first_offset, restored.next_offset) + "\n";
  } else {
    text += "\n" + table_of_backed_up_topics(restored.state.logs(), restored.cut);
  }
  text += line_about_skips(restored.state.logs(), restored.skips);
  if (contents.complete_to_ms == 0)
    text += "more is missing: the first run of this backup has not finished\n";
  if (options.log_limit.offset || options.log_limit.time_ms)
    text += "the last restored change is from " + utc_time_in_words(restored.last_time_ms) + "\n";
  if (restored.later_revocations > 0 && restored.lost_revocations.empty())
    text += "names that were revoked after that are revoked here, too: " +
            std::to_string(restored.later_revocations) + "\n";
  text += line_of_names(
      "warning: the list of revoked names is full. Use a new secret or lift older revocations of logins, and "
      "then revoke these names again, which can log in until then:",
      restored.lost_revocations);
  text += line_of_names("the retention of these topics was removed:", restored.removed_retentions);
  text += line_of_names(
      "warning: unless you restore with --no-retention, the node deletes expired messages of these topics as "
      "soon as it starts:",
      restored.expired_topics);
  text +=
      line_of_names("warning: these topics may use offsets again, so reset consumers that store their own:",
                    restored.topics_that_repeat_offsets);
  return text + warning_about_services(restored.state.store()) +
         warning_about_locks(restored.state.store().sessions());
}

// A node that runs as a user of its own could not open what root has written. Returns false if that remains so.
bool give_to_user_of_node(const std::string& directory, bool is_new) {
  if (::geteuid() != 0) return true;
  if (is_new && !give_to_owner_of_parent(directory)) return false;
  auto owner = settings::owner_of_data(directory);
  if (!owner) owner = settings::owner_of(directory);
  return owner && give_contents_to(*owner, directory);
}

// Returns an empty string if the backup is recent enough.
std::string why_too_old(const Options& options, std::uint64_t complete_to_ms, std::uint64_t now_ms) {
  if (!options.backup_age_max) return "";
  const auto age_max_ms = static_cast<std::uint64_t>(options.backup_age_max->count());
  if (complete_to_ms == 0) return "the backup's first run has not finished: run bellwetherctl backup again";
  if (complete_to_ms > now_ms + age_max_ms)
    return "the backup is dated " + utc_time_in_words(complete_to_ms) +
           ", in the future, so its age is unknown: correct the clocks";
  if (complete_to_ms + age_max_ms >= now_ms) return "";
  return "the backup is " + duration_in_words(now_ms - complete_to_ms) +
         " old, which is more than --max-age: " +
         (bucket::is_url(options.backup) ? "bellwetherctl doctor tells why the cluster does not upload"
                                         : "run bellwetherctl backup again");
}

}  // namespace

int run_check(const Options& options) {
  // The check of a large backup takes long, which must not count as its age.
  const std::uint64_t began_ms = wall_clock_ms();
  auto reader = BackupSource(options).open();
  if (!reader) return not_done(reader.error().what);
  const auto survey = check_with_progress(*reader, options.backup);
  if (!survey) {
    const bool is_damaged = survey.error().code == std::errc::bad_message && !bucket::is_url(options.backup);
    return not_done(survey.error().what +
                    (is_damaged ? ". Use another copy, or back up into a new directory" : ""));
  }
  const backup::Contents& contents = reader->contents();
  const std::uint64_t space = backup::space_to_restore(*survey);
  const std::string topics =
      contents.version == 1 ? "" : table_of_backed_up_topics(survey->state.logs(), survey->cut);
  const int status =
      print(options.json ? backup_json(options.backup, contents, 0, space)
                         : show_backup(options.backup, options.backup, contents, wall_clock_ms()) + topics +
                               "a restore needs about " + size_in_words(space) +
                               " of disk space\nall checksums are correct\n");
  const std::string why = why_too_old(options, contents.complete_to_ms, began_ms);
  return why.empty() ? status : not_done(why);
}

int run_restore(const Options& options) {
  if (options.directory.empty()) return run_topic_restore(options);
  if (::geteuid() != 0) {
    if (const auto owned = settings::check_data_owner(options.directory); !owned)
      return not_done(owned.error().what);
  }
  BackupSource source(options);
  auto reader = source.open();
  if (!reader) return not_done(reader.error().what);
  std::error_code error;
  const bool is_new = !std::filesystem::exists(options.directory, error);
  backup::RestoreOptions how = source.restore_options();
  if (options.no_retention) how.retention = backup::TopicRetention::remove;
  how.retain_bytes = options.restored_bytes_max;
  how.skip_rule = options.skip_rule;
  how.accepts_clock = options.accept_clock;
  const auto restored = [&] {
    ProgressLine line("restoring " + options.backup);
    return backup::restore(
        *reader, options.directory, source.limit(), [&line](double share) { line.show(share); }, how);
  }();
  if (!restored) {
    // The next attempt takes the owner from what this one leaves. A directory that a node uses stays as it is.
    if (restored.error().code != std::errc::device_or_resource_busy &&
        backup::check_unused(options.directory))
      give_to_user_of_node(options.directory, is_new);
    const bool is_full = restored.error().code == std::errc::no_space_on_device;
    return not_done(
        settings::with_permission_advice(restored.error().what, options.directory) +
        (is_full ? "; use a larger disk, or leave out the oldest messages with --retain-bytes SIZE. A backup "
                   "also has messages that the nodes' --retain-bytes or --retain-age had deleted"
                 : ""));
  }
  if (!give_to_user_of_node(options.directory, is_new)) {
    return not_done("the backup is restored, but what was written in " + options.directory +
                    " belongs to root: give it to the node's user with chown -R");
  }
  warn_of_unreached_limit(options.log_limit, *restored);
  if (restored->doubts_clock) warn(backup::doubtful_clock_warning);
  const backup::Contents& contents = reader->contents();
  std::string text;
  if (!how.bucket_url.empty())
    text += "the backup has " + extent_in_words(contents.complete_to_ms, wall_clock_ms()) + "\n";
  if (!source.removable_url().empty())
    text += "nothing deletes " + source.removable_url() +
            ": remove it yourself when you no longer need the former cluster\n";
  return print(text + what_was_restored(options, contents, *restored) +
               how_to_start(options, contents, how.bucket_url) +
               advice_for_applications(restored->state.logs(), restored->skips));
}

}  // namespace bellwether::ctl
