#include "ctl/topics/queue_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "ctl/cluster/reachable_members.hpp"
#include "ctl/table.hpp"
#include "ctl/topics/topic_commands.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

constexpr const char* unknown_locks_note = "the leader was not reached, so running jobs count as waiting\n";

bool lacks_running_jobs(const Json& group) {
  return is_share_group(group) && !number_at(group.at("jobs"), "running");
}

bool needs_leaders_view(const Json& response) {
  const auto list =
      response.find(response.contains(older_words.groups) ? older_words.groups : standard_words.groups);
  if (list == response.end()) return lacks_running_jobs(response);
  return std::any_of(list->begin(), list->end(), lacks_running_jobs);
}

TableRow with_jobs(TableRow row, const Json& object) {
  for (const char* count : {"waiting", "running", "failed"}) row.push_back(cell(object.at("jobs"), count));
  return row;
}

std::string lost_jobs_of(const Json& group, const FieldNames& fields) {
  std::string text;
  for (const Json& topic : group.at(fields.topics)) {
    if (topic.at("jobs").at("lost") != 0)
      text += cell(group, "name") + " has lost " + cell(topic.at("jobs"), "lost") + " of the jobs of " +
              cell(topic, fields.topic) + ", which were deleted unfinished\n";
  }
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
  std::vector<TableRow> rows = {{"share group", "workers", "topic", "waiting", "running", "failed"}};
  std::string notes;
  for (const Json& group : groups) {
    if (!is_share_group(group)) continue;
    notes += lost_jobs_of(group, older_words);
    const std::string name = cell(group, "name"), workers = cell(group, "members");
    if (group.at("logs").empty()) rows.push_back(with_jobs({name, workers, "-"}, group));
    for (const Json& topic : group.at("logs"))
      rows.push_back(with_jobs({name, workers, cell(topic, "log")}, topic));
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
  return as_table({{"share group", "workers", "waiting", "running", "failed", "dead letters", "skipped"},
                   summary}) +
         "\n" + configs_table(group) + as_table(rows) + lost_jobs_of(group, standard_words) +
         (lacks_running_jobs(group) ? unknown_locks_note : "");
}

}  // namespace bellwether::ctl
