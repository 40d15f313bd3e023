// The problem of timers that are due and do not fire (TM6, TM7).
#include <chrono>
#include <string>
#include <utility>

#include "api/problems/rules.hpp"
#include "protocol/timer_topics.hpp"

namespace bellwether::problems {
namespace {

void explain_overdue_timers(const service::TimerStatus& status, Problem& problem) {
  const std::string target(target_of_timers(status.topic));
  switch (status.obstacle) {
    using enum service::TimerStatus::Obstacle;
    case missing_topic:
      problem.summary += ", because there is no topic " + target;
      problem.advice =
          "Remove the topic " + status.topic + " if nobody needs them. They fire once their topic exists:";
      problem.inspect = command_on("topic", status.topic);
      problem.command = command_on("topic", target, "--timers");
      return;
    case full_disk:
      problem.summary += ", because there is no disk space for " + target;
      problem.advice = "They fire once there is space. To see what takes it:";
      problem.command = "bellwetherctl topics";
      return;
    case open_transaction:
      problem.summary += ", because an open transaction has written to " + status.topic;
      problem.advice = "They fire when it ends. To find it:";
      problem.command = "bellwetherctl transactions";
      return;
    case unreadable:
      problem.summary += ", because the leader cannot read " + status.topic;
      problem.advice =
          "They fire once the leader has repaired its files, or another member leads. To see the members:";
      problem.command = "bellwetherctl status";
      return;
    case none:
      problem.summary += ", and the leader is firing them as fast as it can";
      problem.advice =
          "Timers whose time was long past when they were set look the same. To see how many are left:";
      problem.command = command_on("topic", status.topic);
      return;
  }
}

}  // namespace

void check_timers(const TopicFacts& facts, Report& report) {
  for (const service::TimerStatus& status : facts.timers) {
    const std::chrono::milliseconds age(status.overdue_ms);
    if (status.overdue_ms == 0 || !report.has_lasted(age, overdue_after)) continue;
    Problem problem{.kind = Kind::overdue_timers,
                    .summary = "timers of " + std::string(target_of_timers(status.topic)) +
                               " are overdue by " + age_in_words(age),
                    .advice = {},
                    .topic = status.topic,
                    .age = age};
    explain_overdue_timers(status, problem);
    report.add(std::move(problem));
  }
}

}  // namespace bellwether::problems
