// api/problems/failing_jobs.hpp: the rules for jobs that fail again and again, and are still unfinished.
// Threads: any.
#pragma once

#include "api/problems/rules.hpp"

namespace bellwether::problems {

constexpr const char* repeating_jobs_advice =
    "Fix the cause, which the workers' logs show. Or let a worker reject these jobs, which drops them. Or "
    "give the group a dead-letter topic, as docs/queue-reference.md describes. To list the jobs:";

// These retained jobs are at their last attempt, which the group repeats until they are accepted or rejected (QU23).
struct RepeatingJobs {
  std::uint64_t count = 0;
  std::optional<Offset> first = {};
  Offset last = 0;
};
RepeatingJobs repeating_jobs_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                                const state::TopicsView::Partition& partition);
// Returns true if the group has lag beyond its repeating jobs, whose attempts change nothing that is stored.
bool awaits_progress(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                     const state::TopicsView::Partition& partition);

void follow_failing_jobs(const state::ConsumerGroup& group, const TopicFacts& facts,
                         const state::TopicsView::Lags& lags, const History& before, Time now, History& next);
void check_failing_jobs(const state::ConsumerGroup& group, const TopicFacts& facts,
                        const state::TopicsView::Lags& lags, const History& history, Time now,
                        Report& report);

}  // namespace bellwether::problems
