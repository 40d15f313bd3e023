#include "api/problems/report.hpp"

#include <algorithm>
#include <numeric>
#include <set>
#include <tuple>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "metrics/exposition.hpp"
#include "metrics/name_label.hpp"
#include "protocol/json_writer.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::problems {
namespace {

std::string subject_of(const Problem& problem) {
  switch (traits_of(problem.kind).subject) {
    case Subject::cluster:
      return whole_cluster;
    case Subject::member:
      return id_of(problem.member);
    case Subject::topic:
      return problem.topic;
    case Subject::group:
      return problem.group;
    case Subject::service:
      return problem.service;
    case Subject::name:
      break;
  }
  return problem.subject;
}

// After a restart all problems have the same age, and the group that has changed last is the most likely to be in use.
auto position_of(const Problem& problem) {
  const auto idle_for = problem.is_idle ? problem.age.count() : 0;
  return std::tuple(rank_of(problem.kind, problem.is_critical), problem.is_idle, idle_for,
                    problem.is_idle ? ~problem.group_change_number : 0);
}

bool may_know_subject(const service::GrantPtr& grant, Kind kind, const std::string& topic) {
  const Subject subject = traits_of(kind).subject;
  return (subject != Subject::topic && subject != Subject::group) || service::may_use_log(grant, topic);
}

// Returns the command that silences a problem which is often intended, and an empty text for the other problems.
std::string silence_command(const Problem& problem) {
  const std::string verb = std::string("silence ") + traits_of(problem.kind).name;
  switch (problem.kind) {
    case Kind::stalled_group:
    case Kind::old_transaction:
      return command_on(verb, problem.subject, "--pause DURATION");
    case Kind::too_few_voters:
    case Kind::no_backup:
      return "bellwetherctl " + verb;
    case Kind::failing_jobs:
    case Kind::failed_jobs:
    case Kind::held_topic:
    case Kind::open_access:
    case Kind::differing_flag:
    case Kind::retention_at_risk:
      return command_on(verb, problem.subject);
    default:
      return {};
  }
}

void write_problem(JsonWriter& out, const Problem& problem) {
  out.open_object().word("kind", traits_of(problem.kind).name);
  out.word("severity", problem.is_critical ? "critical" : "warning");
  out.word("scope", scope_of(problem.kind)).text("subject", problem.subject);
  out.text("summary", printable(problem.summary)).text("inspect", printable(problem.inspect));
  out.text("advice", printable(problem.advice)).text("command", printable(problem.command));
  out.text("silence", printable(silence_command(problem)));
  if (problem.member != nobody) out.number("member", number(problem.member));
  if (!problem.topic.empty()) out.text("topic", problem.topic);
  if (!problem.group.empty()) out.text("group", problem.group);
  if (!problem.service.empty()) out.text("service", problem.service);
  out.close_object();
}

std::string terms_of(const Silence& silence, std::uint64_t now_ms) {
  std::string terms =
      silence.until_ms == 0 ? "for good" : "for another " + duration_in_words(silence.until_ms - now_ms);
  if (silence.pause_ms > 0) terms += ", unless it lasts " + duration_in_words(silence.pause_ms);
  if (!silence.author.empty()) terms += ", by " + silence.author;
  return silence.reason.empty() ? terms : terms + " (" + silence.reason + ")";
}

}  // namespace

bool Report::is_selected(Kind kind, const std::string& topic, const std::string& group) const {
  return (query_.topic.empty() || topic == query_.topic) && (query_.group.empty() || group == query_.group) &&
         (query_.scope.empty() || query_.scope == scope_of(kind));
}

bool Report::is_silenced(Kind kind, const std::string& subject, std::chrono::milliseconds age) const {
  const auto found = silences_.find({kind, subject});
  return found != silences_.end() &&
         (found->second.pause_ms == 0 || std::cmp_less(age.count(), found->second.pause_ms));
}

