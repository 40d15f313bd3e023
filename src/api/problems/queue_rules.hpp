// api/problems/queue_rules.hpp: the parts of the rules for groups that apply only to share groups.
// Threads: any.
#pragma once

#include "api/problems/rules.hpp"

namespace bellwether::problems {

// Returns TopicFacts::dead_letter_topics.
std::map<std::string, bellwether::TopicRules> dead_letter_topics_in(const state::Topics& topics);
// Reports a dead-letter topic that can take no letters of this group (QU11).
void check_dead_letters(const state::ConsumerGroup& group, const TopicFacts& facts, Report& report);
void check_expiring_locks(const state::ConsumerGroup& group, const TopicFacts& facts, Report& report);
// Returns true for the group under whose name `bellwetherctl redrive` commits. Its lag is the letters that nobody has
// asked to redrive.
bool is_redrive_group(const state::ConsumerGroup& group, const state::ConsumerGroups& groups);

// Returns the history's entry for the partition, brought up to date. Adds the newly lost jobs to `counter`.
History::LostJobs lost_jobs_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                               const state::TopicsView::Partition& partition, const History& history,
                               Time now, std::uint64_t* counter = nullptr);
Problem problem_of_lost_jobs(const state::ConsumerGroup& group, const std::string& topic, std::uint64_t jobs);
// Unlike other lost jobs, lost letters stay a problem until a redrive has passed them.
void follow_lost_letters(const state::ConsumerGroup& group, const state::LostLetters& letters,
                         const History& before, History& next);
void check_lost_letters(const state::ConsumerGroup& group, const state::LostLetters& letters, Report& report);
// Reports the recent jobs that a group has skipped, or has made dead letters of, in one topic.
void check_failed_jobs(const state::ConsumerGroup& group, const std::string& topic, std::uint64_t skipped,
                       std::uint64_t dead_letters, const TopicFacts& facts, Report& report);

// Returns an entry of History::queue_progress for the group and the topic with this index.
std::pair<std::string, History::QueueProgress> progress_of(const state::ConsumerGroup& group,
                                                           const state::TopicsView& topics, std::size_t topic,
                                                           const History& history, Time now);
// Returns true if the partition delivers nothing more until one of its unfinished jobs ends.
bool has_full_window(const state::ConsumerGroup& group, const state::CommittedOffset& start);
// Returns how long a share group may store nothing, because a job runs, or waits for its retry or for credit.
std::chrono::milliseconds longest_quiet_of(const state::ConsumerGroup& group);

// Returns true if the group's window counts unfinished jobs, and jobs after this start are done.
bool is_overtaken(const state::ConsumerGroup& group, const state::CommittedOffset& start);
// Returns how long a job takes at most if it uses all its attempts, and renews no lock.
std::chrono::milliseconds longest_job_of(const state::ConsumerGroup& group);
bool may_have_http_workers(const state::ConsumerGroup& group, const TopicFacts& facts);

// Completes the problem of a stalled share group, and returns true, if the group is paused (PA2).
bool advise_resuming(const state::ConsumerGroup& group, Problem& stall);
// Completes the problem of a stalled share group that has workers. `is_dropped` says that none subscribes to the topic.
void advise_workers(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                    const state::TopicsView::Partition& partition, bool is_dropped, Problem& stall);

}  // namespace bellwether::problems
