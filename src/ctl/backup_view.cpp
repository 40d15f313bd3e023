#include "ctl/backup_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "backup/reader.hpp"
#include "ctl/commands.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/table.hpp"
#include "protocol/log_change.hpp"

namespace bellwether::ctl {

std::string messages_in_words(Offset first, Offset next) {
  if (first == next) return "no message";
  if (first + 1 == next) return "message " + std::to_string(first);
  return "messages " + std::to_string(first) + " to " + std::to_string(next - 1);
}

std::string show_backup(const std::string& path, const backup::Contents& contents, std::uint64_t now_ms) {
  std::string text =
      path + " holds " +
      (contents.version > 1 ? "the topics" : messages_in_words(contents.first_offset, contents.next_offset)) +
      " of cluster " + contents.cluster + ", with its " + (contents.version > 1 ? "groups, " : "") +
      "keys, locks, services and producers: " + size_in_words(backup::stored_bytes(path, contents)) + "\n";
  if (contents.complete_to_ms == 0)
    return text + "its first run has not finished: run bellwetherctl backup again\n";
  const std::uint64_t age_ms = now_ms - std::min(now_ms, contents.complete_to_ms);
  return text + "it has everything that was acknowledged before " +
         utc_time_in_words(contents.complete_to_ms) + ", " + duration_in_words(age_ms) + " ago\n";
}

std::string backup_json(const std::string& path, const backup::Contents& contents,
                        std::uint64_t fetched_bytes) {
  const nlohmann::ordered_json object = {{"cluster", contents.cluster},
                                         {"first_offset", contents.first_offset},
                                         {"next_offset", contents.next_offset},
                                         {"last_entry", contents.last},
                                         {"bytes", backup::stored_bytes(path, contents)},
                                         {"fetched_bytes", fetched_bytes},
                                         {"complete_to_ms", contents.complete_to_ms}};
  return object.dump() + "\n";
}

Result<std::string> check_and_list_topics(backup::Reader& reader, const std::string& path) {
  ProgressLine line("checking " + path);
  storage::Cut cut;
  const auto state = backup::check(
      reader, [&line](double share) { line.show(share); }, &cut);
  if (!state) return tl::unexpected(state.error());
  // The first version has only `messages`, which show_backup() describes.
  if (reader.contents().version == 1) return "";
  std::vector<TableRow> rows = {{"topic", "partitions", "messages"}};
  for (const auto& [name, topic] : state->logs().all()) {
    rows.push_back({name, std::to_string(topic.parts.size()),
                    (topic.policy.compacts ? "up to " : "") +
                        std::to_string(backup::count_kept(state->logs(), topic, cut))});
  }
  return as_table(rows);
}

void warn_of_unreached_limit(const backup::LogLimit& limit, const backup::Restored& restored) {
  if (!restored.end_before_limit) return;
  warn("--to-offset " + std::to_string(*limit.offset) + " leaves nothing out: in this backup, partition " +
       std::to_string(limit.part) + " of " +
       (limit.log.empty() ? std::string(messages_log_name) : limit.log) + " ends at offset " +
       std::to_string(*restored.end_before_limit));
}

}  // namespace bellwether::ctl
