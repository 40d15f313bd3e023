// The problems between share groups and the retention of their topics (QU24).
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "api/problems/rules.hpp"
#include "protocol/group_configs.hpp"

namespace bellwether::problems {
namespace {

std::string span_in_words(std::uint64_t ms) { return age_in_words(std::chrono::milliseconds(ms)); }

// A job that is not due yet holds its topic by design, so the group's delay does not count.
void check_hold(const service::Vitals::Topic& topic, const state::ConsumerGroups& groups, Report& report) {
  if (!topic.hold) return;
  const auto& [group, is_for_letters, age_ms] = *topic.hold;
  const std::uint64_t delay_ms = is_for_letters ? 0 : ShareSettings(groups.configs_of(group)).delay_ms;
  if ((age_ms - std::min(age_ms, delay_ms)) / 2 < topic.retain_ms) return;
  Problem problem{
      .kind = Kind::held_topic,
      .summary = "the topic " + topic.name + " has a retention of " + span_in_words(topic.retain_ms) +
                 ", but keeps all messages of the last " + span_in_words(age_ms) + " for " +
                 (is_for_letters ? "dead letters" : "an unfinished job") + " of the group " + group,
      .advice =
          "Let workers finish the job, or reject it. If nobody needs the group, remove it. If its dead "
          "letter waits, free some disk space. "
          "To see its jobs:",
      .command = command_on("group", group, "--jobs"),
      .topic = topic.name,
      .group = group};
  if (is_for_letters) {
    problem.inspect = command_on("redrive", group, "--dry-run");
    problem.advice =
        "Run the letters again, or add --discard, which gives them up. In a topic that groups share, each "
        "one's redrive has to pass all letters:";
    problem.command = command_on("redrive", group);
  }
  report.add(std::move(problem));
}

void check_delay(const state::ConsumerGroup& group, std::uint64_t delay_ms,
                 const service::Vitals::Topic& topic, const service::NodeRetention& flags, Report& report) {
  const bool is_by_topic = topic.expires_jobs && topic.retain_ms <= delay_ms;
  if (!is_by_topic && (topic.is_compacted || flags.age_ms == 0 || flags.age_ms > delay_ms)) return;
  report.add(
      {.kind = Kind::delay_too_long,
       .summary = "the group " + group.name() + " delays each job by " + span_in_words(delay_ms) + ", but " +
                  (is_by_topic ? "the retention" : "--retain-age") + " deletes the jobs of " + topic.name +
                  " after " + span_in_words(is_by_topic ? topic.retain_ms : flags.age_ms),
       .advice = is_by_topic ? "Shorten the delay, or let the retention spare unfinished jobs:"
                             : "Raise the flag on each member, or shorten the delay:",
       .command =
           is_by_topic
               ? command_on("topic", topic.name, "--config " + std::string(keep_unfinished_config) + "=true")
               : command_on("group", group.name(), "--config " + std::string(delivery_delay_config) + "=MS"),
       .topic = topic.name,
       .group = group.name(),
       .inspect = command_on("group", group.name())});
}

}  // namespace

void check_job_retention(const MemberFacts& member, const TopicFacts& facts, Report& report) {
  const auto& topics = member.vitals.topics;
  for (const service::Vitals::Topic& topic : topics) check_hold(topic, facts.groups, report);
  const state::TopicsView::Lags lags(facts.topics);
  facts.groups.visit([&](const state::ConsumerGroup& group) {
    const std::uint64_t delay_ms = group.is_share() ? ShareSettings(group.configs()).delay_ms : 0;
    if (delay_ms == 0) return;
    for (const auto& [position, lag] : lags.of(group)) {
      const std::string& name = facts.topics.topics()[position].name;
      const auto topic = std::ranges::lower_bound(topics, name, {}, &service::Vitals::Topic::name);
      if (topic != topics.end() && topic->name == name)
        check_delay(group, delay_ms, *topic, member.retention, report);
    }
  });
}

}  // namespace bellwether::problems
