#include "ctl/cluster/problems_view.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/cluster/survey.hpp"
#include "ctl/commands.hpp"
#include "ctl/common_flags.hpp"
#include "ctl/http_calls.hpp"
#include "protocol/problem_kinds.hpp"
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
  return text.transform([](const std::string& json) { return Json::parse(json); });
}

// Adds the flags with which the command reaches the same cluster. `recover` and `vouch` work offline.
std::string ready_to_paste(std::string command, const Options& options) {
  const bool is_offline =
      command.starts_with("bellwetherctl recover") || command.starts_with("bellwetherctl vouch");
  if (!command.starts_with("bellwetherctl ") || is_offline) return command;
  if (!options.asks_usual_member) {
    for (const std::string& member : options.members) command += " --clusterip " + member;
  }
  return command + options.login;
}

std::string show_problem(const Json& problem, const Options& options) {
  const auto field = [&problem](const char* name) { return printable(problem.value(name, "")); };
  const auto command = [&](const std::string& introduction, const char* name) {
    return field(name).empty() ? "" : introduction + "    " + ready_to_paste(field(name), options) + "\n";
  };
  return field("severity") + ": " + field("summary") + "\n" + command("  Look first:\n", "inspect") + "  " +
         field("advice") + "\n" + command("", "command") + command("  If this is intended:\n", "silence");
}

std::string show_silences(const Json& silences) {
  std::string text;
  for (const Json& silence : silences) {
    const auto field = [&silence](const char* name) { return printable(silence.value(name, "")); };
    text += "silenced: " + field("kind") + " " + field("subject") + ", " + field("terms") + "\n  " +
            (field("summary").empty() ? "It hides nothing at the moment." : "It hides: " + field("summary")) +
            "\n";
  }
  return text;
}

std::string show_problems(const Json& list, const Options& options) {
  std::string text;
  for (const Json& problem : list.at("problems")) text += show_problem(problem, options);
  if (list.at("more") != 0) text += "and " + list.at("more").dump() + " more of these kinds\n";
  if (const int hidden = list.value("hidden", 0); hidden > 0)
    text += std::to_string(hidden) + (hidden == 1 ? " problem is" : " problems are") +
            " hidden, because this token lacks the permission monitor for some topics\n";
  if (list.contains("note")) text += "note: " + printable(list.value("note", "")) + "\n";
  return text + show_silences(list.value("silences", Json::array()));
}

Result<std::string> send_silence(const Options& options) {
  const ProblemOptions& silence = options.problem;
  std::string target =
      "/v1/silences?kind=" + silence.kind + "&subject=" + client::percent_encoded(silence.subject);
  if (silence.length) target += "&for=" + std::to_string(silence.length->count()) + "ms";
  if (silence.pause) target += "&pause=" + std::to_string(silence.pause->count()) + "ms";
  if (!silence.reason.empty()) target += "&reason=" + client::percent_encoded(silence.reason);
  return ask_http(options.members, options.timeout,
                  {.method = silence.removes ? "DELETE" : "PUT", .target = target}, terms_about_logs())
      .and_then(json_about_logs);
}

// After a change only that silence is shown, which makes a mistyped subject obvious.
int list_silences(const Options& options) {
  const ProblemOptions& wanted = options.problem;
  const auto diagnosis = diagnose(survey(options, ""), "");
  if (!diagnosis)
    return wanted.kind.empty() ? not_done(diagnosis.error().what)
                               : print_done(options, "the silence is stored");
  const Json list = Json::parse(diagnosis->json);
  Json shown = Json::array();
  for (const Json& silence : list.at("silences")) {
    if ((wanted.kind.empty() || silence.at("kind") == wanted.kind) &&
        (wanted.subject.empty() || silence.at("subject") == wanted.subject))
      shown.push_back(silence);
  }
  if (options.json) return print(Json{{"silences", shown}}.dump() + "\n");
  if (shown.empty()) return print(wanted.kind.empty() ? "nothing is silenced\n" : "the silence is stored\n");
  return print(show_silences(shown));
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
  doctor.flags.push_back(
      {.names = "--only",
       .value = "SCOPE",
       .help = "report only the problems of the cluster, or of applications",
       .reader = settings::into_choice(options.problem.scope, {"cluster", "applications"})});
  doctor.flags.push_back({.names = "--quiet,-q",
                          .help = "print nothing if there is no problem, as cron needs it",
                          .reader = settings::into_switch(options.problem.is_quiet)});
  return doctor;
}

