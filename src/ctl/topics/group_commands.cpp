// bellwetherctl groups and group (docs/topics.md).
#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/table.hpp"
#include "ctl/terminal.hpp"
#include "ctl/topics/group_view.hpp"
#include "ctl/topics/job_retention.hpp"
#include "ctl/topics/queue_view.hpp"
#include "ctl/topics/topic_commands.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

std::string losses_of(const Json& group) {
  std::string text;
  for (const Json& topic : group.at("topics")) {
    if (topic.contains("lost"))
      text += cell(group, "name") + " has lost " + cell(topic, "lost") + " of the messages of " +
              cell(topic, "topic") + ", which were deleted unread\n";
  }
  return text;
}

std::string show_groups(const Json& answer, const Options& /*options*/) {
  std::vector<TableRow> rows = {{"group", "members", "topic", "lag"}};
  std::string losses;
  for (const Json& group : answer.at("groups")) {
    if (is_share_group(group)) continue;
    losses += losses_of(group);
    const std::string name = cell(group, "name"), members = cell(group, "members");
    if (group.at("topics").empty()) rows.push_back({name, members, "-", "-"});
    for (const Json& topic : group.at("topics"))
      rows.push_back({name, members, cell(topic, "topic"), cell(topic, "lag")});
  }
  const std::string queues = share_groups_table(answer.at("groups"));
  if (rows.size() > 1) return as_table(rows) + losses + (queues.empty() ? "" : "\n") + queues;
  return queues.empty() ? "there are no groups\n" : queues;
}

std::string consumers_table(const Json& group) {
  std::vector<TableRow> rows = {{"client", "host", "times out", is_share_group(group) ? "shares" : "owns"}};
  for (const Json& consumer : group.value("consumers", Json::array())) {
    std::string owned;
    for (const Json& topic : consumer.at("assigned"))
      add_to_list(owned, cell(topic, "topic") + " " + cell(topic, "partitions"));
    // Only the leader knows when a consumer sent its last heartbeat.
    const std::string expiry = number_at(consumer, "expires_in_ms")
                                   ? "in " + duration_cell(consumer, "expires_in_ms")
                                   : "within " + duration_cell(consumer, "session_timeout_ms");
    rows.push_back(
        {cell(consumer, "client_id"), cell(consumer, "host"), expiry, owned.empty() ? "-" : owned});
  }
  return rows.size() == 1 ? "" : "\n" + as_table(rows);
}

std::string show_group(const Json& group, const Options& options) {
  if (is_share_group(group))
    return share_group_tables(group) + consumers_table(group) +
           (options.log.lists_jobs ? unfinished_jobs_table(group) : "") +
           problems_of("group", options.log.reader, options);
  std::vector<TableRow> rows = {
      {"topic", "partition", "offset", "end", "lag", "last commit", "client", "host"}};
  std::uint64_t lag = 0;
  const auto add_row = [&](const std::string& topic, const Json& row) {
    lag += number_at(row, "lag").value_or(0);
    const Json owner = row.value("owner", Json());
    rows.push_back({topic, cell(row, "partition"), cell(row, "offset"), cell(row, "end"), cell(row, "lag"),
                    cell(row, "committed"), cell(owner, "client_id"), cell(owner, "host")});
  };
  GroupOffsets lagging;
  for (const Json& subscribed : group.at("topics")) {
    for (const Json& committed : subscribed.at("offsets")) {
      add_row(cell(subscribed, "topic"), committed);
      // The offset may be that of the previous transaction's marker.
      if (committed.at("lag") != 0)
        lagging[{cell(subscribed, "topic"), committed.value("partition", 0U)}] =
            committed.at("offset").get<Offset>() + 1;
    }
  }
  for (const Json& row : group.value("uncommitted", Json::array())) add_row(cell(row, "topic"), row);
  lag = std::max(lag, number_at(group, "lag").value_or(0));
  return as_table({{"group", "members", "lag"},
                   {cell(group, "name"), cell(group, "members"), std::to_string(lag)}}) +
         "\n" + configs_table(group) + as_table(rows) + losses_of(group) +
         transactions_holding(lagging, options) + consumers_table(group) +
         problems_of("group", options.log.reader, options);
}

int set_group_configs(const Options& options, const std::string& path) {
  Json change;
  for (const auto& [name, value] : options.log.configs)
    change["configs"][name] = value.empty() ? Json() : Json(value);
  if (const std::uint64_t delay_ms = delay_ms_in(change.at("configs")); delay_ms > 0) {
    const auto before = ask_for_json(options, {.target = path});
    const auto checked = before && is_share_group(*before) ? check_delay_in_topics(options, *before, delay_ms)
                                                           : Result<void>();
    if (!checked) return not_done(checked.error().what);
  }
  const auto group = ask_for_json(options, {"PUT", path, change.dump()});
  if (!group) return not_done(group.error().what);
  if (options.json) return print(group->dump(-1, ' ', true) + "\n");
  const std::string table = configs_table(*group);
  return print(table.empty() ? "all configs have their defaults\n" : table.substr(0, table.size() - 1));
}

int print_groups(const Options& options, const std::string& path, const FormatResponse& show) {
  const auto response = ask_about_groups(options, path);
  if (!response) return not_done(response.error().what);
  return print(options.json ? response->dump(-1, ' ', true) + "\n" : show(*response, options));
}

int print_group_with_jobs(const Options& options, const std::string& path) {
  const auto group = ask_about_groups(options, path + "?jobs=true");
  if (!group) return not_done(group.error().what);
  if (!is_share_group(*group))
    return not_done(printable(options.log.reader) + " is a consumer group, which has no jobs");
  return print(options.json ? group->dump(-1, ' ', true) + "\n" : show_group(*group, options));
}

int remove_offsets_in_topic(const Options& options, const std::string& path) {
  const std::string what =
      "the offsets of the group " + printable(options.log.reader) + " in " + log_name_in(options);
  if (!is_meant(options, "Remove " + what + "? The group then forgets how far it has read that topic."))
    return 1;
  client::HttpTerms terms = terms_about_logs();
  terms.held = http_workers_wait;
  const client::HttpCall call{.method = "DELETE", .target = path + "/" + log_name_in(options)};
  const auto done = ask_http(options.members, options.timeout, call, terms).and_then(json_about_logs);
  return done ? print_done(options, what + " are removed") : not_done(done.error().what);
}

}  // namespace

int run_readers(const Options& options) { return print_groups(options, "/v1/groups", show_groups); }

int run_reader(const Options& options) {
  const LogOptions& asked = options.log;
  const std::string path = client::path_of_group(asked.reader);
  if (!asked.configs.empty()) return set_group_configs(options, path);
  if (asked.removes && asked.is_named) return remove_offsets_in_topic(options, path);
  if (asked.removes) {
    const std::string what = "the group " + printable(asked.reader);
    return remove_if_meant(options, path, what, [](const Json& found) {
      return "its offsets in " + std::to_string(found.at("topics").size()) + " of the topics";
    });
  }
  if (asked.to || asked.shift) return run_group_reset(options);
  if (asked.lists_jobs) return print_group_with_jobs(options, path);
  if (asks_for_list(options, path)) return run_readers(options);
  return print_groups(options, path, show_group);
}

}  // namespace bellwether::ctl
