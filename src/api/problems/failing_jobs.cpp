#include "api/problems/failing_jobs.hpp"

#include <algorithm>

#include "api/problems/queue_rules.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"
#include "state/group_progress.hpp"

namespace bellwether::problems {
namespace {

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

void follow_failing_jobs(const state::ConsumerGroup& group, const state::TopicsView::Lags& lags,
                         const History& before, Time now, History& next) {
  visit_last_attempts(
      group, lags, before, now,
      [&](const auto& partition, std::uint64_t /*count*/, const History::LastAttempts& attempts) {
        next.last_attempts[{group.name(), partition.id}] = attempts;
      });
}

void check_failing_jobs(const state::ConsumerGroup& group, const state::TopicsView::Lags& lags,
                        const History& history, Time now, Report& report) {
  check_repeating_jobs(group, lags, history, now, report);
}

}  // namespace bellwether::problems