settings::Command define_silence(Options& options) {
  ProblemOptions& to = options.problem;
  std::vector<std::string> kinds;
  for (const auto& kind : problems::kinds) kinds.emplace_back(kind.name);
  settings::Reader kind_reader = settings::into_choice(to.kind, kinds);
  // The list is too long for --help, and an error shows it.
  kind_reader.choices.clear();
  const auto into_length = [](auto& length) {
    return settings::into_duration(length, std::nullopt, std::chrono::seconds(1), std::chrono::days(3660));
  };
  auto silence =
      talking(Command::silence, "silence a problem for doctor and the alerts, or list the silences", options);
  silence.flags.insert(
      silence.flags.end(),
      {{.names = "KIND", .help = "the kind of problem, such as stalled-group", .reader = kind_reader},
       {.names = "SUBJECT",
        .help = "its group, topic, service, member id, flag, limit or token",
        .reader = settings::into_text(to.subject)},
       {.names = "--for",
        .value = "DURATION",
        .help = "end the silence after this time; it lasts for good by default",
        .reader = into_length(to.length),
        .is_never_empty = true,
        .needs = "KIND"},
       {.names = "--pause",
        .value = "DURATION",
        .help = "still report a stall that lasts this long, such as 25h for a nightly job",
        .reader = into_length(to.pause),
        .is_never_empty = true,
        .needs = "KIND"},
       {.names = "--reason",
        .value = "TEXT",
        .help = "a note for other operators",
        .reader = settings::into_text(to.reason),
        .needs = "KIND"},
       {.names = "--remove",
        .help = "end the silence now",
        .reader = settings::into_switch(to.removes),
        .excludes = {"--for", "--pause", "--reason"},
        .needs = "KIND"}});
  return silence;
}

std::optional<std::string> problems_at(const std::string& member, const Options& options) {
  const auto list = ask_for_problems({member}, optional_list_within);
  return list ? std::optional(show_problems(*list, options)) : std::nullopt;
}

std::string problems_of(const std::string& kind, const std::string& name, const Options& options) {
  const auto list =
      ask_for_problems(options.members, optional_list_within, kind + "=" + client::percent_encoded(name));
  const std::string text = list ? show_problems(*list, options) : "";
  return text.empty() ? text : "\n" + text;
}

int run_doctor(const Options& options) {
  const std::string query = options.after ? "after=" + std::to_string(options.after->count()) + "ms" : "";
  const auto diagnosis = diagnose(survey(options, query), options.problem.scope);
  if (!diagnosis) return not_done(diagnosis.error().what);
  const Json list = Json::parse(diagnosis->json);
  const bool is_healthy = list.at("problems").empty();
  if (is_healthy && options.problem.is_quiet) return 0;
  const char* verdict = list.at("hidden") == 0 ? "no problems\n" : "this token sees no problem\n";
  const std::string text =
      (is_healthy ? verdict : "") + show_problems(list, options) + bucket_lines(diagnosis->status);
  return print(options.json ? diagnosis->json + "\n" : text) == 0 && is_healthy ? 0 : 1;
}

int run_silence(const Options& options) {
  if (options.problem.kind.empty()) return list_silences(options);
  const auto sent = send_silence(options);
  if (!sent) return not_done(sent.error().what);
  return options.problem.removes ? print_done(options, "the silence is removed") : list_silences(options);
}

}  // namespace bellwether::ctl
