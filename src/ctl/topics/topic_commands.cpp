#include "ctl/topics/topic_commands.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>
#include <nlohmann/json.hpp>
#include <ranges>
#include <string>
#include <vector>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/table.hpp"
#include "ctl/terminal.hpp"
#include "ctl/topics/group_view.hpp"
#include "ctl/topics/job_retention.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

}  // namespace

Result<Json> ask_for_json(const Options& options, const client::HttpCall& call) {
  return ask_http(options.members, options.timeout, call, terms_about_logs())
      .and_then(json_about_logs)
      .transform([](const std::string& text) { return Json::parse(text); });
}

std::string cell(const Json& object, const char* name) {
  if (!object.contains(name) || object.at(name).is_null()) return "-";
  const Json& value = object.at(name);
  return value.is_string() ? printable(value.get<std::string>()) : value.dump();
}

int print_answer(const Options& options, const client::HttpCall& call, const FormatResponse& show) {
  const auto answer = ask_for_json(options, call);
  if (!answer) return not_done(answer.error().what);
  return print(options.json ? answer->dump(-1, ' ', true) + "\n" : show(*answer, options));
}

int remove_if_meant(const Options& options, const std::string& path, const std::string& what,
                    const DescribeLoss& loss) {
  if (asks_first(options)) {
    const auto found = ask_for_json(options, {.target = path});
    if (!found) return not_done(found.error().what);
    if (!is_meant(options, "Remove " + what + " with " + loss(*found) + "?")) return 1;
  }
  client::HttpTerms terms = terms_about_logs();
  if (path.starts_with("/v1/groups/")) terms.held = http_workers_wait;
  const auto answer = ask_http(options.members, options.timeout, {.method = "DELETE", .target = path}, terms)
                          .and_then(json_about_logs);
  if (!answer) return not_done(answer.error().what);
  return print_done(options, what + " is removed");
}

bool asks_for_list(const Options& options, const std::string& path) {
  if (!path.ends_with("/list")) return false;
  const auto found = ask_for_json(options, {.target = path});
  return !found && found.error().code == std::errc::operation_not_permitted;
}

std::optional<std::uint64_t> number_at(const Json& object, const char* name) {
  const Json value = object.value(name, Json());
  return value.is_null() ? std::nullopt : std::optional(value.get<std::uint64_t>());
}

std::string duration_cell(const Json& topic, const char* name) {
  const auto ms = number_at(topic, name);
  return ms ? duration_in_words(*ms) : "-";
}

std::string configs_table(const Json& object) {
  std::vector<TableRow> rows = {{"config", "value"}};
  const Json configs = object.value("configs", Json::object());
  for (const auto& config : configs.items())
    rows.push_back({printable(config.key()), cell(configs, config.key().c_str())});
  return rows.size() == 1 ? "" : as_table(rows) + "\n";
}

namespace {

std::string size_cell(const Json& topic, const char* name) {
  const auto bytes = number_at(topic, name);
  return bytes ? size_in_words(*bytes) : "-";
}

TableRow topic_heading() {
  return {"topic",     "partitions",        "messages", "payload", "oldest",
          "retention", "max per partition", "cleanup",  "size",    "on disk"};
}

TableRow row_of_topic(const Json& topic) {
  return {cell(topic, "name"),
          cell(topic, "partitions"),
          cell(topic, "messages"),
          size_cell(topic, "bytes"),
          cell(topic, "oldest"),
          duration_cell(topic, "retention_ms"),
          size_cell(topic, "retention_bytes"),
          cell(topic, "cleanup"),
          size_cell(topic, "live_bytes"),
          size_cell(topic, "disk_bytes")};
}

std::string compaction_table(const Json& topic) {
  if (topic.value("cleanup", "delete") == "delete") return {};
  return as_table({{"keep tombstones", "compact after", "compact within"},
                   {duration_cell(topic, "keep_tombstones_ms"), duration_cell(topic, "compact_after_ms"),
                    duration_cell(topic, "compact_within_ms")}}) +
         "\n";
}

// Returns the offset of the partition's first message that is younger. If that cannot be read, all count as older.
Offset first_younger(const Options& options, const std::string& path, const Json& partition,
                     std::uint64_t age_ms) {
  const auto now_ms = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch() /
                                                 std::chrono::milliseconds(1));
  if (age_ms >= now_ms) return 0;
  const auto found =
      ask_http(options.members, options.timeout,
               {.target = path + "/messages?limit=1&partition=" + cell(partition, "partition") +
                          "&since=" + rfc3339(now_ms - age_ms)})
          .and_then(json_about_logs);
  const Json message = Json::parse(found.value_or(""), nullptr, false);
  return (message.contains("offset") ? message.at("offset") : partition.at("next")).get<Offset>();
}