void Report::add(Problem problem) {
  const Kind kind = problem.kind;
  if (!is_selected(kind, problem.topic, problem.group)) return;
  problem.subject = subject_of(problem);
  const bool is_hidden =
      problem.is_hidden || (!problem.topic.empty() && !service::may_use_log(query_.grant, problem.topic));
  if (is_silenced(kind, problem.subject, problem.age)) {
    if (!is_hidden) silences_.at({kind, problem.subject}).summary = std::move(problem.summary);
    return;
  }
  // With a name in the query, the count would tell the token that such a topic or group exists.
  if (is_hidden && query_.topic.empty() && query_.group.empty()) ++hidden_;
  if (is_hidden) return;
  const bool is_full = ++counts_.at(static_cast<std::size_t>(kind)) > kept_of_a_kind_;
  if (is_full) {
    const auto last = std::ranges::find(problems_.rbegin(), problems_.rend(), kind, &Problem::kind);
    if (last == problems_.rend() || position_of(*last) <= position_of(problem)) return;
    problems_.erase(std::prev(last.base()));
  }
  const auto position = std::ranges::upper_bound(problems_, position_of(problem), {}, position_of);
  problems_.insert(position, std::move(problem));
}

// Operators write the silences, so they see all of them.
bool Report::shows(Kind kind, const std::string& subject, const Silence& silence) const {
  if (!silence.summary.empty()) return true;
  return is_selected(kind, silence.topic, traits_of(kind).subject == Subject::group ? subject : "") &&
         (may_know_subject(query_.grant, kind, silence.topic) ||
          !service::refuse(query_.grant, access::Right::operate));
}

std::string Report::json(std::uint64_t now_ms) const {
  JsonWriter out;
  out.open_object().open_list("problems");
  for (const Problem& problem : problems_) write_problem(out, problem);
  out.close_list().number("more", std::reduce(counts_.begin(), counts_.end()) - problems_.size());
  out.number("hidden", hidden_).open_list("silences");
  for (const auto& [key, silence] : silences_) {
    if (!shows(key.first, key.second, silence)) continue;
    out.open_object().word("kind", traits_of(key.first).name).text("subject", key.second);
    out.number("until_ms", silence.until_ms).number("pause_ms", silence.pause_ms);
    out.text("author", silence.author)
        .text("reason", silence.reason)
        .text("terms", terms_of(silence, now_ms));
    out.text("summary", printable(silence.summary)).close_object();
  }
  out.close_list();
  if (!note_.empty() && is_selected(Kind::member_behind, "", "")) out.text("note", note_);
  return out.close_object().take_line();
}

std::string Report::metrics_text(const service::GrantPtr& grant) const {
  using Labels = metrics::Exposition::Labels;
  const auto labels_of = [&grant](Kind kind, const std::string& subject, const std::string& topic) {
    return Labels{
        {"kind", traits_of(kind).name},
        {"subject", may_know_subject(grant, kind, topic) ? metrics::label_of_name(subject) : "(hidden)"}};
  };
  const auto ones = [](const std::set<Labels>& series) {
    std::vector<metrics::Exposition::Sample> samples;
    for (const Labels& labels : series) samples.push_back({labels, 1});
    return samples;
  };
  std::set<Labels> open, silenced;
  for (const Problem& problem : problems_)
    open.insert(labels_of(problem.kind, problem.subject, problem.topic));
  for (const auto& [key, silence] : silences_)
    silenced.insert(labels_of(key.first, key.second, silence.topic));
  metrics::Exposition exposition;
  exposition.gauges("bellwether_problem", "1 for each problem that is not silenced.", ones(open));
  exposition.gauges("bellwether_silence", "1 for each silence that is in force.", ones(silenced));
  return exposition.text();
}

std::string plural(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string age_in_words(std::chrono::milliseconds age) {
  return duration_in_words(static_cast<std::uint64_t>(age.count()));
}

std::string command_on(const std::string& verb, const std::string& name, const std::string& flags) {
  if (name.starts_with('-') || printable(name) != name) return {};
  return "bellwetherctl " + verb + " " + settings::shell_word(name) + (flags.empty() ? "" : " " + flags);
}

}  // namespace bellwether::problems
