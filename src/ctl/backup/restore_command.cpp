// Proves a backup, and makes a new cluster of one member out of it.
#include <unistd.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "backup/restore.hpp"
#include "base/wall_clock.hpp"
#include "ctl/backup/backup_source.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/disk/ownership.hpp"
#include "ctl/progress_line.hpp"

namespace bellwether::ctl {
namespace {

std::string line_of_topics(std::string text, const std::vector<std::string>& topics) {
  for (const std::string& topic : topics) text += " " + topic;
  return topics.empty() ? "" : text + "\n";
}

std::string what_was_restored(const Options& options, const backup::Contents& contents,
                              const backup::Restored& restored) {
  std::string text = options.directory + " is the directory of the only member of the new cluster " +
                     restored.cluster + ", with " +
                     messages_in_words(restored.first_offset, restored.next_offset) +
                     (restored.named_topics > 0 ? " in the topic `messages`\n" : "\n");
  if (restored.named_topics > 0) {
    text += "other topics: " + std::to_string(restored.named_topics) + "; each of their partitions skips " +
            std::to_string(state::offsets_passed_over) + " offsets\n";
  }
  if (contents.complete_to_ms == 0)
    text += "more is missing: the first run of this backup has not finished\n";
  if (options.log_limit.offset || options.log_limit.time_ms)
    text += "the last restored change is from " + utc_time_in_words(restored.last_time_ms) + "\n";
  if (restored.later_revocations > 0)
    text += "names that were revoked after that are revoked here, too: " +
            std::to_string(restored.later_revocations) + "\n";
  text += line_of_topics("the retention of these topics was removed:", restored.removed_retentions);
  text += line_of_topics(
      "warning: unless you restore with --no-retention, the node deletes expired messages of these topics as "
      "soon as it starts:",
      restored.expired_topics);
  if (contents.is_closed) text += "the former cluster was secured: start this node with --secret\n";
  return text + "start it: bellwether-node --data-dir " + options.directory +
         "; then let the others join it, each with an empty directory\n";
}

}  // namespace

int run_check(const Options& options) {
  BackupSource source(options);
  auto reader = source.open();
  if (!reader) return not_done(reader.error().what);
  const auto topics = check_and_list_topics(*reader, options.backup);
  if (!topics) return not_done(topics.error().what);
  if (options.json) return print(backup_json(source.directory(), reader->contents(), 0));
  return print(show_backup(options.backup, source.directory(), reader->contents(), wall_clock_ms()) +
               *topics + "all checksums are correct\n");
}

int run_restore(const Options& options) {
  if (options.directory.empty()) return run_topic_restore(options);
  BackupSource source(options);
  auto reader = source.open(options.directory);
  if (!reader) return not_done(reader.error().what);
  std::error_code error;
  const bool is_new = !std::filesystem::exists(options.directory, error);
  const auto restored = [&] {
    ProgressLine line("restoring " + options.backup);
    return backup::restore(
        *reader, options.directory, source.limit(), [&line](double share) { line.show(share); },
        options.no_retention ? backup::TopicRetention::remove : backup::TopicRetention::keep);
  }();
  if (!restored) return not_done(restored.error().what);
  // A node that runs as a user of its own could not open what root has written.
  const bool is_given = ::geteuid() != 0 || ((!is_new || give_to_owner_of_parent(options.directory)) &&
                                             give_all_to_owner(options.directory));
  if (!is_given) {
    return not_done("the backup is restored, but what was written in " + options.directory +
                    " belongs to root: give it to the node's user with chown -R");
  }
  warn_of_unreached_limit(options.log_limit, *restored);
  const std::string origin = source.folder_url().empty()
                                 ? ""
                                 : "the backup has " +
                                       extent_in_words(reader->contents().complete_to_ms, wall_clock_ms()) +
                                       "\nnothing deletes " + source.folder_url() +
                                       ": remove it yourself when you no longer need the former cluster\n";
  return print(origin + what_was_restored(options, reader->contents(), *restored));
}

}  // namespace bellwether::ctl