struct RetentionLoss {
  std::uint64_t messages = 0;
  // Unfinished jobs count, although they may be spared. So do all messages of a partition in which restores have skipped
  // offsets on both sides of the cut.
  bool is_upper_bound = false;
};

// Returns the topic with the fields and the configs that the change gives it.
Json topic_after(Json topic, const Json& change) {
  topic.update(change, true);
  return topic;
}

// Estimates how many messages the change deletes. For a size it assumes that all messages are equally large.
RetentionLoss messages_lost_by(const Options& options, const std::string& path, const Json& stored,
                               const Json& change) {
  const Json changed = topic_after(stored, change);
  // Without share.keep.unfinished, the retention deletes what it has spared so far.
  const bool releases_jobs = keeps_jobs(stored) && !keeps_jobs(changed);
  const auto limit = [](const Json& topic, const char* name) {
    return topic.value("cleanup", "delete") == "compact" ? UINT64_MAX
                                                         : number_at(topic, name).value_or(UINT64_MAX);
  };
  const auto messages = stored.at("messages").get<std::uint64_t>();
  if (messages == 0) return {};
  const auto message_bytes = std::max<std::uint64_t>(1, stored.at("bytes").get<std::uint64_t>() / messages);
  std::uint64_t lost = 0;
  bool is_upper_bound = keeps_jobs(changed);
  for (const Json& partition : stored.at("offsets")) {
    const auto first = partition.at("first").get<Offset>();
    const auto next = partition.at("next").get<Offset>();
    const std::uint64_t held = partition.value("messages", next - first);
    std::uint64_t kept = held;
    if (const auto age_ms = limit(changed, "retention_ms");
        (releases_jobs || age_ms < limit(stored, "retention_ms")) && first < next) {
      const Offset cut = std::clamp(first_younger(options, path, partition, age_ms), first, next);
      // The count is taken on the side of the cut where no restore has skipped offsets.
      kept = next - cut <= held ? next - cut : held - std::min(held, cut - first);
      is_upper_bound = is_upper_bound || std::min(next - cut, cut - first) > held;
    }
    if (const auto bytes = limit(changed, "retention_bytes"); bytes < limit(stored, "retention_bytes"))
      kept = std::min(kept, bytes / message_bytes);
    lost += held - kept;
  }
  return {std::min(lost, messages), is_upper_bound};
}

bool is_change_meant(const Options& options, const std::string& path, const Result<Json>& topic,
                     const Json& change) {
  if (!asks_first(options)) return true;
  if (!topic) {
    // A refusal means that the topic is new, or that the change will be refused, too.
    return topic.error().code == std::errc::operation_not_permitted ||
           is_meant(options, "The topic's messages cannot be counted: " + topic.error().what + ". Go on?");
  }
  const bool begins_compaction =
      topic->value("cleanup", "delete") == "delete" && change.value("cleanup", "delete") != "delete";
  if (begins_compaction && topic->at("messages") != 0 &&
      !is_meant(options, "Of the " + cell(*topic, "messages") + " messages of " + cell(*topic, "name") +
                             ", compaction keeps only the last of each key. Go on?"))
    return false;
  const auto [lost, is_upper_bound] = messages_lost_by(options, path, *topic, change);
  const std::string amount = (is_upper_bound ? "up to " : "about ") + std::to_string(lost);
  return lost == 0 ||
         is_meant(options, "This retention deletes " + amount + " of the " + cell(*topic, "messages") +
                               " messages of " + cell(*topic, "name") + ". Go on?");
}

