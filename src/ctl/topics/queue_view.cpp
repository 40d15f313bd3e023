#include "ctl/topics/queue_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ctl/cluster/reachable_members.hpp"
#include "ctl/table.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_commands.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

constexpr const char* unknown_locks_note = "the leader was not reached, so running jobs count as waiting\n";

bool lacks_running_jobs(const Json& group) {
  return is_share_group(group) && !number_at(group.at("jobs"), "running");
}

bool needs_leaders_view(const Json& response) {
  const auto list = response.find("groups");
  if (list == response.end()) return lacks_running_jobs(response);
  return std::any_of(list->begin(), list->end(), lacks_running_jobs);
}

TableRow with_jobs(TableRow row, const Json& object) {
  for (const char* count : {"waiting", "running", "failed"}) row.push_back(cell(object.at("jobs"), count));
  return row;
}

bool has_http_workers(const Json& group) {
  const Json workers = group.value("http_workers", Json());
  return workers.is_object() && (workers.at("waiting_takes") != 0 || workers.at("held_locks") != 0);
}

// Until a redrive or retention has removed some, the total of the dead letters says how many are left.
bool has_other_letter_count(const Json& group) {
  return group.contains("letters_to_redrive") &&
         group.at("letters_to_redrive") != group.at("jobs").at("dead_letters");
}

bool has_delayed_jobs(const Json& group) {
  return is_share_group(group) && group.at("jobs").contains("delayed");
}

bool has_timers(const Json& group) { return is_share_group(group) && group.contains("timers"); }

// Followers know no age.
std::string oldest_job_cell(const Json& object) {
  const auto ms = number_at(object, "oldest_job_ms");
  if (!ms) return "-";
  const std::uint64_t seconds = *ms / 1000;
  if (seconds < 120) return std::to_string(seconds) + "s";
  return seconds < 7200 ? std::to_string(seconds / 60) + "m" : std::to_string(seconds / 3600) + "h";
}

// Except for the age, these columns appear only where they have something to say, because the table is wide already.
struct OptionalColumns {
  bool http_workers = false;
  bool letters = false;
  bool delayed = false;
  bool timers = false;

  TableRow titles(TableRow row) const {
    row.emplace_back("oldest job");
    if (delayed) row.emplace_back("delayed");
    if (timers) row.insert(row.end(), {"timers", "overdue"});
    if (http_workers) row.insert(row.end(), {"waiting takes", "held locks"});
    if (letters) row.emplace_back("to redrive");
    return row;
  }
  // `part` is the group, or one of its topics.
  TableRow cells(TableRow row, const Json& group, const Json& part) const {
    row.push_back(oldest_job_cell(part));
    if (delayed) row.push_back(std::to_string(number_at(part.at("jobs"), "delayed").value_or(0)));
    if (timers) row.insert(row.end(), {pending_timers_cell(part), overdue_timers_cell(part)});
    const Json workers = group.value("http_workers", Json());
    if (http_workers) row.insert(row.end(), {cell(workers, "waiting_takes"), cell(workers, "held_locks")});
    if (letters) row.push_back(cell(group, "letters_to_redrive"));
    return row;
  }
};

std::string pause_of(const Json& group) {
  return group.value("paused", false) ? cell(group, "name") + " is paused, so its workers get no jobs\n" : "";
}

std::string lost_jobs_of(const Json& group) {
  std::string text;
  for (const Json& topic : group.at("topics")) {
    if (topic.at("jobs").at("lost") != 0)
      text += cell(group, "name") + " has lost " + cell(topic.at("jobs"), "lost") + " of the jobs of " +
              cell(topic, "topic") + ", which were deleted unfinished\n";
  }
  if (group.contains("lost_letters"))
    text += cell(group, "lost_letters") + " of these had failed, and no redrive has run their dead letters\n";
  return text;
}

}  // namespace

