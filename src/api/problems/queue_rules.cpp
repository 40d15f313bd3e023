#include "api/problems/queue_rules.hpp"

#include <algorithm>

#include "protocol/group_configs.hpp"
#include "state/group_progress.hpp"

namespace bellwether::problems {

std::map<std::string, bellwether::TopicRules> dead_letter_topics_in(const state::Topics& topics) {
  std::map<std::string, bellwether::TopicRules> enabled;
  for (const auto& [name, topic] : topics.all()) {
    if (takes_dead_letters(topic.configs)) enabled.emplace(name, topic.policy.rules);
  }
  return enabled;
}

void check_dead_letters(const state::ConsumerGroup& group, const TopicFacts& facts, Report& report) {
  const ShareSettings settings(group.configs());
  const std::string& name = settings.dead_letter_topic;
  if (name.empty()) return;
  const auto add = [&](const char* reason, const char* advice, std::string command) {
    report.add({.kind = Kind::dead_letter_topic,
                .summary = "the group " + group.name() +
                           " skips failed jobs, because its dead-letter topic " + name + " " + reason,
                .advice = advice,
                .command = std::move(command),
                .topic = name,
                .group = group.name(),
                .inspect = command_on("group", group.name())});
  };
  const std::string enable = command_on("topic", name, "--config errors.deadletterqueue.group.enable=true");
  const auto& topics = facts.topics.topics();
  const auto topic = std::ranges::lower_bound(topics, name, {}, &state::TopicsView::Topic::name);
  if (topic == topics.end() || topic->name != name) return add("does not exist", "Create the topic:", enable);
  const auto has_start = [&group](const auto& partition) { return group.find(partition.id) != nullptr; };
  if (std::ranges::any_of(facts.topics.partitions_of(*topic), has_start)) {
    return add(
        "is one that it takes jobs from", "Choose another topic:",
        command_on("group", group.name(), "--config " + std::string(dead_letter_topic_config) + "=TOPIC"));
  }
  const auto rules = facts.dead_letter_topics.find(name);
  if (rules == facts.dead_letter_topics.end())
    return add("does not allow dead letters", "Allow them:", enable);
  if (rules->second.needs_keys && !settings.copies_records) {
    add("is compacted, and the letters have no keys",
        "Choose a topic without compaction, or copy each job's key and value into its letter:",
        command_on("group", group.name(), "--config " + std::string(dead_letter_copy_config) + "=true"));
  }
}

// The total stays the same when the leader moves the start, so no job counts twice.
History::LostJobs lost_jobs_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                               const state::TopicsView::Partition& partition, const History& history,
                               Time now, std::uint64_t* counter) {
  const std::uint64_t stored =
      state::ShareWindow::decode(state::ShareWindow::without_runs(start.text())).totals.lost;
  const std::uint64_t total = stored + state::deleted_unfinished(group, start, partition);
  if (total == 0) return {};
  const auto known = history.lost_jobs.find({group.name(), partition.id});
  const History::LostJobs before = known != history.lost_jobs.end()
                                       ? known->second
                                       : History::LostJobs{.total = history.has_seen_groups ? 0 : stored};
  const std::uint64_t more = total - std::min(total, before.total);
  if (counter != nullptr) *counter += more;
  const std::uint64_t recent = more + (now - before.last < lost_jobs_shown_for ? before.recent : 0);
  return {total, std::min(recent, total), more > 0 ? now : before.last};
}

Problem problem_of_lost_jobs(const state::ConsumerGroup& group, const std::string& topic,
                             std::uint64_t jobs) {
  return {.kind = Kind::lost_messages,
          .summary = "the group " + group.name() + " has lost " + plural(jobs, "job") + " of " + topic +
                     ", deleted before a worker finished them",
          .advice =
              "Lengthen the topic's retention, or add workers. They go on with the oldest job that is left, "
              "so the group needs no reset:",
          .command = command_on("group", group.name()),
          .topic = topic,
          .group = group.name()};
}

// A reset empties the window, so --shift +1 would repeat the jobs that were finished after the start.
void advise_workers(const state::ConsumerGroup& group, const state::CommittedOffset& start, bool is_dropped,
                    Problem& stall) {
  if (is_dropped) {
    stall.summary += ", and none of its workers subscribes to that topic";
    stall.advice =
        "If the group no longer needs the topic, stop its workers and delete its offsets there, which loses "
        "the record of what it has finished:";
    stall.command = command_on("group", group.name(), "--topic " + stall.topic + " --remove");
    return;
  }
  stall.inspect.clear();
  if (state::ShareWindow::decode(start.text()).awaiting_letters() > 0) {
    stall.summary += ", and failed jobs wait for their dead letters";
    stall.advice = "Check that the cluster has free disk space for messages:";
    stall.command = "bellwetherctl status";
    return;
  }
  stall.advice =
      "Check the workers' logs, and restart a worker that hangs or keeps renewing a lock. A reset would "
      "repeat finished jobs. To see the workers and their running jobs:";
  stall.command = command_on("group", group.name());
}

}  // namespace bellwether::problems