// Returns a text such as "billing 3, audit 0" for each topic that has groups. It names the first few.
std::map<std::string, std::string> lags_by_topic(const Json& groups) {
  constexpr std::size_t named_max = 5;
  std::map<std::string, std::string> texts;
  std::map<std::string, std::size_t> counts;
  for (const Json& group : groups) {
    for (const Json& read : group.at("topics")) {
      const std::string topic = cell(read, "topic");
      if (++counts[topic] <= named_max)
        add_to_list(texts[topic], cell(group, "name") + " " + cell(read, "lag"));
    }
  }
  for (const auto& [topic, count] : counts) {
    if (count > named_max) texts[topic] += " and " + std::to_string(count - named_max) + " more";
  }
  return texts;
}

std::string show_topics(const Json& answer, const Options& options) {
  // A token that may only append sees the topics, and no groups.
  const auto found = ask_for_json(options, {.target = "/v1/groups"});
  if (!found) warn("groups are not shown: " + found.error().what);
  const auto lags = lags_by_topic(found ? found->at("groups") : Json::array());
  std::vector<TableRow> rows = {topic_heading()};
  rows.back().emplace_back("group lag");
  for (const Json& topic : answer.at("topics")) {
    rows.push_back(row_of_topic(topic));
    const auto lag = lags.find(cell(topic, "name"));
    rows.back().push_back(lag == lags.end() ? "-" : lag->second);
  }
  return as_table(rows);
}

std::string show_topic(const Json& topic, const Options& options) {
  std::vector<TableRow> partitions = {{"partition", "first", "next"}};
  for (const Json& partition : topic.at("offsets"))
    partitions.push_back({cell(partition, "partition"), cell(partition, "first"), cell(partition, "next")});
  const std::string held_back = transactions_holding_topic(options.members, options);
  return as_table({topic_heading(), row_of_topic(topic)}) + "\n" + compaction_table(topic) +
         timers_table(options, topic) + (options.log.configs.empty() ? "" : configs_table(topic)) +
         as_table(partitions) + (held_back.empty() ? "" : "\n" + held_back) +
         problems_of("topic", log_name_in(options), options);
}

Json change_in(const LogOptions& asked) {
  Json change = Json::object();
  if (asked.parts) change["partitions"] = *asked.parts;
  if (asked.retain)
    change["retention_ms"] = asked.retain->count() == 0 ? Json() : Json(asked.retain->count());
  if (asked.retain_bytes)
    change["retention_bytes"] = *asked.retain_bytes == 0 ? Json() : Json(*asked.retain_bytes);
  if (!asked.cleanup.empty()) change["cleanup"] = asked.cleanup;
  if (asked.keep_tombstones) change["keep_tombstones_ms"] = asked.keep_tombstones->count();
  if (asked.compact_after) change["compact_after_ms"] = asked.compact_after->count();
  if (asked.compact_within) change["compact_within_ms"] = asked.compact_within->count();
  for (const auto& [name, value] : asked.configs)
    change["configs"][name] = value.empty() ? Json() : Json(value);
  return change;
}

// Adds the fields that the configs stand for, so that --config gets the same questions and warnings as the other flags.
Json with_fields_of_configs(Json change, const LogOptions& asked) {
  for (const auto& [name, value] : asked.configs) {
    const std::int64_t amount = parse_config_integer(value).value_or(-1);
    const Json limit = amount < 0 ? Json() : Json(amount);
    if (name == "retention.ms") change.emplace("retention_ms", limit);
    if (name == "retention.bytes") change.emplace("retention_bytes", limit);
    if (name == "delete.retention.ms") change.emplace("keep_tombstones_ms", limit);
    if (name == "min.compaction.lag.ms") change.emplace("compact_after_ms", limit);
    if (name == "max.compaction.lag.ms") change.emplace("compact_within_ms", limit);
    if (name != "cleanup.policy") continue;
    const std::vector<std::string_view> policies = items_of(value);
    const auto has = [&policies](std::string_view policy) {
      return std::ranges::count(policies, policy) > 0;
    };
    change.emplace("cleanup", !has("compact") ? "delete" : has("delete") ? "compact,delete" : "compact");
  }
  return change;
}

void warn_of_unused_settings(const Json& change, const std::string& cleanup_before) {
  const std::string cleanup = change.value("cleanup", cleanup_before);
  const auto sets = [&change](const char* field) { return number_at(change, field).has_value(); };
  if (cleanup == "compact" && (sets("retention_ms") || sets("retention_bytes")))
    warn(
        "the retention has no effect, because the topic is only compacted; --cleanup compact,delete applies "
        "both");
  if (cleanup == "delete" &&
      (sets("keep_tombstones_ms") || sets("compact_after_ms") || sets("compact_within_ms")))
    warn("the compaction settings have no effect until the topic has --cleanup compact");
}

