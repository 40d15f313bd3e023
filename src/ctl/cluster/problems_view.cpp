#include "ctl/cluster/problems_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/commands.hpp"
#include "ctl/common_flags.hpp"
#include "ctl/http_calls.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

// The list matters most when the cluster is in trouble, so an optional one is not awaited for long.
constexpr std::chrono::milliseconds optional_list_within{2'000};

Result<Json> ask_for_problems(const std::vector<std::string>& members, std::chrono::milliseconds timeout,
                              const std::string& query = {}) {
  auto text = ask_http(members, timeout, {.target = "/v1/problems?" + query}, terms_about_logs())
                  .and_then(json_about_logs);
  if (!text && text.error().code == std::errc::not_supported)
    text.error().what =
        "the member runs an older release without a list of problems: ask an upgraded member, or use "
        "bellwetherctl status";
  return text.map([](const std::string& json) { return Json::parse(json); });
}

// Adds the flags with which the command reaches the same cluster. `recover` works offline.
std::string ready_to_paste(std::string command, const Options& options) {
  if (!command.starts_with("bellwetherctl ") || command.starts_with("bellwetherctl recover")) return command;
  if (!options.asks_usual_member) {
    for (const std::string& member : options.members) command += " --clusterip " + member;
  }
  return command + options.login;
}

std::string show_problems(const Json& list, const Options& options) {
  std::string text;
  for (const Json& problem : list.at("problems")) {
    const auto field = [&problem](const char* name) { return printable(problem.value(name, "")); };
    text += field("severity") + ": " + field("summary") + "\n  " + field("advice") + "\n";
    if (!field("command").empty()) text += "    " + ready_to_paste(field("command"), options) + "\n";
  }
  return list.at("more") == 0 ? text : text + "and " + list.at("more").dump() + " more of these kinds\n";
}

// Some problems are known only to the member that has them, and a member that is behind knows no others.
void merge_problems(const Json& theirs, Json& list) {
  const auto subject_of = [](const Json& problem) {
    const bool is_of_member = problem.contains("member");
    return Json::array({problem.at("kind"), problem.value("member", Json()),
                        is_of_member ? "" : problem.value("topic", ""), problem.value("group", ""),
                        problem.value("service", "")});
  };
  const Json known = list.at("problems");
  for (const Json& problem : theirs.at("problems")) {
    if (std::any_of(known.begin(), known.end(),
                    [&](const Json& other) { return subject_of(other) == subject_of(problem); }))
      continue;
    // Only the leader knows that it cannot commit, and no other problem matters as much.
    Json& problems = list.at("problems");
    problems.insert(problem.at("kind") == "cannot-commit" ? problems.begin() : problems.end(), problem);
  }
  list.at("more") = std::max(list.at("more"), theirs.at("more"));
}

}  // namespace

settings::Command define_doctor(Options& options) {
  auto doctor =
      talking(Command::doctor,
              "list the cluster's problems with their remedies; exits with 1 if there is one", options);
  doctor.flags.push_back(
      {.names = "--after",
       .value = "DURATION",
       .help = "report stalled groups, open transactions and lagging members after this time",
       .reader =
           settings::into_duration(options.after, std::chrono::seconds(1), {}, std::chrono::days(366))});
  return doctor;
}

std::optional<std::string> problems_at(const std::string& member, const Options& options) {
  const auto list = ask_for_problems({member}, optional_list_within);
  return list ? std::optional(show_problems(*list, options)) : std::nullopt;
}

std::string problems_of(const std::string& kind, const std::string& name, const Options& options) {
  if (options.has_older_name) return {};
  const auto list =
      ask_for_problems(options.members, optional_list_within, kind + "=" + client::percent_encoded(name));
  return list && !list->at("problems").empty() ? "\n" + show_problems(*list, options) : "";
}

int run_doctor(const Options& options) {
  const std::string query = options.after ? "after=" + std::to_string(options.after->count()) + "ms" : "";
  auto list = ask_for_problems(options.members, options.timeout, query);
  if (!list) return not_done(list.error().what);
  const StatusAnswer status = status_of_any(options).value_or(StatusAnswer());
  if (status.members.empty()) {
    const std::string incomplete = "no member has listed the members, so the check is incomplete";
    if (list->at("problems").empty()) return not_done(incomplete + "; try again");
    // A new node behind a firewall never learns the members, but knows what is wrong.
    warn(incomplete);
  }
  for (const MemberStatus& member : status.members) {
    if (member.id == status.id || !member.reachable || member.version.empty()) continue;
    if (const auto theirs = ask_for_problems({member.address}, optional_list_within, query)) {
      merge_problems(*theirs, *list);
    } else {
      warn("member " + std::to_string(number(member.id)) +
           " was not asked for its own problems: " + theirs.error().what);
    }
  }
  const bool is_healthy = list->at("problems").empty();
  const std::string text =
      (is_healthy ? "no problems\n" : show_problems(*list, options)) + bucket_lines(status);
  return print(options.json ? list->dump() + "\n" : text) == 0 && is_healthy ? 0 : 1;
}

}  // namespace bellwether::ctl
