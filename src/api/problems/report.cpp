#include "api/problems/report.hpp"

#include <algorithm>
#include <numeric>

#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "protocol/json_writer.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::problems {

void Report::add(Problem problem) {
  if (!query_.topic.empty() && problem.topic != query_.topic) return;
  if (!query_.group.empty() && problem.group != query_.group) return;
  if (!problem.topic.empty() && !service::may_use_log(query_.grant, problem.topic)) return;
  if (++counts_.at(static_cast<std::size_t>(problem.kind)) > listed_of_a_kind_max) return;
  const auto position = std::ranges::upper_bound(problems_, problem.kind, {}, &Problem::kind);
  problems_.insert(position, std::move(problem));
}

std::string Report::json() const {
  JsonWriter out;
  out.open_object().open_list("problems");
  for (const Problem& problem : problems_) {
    out.open_object().word("kind", kind_names.at(static_cast<std::size_t>(problem.kind)));
    out.word("severity", problem.is_critical ? "critical" : "warning");
    out.text("summary", printable(problem.summary)).text("advice", printable(problem.advice));
    out.text("command", printable(problem.command));
    if (problem.member != nobody) out.number("member", number(problem.member));
    if (!problem.topic.empty()) out.text("topic", problem.topic);
    if (!problem.group.empty()) out.text("group", problem.group);
    if (!problem.service.empty()) out.text("service", problem.service);
    out.close_object();
  }
  out.close_list().number("more", std::reduce(counts_.begin(), counts_.end()) - problems_.size());
  return out.close_object().take_line();
}

std::string plural(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string age_in_words(std::chrono::milliseconds age) {
  return duration_in_words(static_cast<std::uint64_t>(age.count()));
}

std::string command_on(const std::string& verb, const std::string& name, const std::string& flags) {
  if (name.starts_with('-')) return {};
  return "bellwetherctl " + verb + " " + settings::shell_word(name) + (flags.empty() ? "" : " " + flags);
}

}  // namespace bellwether::problems