bool is_share_group(const Json& group) { return group.value("type", "") == "share"; }

Result<Json> ask_about_groups(const Options& options, const std::string& path) {
  auto response = ask_for_json(options, {.target = path});
  if (!response || !needs_leaders_view(*response)) return response;
  // The leader's advertised address would not do behind published ports or a tunnel.
  const FoundMembers found = find_members(options);
  for (const auto& [address, status] : found.statuses) {
    if (!status.leader || status.leader->id != status.id) continue;
    Options at_leader = options;
    at_leader.members = {address};
    if (auto other = ask_for_json(at_leader, {.target = path}); other && !needs_leaders_view(*other))
      return other;
  }
  return response;
}

std::string share_groups_table(const Json& groups) {
  const OptionalColumns more{std::any_of(groups.begin(), groups.end(), has_http_workers),
                             std::any_of(groups.begin(), groups.end(), has_other_letter_count),
                             std::any_of(groups.begin(), groups.end(), has_delayed_jobs),
                             std::any_of(groups.begin(), groups.end(), has_timers)};
  std::vector<TableRow> rows = {
      more.titles({"share group", "workers", "topic", "waiting", "running", "failed"})};
  std::string notes;
  for (const Json& group : groups) {
    if (!is_share_group(group)) continue;
    notes += pause_of(group) + lost_jobs_of(group);
    const std::string name = cell(group, "name"), workers = cell(group, "members");
    if (group.at("topics").empty())
      rows.push_back(more.cells(with_jobs({name, workers, "-"}, group), group, group));
    for (const Json& topic : group.at("topics"))
      rows.push_back(more.cells(with_jobs({name, workers, cell(topic, "topic")}, topic), group, topic));
  }
  if (std::any_of(groups.begin(), groups.end(), lacks_running_jobs)) notes += unknown_locks_note;
  return rows.size() == 1 ? "" : as_table(rows) + notes;
}

std::string share_group_tables(const Json& group) {
  TableRow summary = with_jobs({cell(group, "name"), cell(group, "members")}, group);
  for (const char* count : {"dead_letters", "skipped"}) summary.push_back(cell(group.at("jobs"), count));
  std::vector<TableRow> rows = {{"topic", "partition", "start", "end", "waiting", "running", "failed"}};
  const auto add_row = [&rows](const Json& topic, const Json& row) {
    rows.push_back(with_jobs(
        {cell(topic, "topic"), cell(row, "partition"), cell(row, "offset"), cell(row, "end")}, row));
  };
  for (const Json& topic : group.at("topics")) {
    for (const Json& row : topic.at("offsets")) add_row(topic, row);
  }
  for (const Json& row : group.value("uncommitted", Json::array())) add_row(row, row);
  const OptionalColumns more{has_http_workers(group), has_other_letter_count(group), has_delayed_jobs(group),
                             has_timers(group)};
  return as_table({more.titles(
                       {"share group", "workers", "waiting", "running", "failed", "dead letters", "skipped"}),
                   more.cells(summary, group, group)}) +
         "\n" + configs_table(group) + as_table(rows) + pause_of(group) + lost_jobs_of(group) +
         (lacks_running_jobs(group) ? unknown_locks_note : "");
}

std::string unfinished_jobs_table(const Json& group) {
  if (group.value("unfinished", Json()).is_null())
    return "\nonly the leader lists jobs, and only for a token that may monitor all topics of the group\n";
  std::vector<TableRow> rows = {{"topic", "partition", "offset", "state", "attempt", "age"}};
  for (const Json& job : group.at("unfinished")) {
    rows.push_back({cell(job, "topic"), cell(job, "partition"), cell(job, "offset"), cell(job, "state"),
                    cell(job, "attempt"), duration_cell(job, "age_ms")});
  }
  return "\n" + (rows.size() == 1 ? "no job is running or waiting for a retry\n" : as_table(rows));
}

}  // namespace bellwether::ctl
