#include "ctl/backup/backup_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "backup/reader.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "ctl/commands.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/table.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::ctl {

std::string messages_in_words(Offset first, Offset next) {
  if (first == next) return "no message";
  if (first + 1 == next) return "message " + std::to_string(first);
  return "messages " + std::to_string(first) + " to " + std::to_string(next - 1);
}

std::string show_backup(const std::string& name, const std::string& path, const backup::Contents& contents,
                        std::uint64_t now_ms) {
  std::string text =
      name + " holds " +
      (contents.version > 1 ? "the topics" : messages_in_words(contents.first_offset, contents.next_offset)) +
      " of cluster " + contents.cluster + ", with its " + (contents.version > 1 ? "groups, " : "") +
      "keys, locks, services and producers: " + size_in_words(backup::stored_bytes(path, contents)) + "\n";
  if (contents.complete_to_ms == 0)
    return text + "its first run has not finished: run bellwetherctl backup again\n";
  return text + "it has " + extent_in_words(contents.complete_to_ms, now_ms) + "\n";
}

std::string extent_in_words(std::uint64_t complete_to_ms, std::uint64_t now_ms) {
  return "everything that was acknowledged before " + utc_time_in_words(complete_to_ms) + ", " +
         duration_in_words(now_ms - std::min(now_ms, complete_to_ms)) + " ago";
}

std::string bucket_lines(const StatusAnswer& status) {
  if (!status.bucket) return "";
  const BucketStatus& bucket = *status.bucket;
  const std::uint64_t now_ms = std::max(wall_clock_ms(), bucket.restore_point_ms);
  std::string text = "backup: no restore point is known yet\n";
  if (bucket.restore_point_ms > 0) {
    text = "backup: the newest restore point is " + duration_in_words(now_ms - bucket.restore_point_ms) +
           " old" + (bucket.is_current ? " and has every write" : "") + " (" + size_in_words(bucket.bytes) +
           ")\n";
  }
  const auto has_error = [&](const std::string& problem) { return problem.ends_with(bucket.error); };
  const bool is_told = bucket.error.empty() || std::ranges::any_of(bucket.problems, has_error);
  return is_told ? text : text + "backup: " + printable(bucket.error) + "\n";
}

std::string backup_json(const std::string& path, const backup::Contents& contents,
                        std::uint64_t fetched_bytes, std::optional<std::uint64_t> restore_bytes) {
  nlohmann::ordered_json object = {{"cluster", contents.cluster},
                                   {"first_offset", contents.first_offset},
                                   {"next_offset", contents.next_offset},
                                   {"last_entry", contents.last},
                                   {"bytes", backup::stored_bytes(path, contents)},
                                   {"fetched_bytes", fetched_bytes},
                                   {"complete_to_ms", contents.complete_to_ms}};
  if (restore_bytes) object["restore_bytes"] = *restore_bytes;
  return object.dump() + "\n";
}

Result<backup::Survey> check_with_progress(backup::Reader& reader, const std::string& path) {
  ProgressLine line("checking " + path);
  return backup::check(reader, [&line](double share) { line.show(share); });
}

Result<std::string> check_and_list_topics(backup::Reader& reader, const std::string& path) {
  const auto survey = check_with_progress(reader, path);
  if (!survey) return std::unexpected(survey.error());
  // The first version has only `messages`, which show_backup() describes.
  return reader.contents().version == 1 ? "" : table_of_backed_up_topics(survey->state.logs(), survey->cut);
}

std::string table_of_backed_up_topics(const state::Topics& topics, const storage::Cut& cut) {
  std::vector<TableRow> rows = {{"topic", "partitions", "messages"}};
  for (const auto& [name, topic] : topics.all()) {
    rows.push_back(
        {name, std::to_string(topic.partitions.size()),
         (topic.policy.compacts ? "up to " : "") + std::to_string(backup::count_kept(topics, topic, cut))});
  }
  return as_table(rows);
}

void warn_of_unreached_limit(const backup::LogLimit& limit, const backup::Restored& restored) {
  if (!restored.end_before_limit) return;
  warn("--to-offset " + std::to_string(*limit.offset) + " leaves nothing out: in this backup, partition " +
       std::to_string(limit.partition) + " of " +
       (limit.log.empty() ? std::string(messages_log_name) : limit.log) + " ends at offset " +
       std::to_string(*restored.end_before_limit));
}

}  // namespace bellwether::ctl