int empty_topic(const Options& options) {
  const std::string name = log_name_in(options);
  const auto topic = ask_about_topic(options, name);
  if (!topic) return not_done(topic.error().what);
  if (!is_meant(options, "Delete all " + count_of_messages(topic->messages) + " of the topic " + name + "?"))
    return 1;
  const auto done = ask_for_json(options, {.method = "DELETE", .target = "/v1/topics/" + name + "/records"});
  return done ? print_done(options, "the topic " + name + " is empty") : not_done(done.error().what);
}

// Other settings come first, or the topic would be created with the default number of partitions.
int set_topic_with_timers(const Options& options) {
  Options others = options;
  others.timer.enables = false;
  const bool has_others = !change_in(options.log).empty();
  if (const int status = has_others ? run_log(others) : 0; status != 0) return status;
  const auto changes = enable_timers(options, log_name_in(options));
  if (!changes) return not_done(changes.error().what);
  for (const auto line : std::views::split(*changes, '\n')) {
    if (!line.empty()) warn(std::string(line.begin(), line.end()));
  }
  return has_others ? 0 : run_log(others);
}

// Explains why the topics' sizes add up to less than the data directory. Scripts hear of it only if it matters.
void tell_disk_use(const Options& options) {
  constexpr std::uint64_t notable_dead_bytes = 16 * limits::mib;
  const auto status = status_of_any(options);
  if (!status || !status->disk) return;
  const DiskStatus& disk = *status->disk;
  const bool is_notable = disk.dead_bytes >= notable_dead_bytes;
  if (!is_notable && !Terminal::is_there()) return;
  std::fprintf(stderr, "\ndisk: %s used (%s dead), %s free\n%s", size_in_words(disk.used_bytes).c_str(),
               size_in_words(disk.dead_bytes).c_str(), size_in_words(disk.free_bytes).c_str(),
               is_notable ? "Dead data is deleted or expired. It stays for backups within the nodes' "
                            "--replay-bytes; bellwetherctl purge frees it now.\n"
                          : "");
}

}  // namespace

int run_logs(const Options& options) {
  const int status = print_answer(options, {.target = "/v1/topics"}, show_topics);
  if (status == 0 && !options.json) tell_disk_use(options);
  return status;
}

int run_log(const Options& options) {
  const LogOptions& asked = options.log;
  const std::string path = "/v1/topics/" + log_name_in(options);
  if (asked.removes) {
    return remove_if_meant(options, path, "the topic " + log_name_in(options),
                           [](const Json& found) { return "its " + cell(found, "messages") + " messages"; });
  }
  if (asked.empties) return empty_topic(options);
  if (options.timer.enables) return set_topic_with_timers(options);
  const Json change = change_in(asked);
  if (change.empty() && asks_for_list(options, path)) return run_logs(options);
  if (change.empty()) return print_answer(options, {.target = path}, show_topic);
  const auto before = ask_for_json(options, {.target = path + "?brief"});
  const Json fields = with_fields_of_configs(change, asked);
  const bool affects_jobs = before && (fields.contains("retention_ms") || fields.contains("cleanup") ||
                                       keeps_jobs(*before) != keeps_jobs(topic_after(*before, fields)));
  if (affects_jobs) {
    const auto checked = check_delays_of_groups(options, topic_after(*before, fields));
    if (!checked) return not_done(checked.error().what);
  }
  if (!is_change_meant(options, path, before, fields)) return 1;
  const bool is_new = !before && before.error().what.starts_with("there is no topic");
  // A mistyped name creates a topic. The note goes to stderr, because scripts read the table.
  const int status =
      print_answer(options, {"PUT", path, change.dump()}, [&](const Json& topic, const Options&) {
        warn((is_new ? "created the topic " : "changed the topic ") + log_name_in(options));
        return show_topic(topic, options);
      });
  if (status == 0 && (before || is_new))
    warn_of_unused_settings(fields, before ? before->value("cleanup", "delete") : "delete");
  if (status == 0 && affects_jobs) warn_of_holds(options, topic_after(*before, fields));
  return status;
}

}  // namespace bellwether::ctl
