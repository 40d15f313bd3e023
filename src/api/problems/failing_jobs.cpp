#include "api/problems/failing_jobs.hpp"

#include <algorithm>

#include "api/problems/queue_rules.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"
#include "state/group_progress.hpp"

namespace bellwether::problems {
namespace {

// With the back-off of `queue`, a job's third attempt fails after 15 s.
constexpr std::chrono::seconds failing_after{10};
constexpr std::uint64_t failed_attempts_min = 3;
constexpr std::chrono::minutes accepts_count_for{1};
// More jobs than this do not fail in a row by chance, however many have succeeded before.
constexpr std::uint64_t flaky_jobs_max = 10;

bool repeats_last_attempts(const state::ConsumerGroup& group) {
  if (!group.is_share() || !find_config(group.configs(), failed_records_config)) return false;
  const ShareSettings settings(group.configs());
  return settings.retries_failed && settings.dead_letter_topic.empty();
}

// Calls `visit` with each partition that has repeating jobs, their number, and the history's entry brought up to date.
template <typename Visit>
void visit_last_attempts(const state::ConsumerGroup& group, const state::TopicsView::Lags& lags,
                         const History& history, Time now, const Visit& visit) {
  if (!repeats_last_attempts(group)) return;
  group.visit_places([&](const state::CommittedOffset& start) {
    const state::TopicsView::Partition* partition = lags.find(start.part);
    if (partition == nullptr) return;
    const RepeatingJobs jobs = repeating_jobs_of(group, start, *partition);
    if (!jobs.first) return;
    const auto known = history.last_attempts.find({group.name(), start.part});
    const bool goes_on = known != history.last_attempts.end() && *jobs.first <= known->second.last;
    visit(*partition, jobs.count, goes_on ? known->second : History::LastAttempts{jobs.last, now});
  });
}

// Returns true if the group has such a problem.
bool check_repeating_jobs(const state::ConsumerGroup& group, const state::TopicsView::Lags& lags,
                          const History& history, Time now, Report& report) {
  std::map<std::size_t, std::pair<std::uint64_t, std::chrono::milliseconds>> by_topic;
  visit_last_attempts(group, lags, history, now,
                      [&](const auto& partition, std::uint64_t count, const History::LastAttempts& attempts) {
                        auto& [jobs, age] = by_topic[partition.topic];
                        jobs += count;
                        age = std::max(age, time_between(attempts.since, now));
                      });
  bool is_found = false;
  for (const auto& [index, found] : by_topic) {
    const auto& [jobs, age] = found;
    // Until then, the job may be in its last attempt for the first time.
    if (!report.has_lasted(age, longest_quiet_of(group))) continue;
    const std::string& topic = lags.view().topics()[index].name;
    report.add({.kind = Kind::failing_jobs,
                .summary = "the group " + group.name() + " repeats the last attempt of " +
                           plural(jobs, "job") + " of " + topic +
                           " without end, because it has no dead-letter topic",
                .advice = repeating_jobs_advice,
                .command = command_on("group", group.name(), "--jobs"),
                .topic = topic,
                .group = group.name(),
                .age = age});
    is_found = true;
  }
  return is_found;
}

// Returns the history's entry for the group, brought up to date, or nullopt if no attempt is known to have ended.
std::optional<History::Attempts> attempts_of(const state::ConsumerGroup& group, const TopicFacts& facts,
                                             const History& history, Time now) {
  const auto counted = facts.job_outcomes.find(group.name());
  if (counted == facts.job_outcomes.end()) return std::nullopt;
  const state::JobOutcomes& outcomes = counted->second;
  const auto known = history.attempts.find(group.name());
  // The counts begin again when the group is loaded.
  const auto order_of = [](const state::JobOutcomes& each) {
    return std::pair(each.accepted, each.failed_attempts);
  };
  const bool goes_on =
      known != history.attempts.end() && order_of(known->second.outcomes) <= order_of(outcomes);
  History::Attempts attempts = goes_on ? known->second : History::Attempts();
  const state::JobOutcomes before = std::exchange(attempts.outcomes, outcomes);
  std::erase_if(attempts.accepts, [now](const auto& seen) { return now - seen.first >= accepts_count_for; });
  if (outcomes.accepted > before.accepted)
    attempts.accepts.emplace_back(now, outcomes.accepted - before.accepted);
  if (outcomes.accepted > before.accepted || before.failed_attempts == 0) attempts.failing_since = now;
  if (order_of(outcomes) != order_of(before)) attempts.failed_at = now;
  return attempts;
}

// The retries of a few flaky jobs may be all that a healthy queue has left to do, so recent accepts outweigh them.
bool is_in_outage(const History::Attempts& attempts) {
  std::uint64_t accepted = 0;
  for (const auto& [seen, count] : attempts.accepts) accepted += count;
  return attempts.outcomes.failed_attempts >= failed_attempts_min &&
         attempts.failed_at - attempts.failing_since >= failing_after &&
         (accepted == 0 || attempts.outcomes.failed_jobs > std::min(accepted, flaky_jobs_max));
}

void check_outage(const state::ConsumerGroup& group, const TopicFacts& facts,
                  const state::TopicsView::Lags& lags, const History& history, Time now, Report& report) {
  const auto attempts = attempts_of(group, facts, history, now);
  if (!attempts || !is_in_outage(*attempts)) return;
  // Once the attempts have ended, the problem is one of failed jobs or of a stall.
  if (now - attempts->failed_at >= longest_quiet_of(group) + stalled_after) return;
  const auto lag_by_topic = lags.of(group);
  const auto topic = std::ranges::max_element(lag_by_topic, {}, [](const auto& lag) { return lag.second; });
  if (topic == lag_by_topic.end() || topic->second == 0) return;
  const std::chrono::milliseconds age = time_between(attempts->failing_since, now);
  report.add(
      {.kind = Kind::failing_jobs,
       .summary = "no job of the group " + group.name() + " has succeeded for " + age_in_words(age) +
                  ", and " + plural(attempts->outcomes.failed_attempts, "attempt") + " in a row have failed",
       .advice = "Find the cause in the workers' logs. Stop the workers if the fix takes time, so that "
                 "the jobs keep their remaining attempts. To list the jobs:",
       .command = command_on("group", group.name(), "--jobs"),
       .topic = lags.view().topics()[topic->first].name,
       .group = group.name(),
       .age = age});
}

}  // namespace

RepeatingJobs repeating_jobs_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                                const state::TopicsView::Partition& partition) {
  RepeatingJobs jobs;
  if (!repeats_last_attempts(group)) return jobs;
  const ShareSettings settings(group.configs());
  Offset end = start.next;
  for (const auto& [record, length] : state::ShareWindow::decode(start.text()).runs) {
    const Offset first = std::max(end, partition.first);
    end += length;
    // The limit may have been lowered since the last attempt.
    if (record.state != state::ShareRecord::State::unfinished || record.attempts + 1 < settings.attempts ||
        first >= end)
      continue;
    jobs = {jobs.count + (end - first), jobs.first.value_or(first), end - 1};
  }
  return jobs;
}

bool awaits_progress(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                     const state::TopicsView::Partition& partition) {
  return state::lag_of(group, offset, partition) > repeating_jobs_of(group, offset, partition).count;
}

void follow_failing_jobs(const state::ConsumerGroup& group, const TopicFacts& facts,
                         const state::TopicsView::Lags& lags, const History& before, Time now,
                         History& next) {
  if (auto attempts = attempts_of(group, facts, before, now))
    next.attempts[group.name()] = *std::move(attempts);
  visit_last_attempts(
      group, lags, before, now,
      [&](const auto& partition, std::uint64_t /*count*/, const History::LastAttempts& attempts) {
        next.last_attempts[{group.name(), partition.id}] = attempts;
      });
}

void check_failing_jobs(const state::ConsumerGroup& group, const TopicFacts& facts,
                        const state::TopicsView::Lags& lags, const History& history, Time now,
                        Report& report) {
  if (!check_repeating_jobs(group, lags, history, now, report))
    check_outage(group, facts, lags, history, now, report);
}

}  // namespace bellwether::problems
