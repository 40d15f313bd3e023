#include "api/problems/queue_rules.hpp"

#include <algorithm>

#include "api/problems/failing_jobs.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_name.hpp"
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
  if (!rules->second.needs_keys || settings.copies_records) return;
  const auto is_taken_without_copy = [&](const state::TopicsView::Topic& source) {
    return !settings.copies_records_of(source.name) &&
           std::ranges::any_of(facts.topics.partitions_of(source), has_start);
  };
  if (settings.copied_topics.empty() || std::ranges::any_of(topics, is_taken_without_copy)) {
    add("is compacted, and the letters have no keys",
        "Choose a topic without compaction, or copy each job's key and value into its letter:",
        command_on("group", group.name(), "--config " + std::string(dead_letter_copy_config) + "=true"));
  }
}

void check_expiring_locks(const state::ConsumerGroup& group, const TopicFacts& facts, Report& report) {
  const auto expired = facts.expiring_locks.find(group.name());
  if (expired == facts.expiring_locks.end()) return;
  const ShareSettings settings(group.configs());
  const std::string longer_lock =
      "share.record.lock.duration.ms=" + std::to_string(std::min(2 * settings.lock_ms, 3'600'000));
  const bool takes_one = settings.worker_locks_max == 1;
  // The topic decides which tokens see the problem.
  std::string topic;
  for (const state::TopicsView::Topic& each : facts.topics.topics()) {
    if (topic.empty() && group.find(facts.topics.partitions_of(each).front().id) != nullptr)
      topic = each.name;
  }
  report.add({.kind = Kind::expiring_locks,
              .summary = "the locks of the group " + group.name() +
                         " keep expiring at workers that are still there, so " +
                         plural(expired->second, "job") + " ran again",
              .advice = takes_one ? "Let the workers renew their locks, or lengthen the lock:"
                                  : "A worker takes more jobs than it finishes within the lock. Lengthen "
                                    "share.record.lock.duration.ms, or limit the jobs of each worker:",
              .command = command_on(
                  "group", group.name(),
                  "--config " + (takes_one ? longer_lock : std::string(worker_limit_config) + "=1")),
              .topic = topic,
              .group = group.name(),
              .inspect = command_on("group", group.name())});
}

bool is_redrive_group(const state::ConsumerGroup& group, const state::ConsumerGroups& groups) {
  const std::string_view name = group.name();
  if (group.is_share() || !name.ends_with(redrive_group_suffix)) return false;
  const std::string_view queue = name.substr(0, name.size() - redrive_group_suffix.size());
  // A removed queue leaves its configs behind.
  return !ShareSettings(groups.configs_of(queue)).dead_letter_topic.empty() ||
         (groups.find(queue) != nullptr && groups.find(queue)->is_share());
}

// The lost total stays the same when the leader moves the start, so no job counts twice.
History::LostJobs lost_jobs_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                               const state::TopicsView::Partition& partition, const History& history,
                               Time now, std::uint64_t* counter) {
  const state::ShareTotals stored =
      state::ShareWindow::decode(state::ShareWindow::without_runs(start.text())).totals;
  History::LostJobs before;
  if (const auto known = history.lost_jobs.find({group.name(), partition.id});
      known != history.lost_jobs.end()) {
    before = known->second;
  } else if (!history.has_seen_groups) {
    before = {{stored.lost}, {stored.skipped}, {stored.dead_letters}};
  }
  const auto follow = [now](const History::JobCount& count, std::uint64_t total) {
    const std::uint64_t more = total - std::min(total, count.total);
    const std::uint64_t recent = more + (now - count.last < lost_jobs_shown_for ? count.recent : 0);
    return History::JobCount{total, std::min(recent, total), more > 0 ? now : count.last};
  };
  const std::uint64_t lost = stored.lost + state::deleted_unfinished(group, start, partition);
  if (counter != nullptr) *counter += lost - std::min(lost, before.lost.total);
  return {follow(before.lost, lost), follow(before.skipped, stored.skipped),
          follow(before.dead_letters, stored.dead_letters)};
}

Problem problem_of_lost_jobs(const state::ConsumerGroup& group, const std::string& topic,
                             std::uint64_t jobs) {
  return {.kind = Kind::lost_messages,
          .summary = "the group " + group.name() + " has lost " + plural(jobs, "job") + " of " + topic +
                     ", deleted before a worker finished them",
          .advice =
              "If the topic was emptied on purpose, do nothing: this problem ends after an hour. Otherwise "
              "lengthen its retention, or add workers. They go on with the oldest job that is left, so the "
              "group needs no reset:",
          .command = command_on("group", group.name()),
          .topic = topic,
          .group = group.name()};
}

void follow_lost_letters(const state::ConsumerGroup& group, const state::LostLetters& letters,
                         const History& before, History& next) {
  const std::uint64_t lost = letters.of(group).first;
  if (lost == 0) return;
  next.lost_letters[group.name()] = lost;
  const auto known = before.lost_letters.find(group.name());
  next.lost_messages += lost - (known == before.lost_letters.end() ? 0 : std::min(lost, known->second));
}

void check_lost_letters(const state::ConsumerGroup& group, const state::LostLetters& letters,
                        Report& report) {
  const auto [lost, topic] = letters.of(group);
  if (topic == nullptr) return;
  report.add({.kind = Kind::lost_messages,
              .summary = "the group " + group.name() + " has lost " + plural(lost, "job") +
                         ", whose dead letters were deleted from " + topic->name +
                         " before a redrive ran them",
              .advice = "To keep later letters, set " + std::string(keep_unfinished_config) +
                        "=true on that topic, or lengthen its retention. This problem ends with the next "
                        "redrive, which also runs the letters that are left:",
              .command = command_on("redrive", group.name()),
              .topic = topic->name,
              .group = group.name(),
              .inspect = command_on("group", group.name())});
}

// A group that skips jobs by design has a silence of dead-letter-topic.
void check_failed_jobs(const state::ConsumerGroup& group, const std::string& topic, std::uint64_t skipped,
                       std::uint64_t dead_letters, const TopicFacts& facts, Report& report) {
  if (report.is_silenced(Kind::dead_letter_topic, group.name(), {})) skipped = 0;
  // Letters that were redriven need no further action, and deleted ones are lost jobs.
  const auto [remaining, letters_topic] = state::letters_to_redrive(group, facts.groups, facts.topics);
  if (letters_topic != nullptr && remaining == 0) dead_letters = 0;
  if (skipped + dead_letters == 0) return;
  Problem problem{
      .kind = Kind::failed_jobs,
      .summary = "the group " + group.name() + " has lately failed " + plural(skipped + dead_letters, "job") +
                 " of " + topic,
      .advice = "Find the cause in the workers' logs. Once it is fixed, run the dead letters again:",
      .command = command_on("redrive", group.name()),
      .topic = topic,
      .group = group.name(),
      .inspect = command_on("group", group.name())};
  if (letters_topic != nullptr && remaining < dead_letters)
    problem.summary += ", and has " + plural(remaining, "dead letter") + " left to redrive";
  if (skipped > 0) {
    problem.summary += ", and has skipped " + std::to_string(skipped) + " of them without a dead letter";
    problem.advice = "Find the cause in the workers' logs. ";
    if (ShareSettings(group.configs()).dead_letter_topic.empty()) {
      problem.advice +=
          "To keep failed jobs and to survive outages, give the group a dead-letter topic and a "
          "back-off, as docs/queues.md describes:";
    } else {
      problem.advice +=
          "The leader's log says why the dead-letter topic has not taken their letters. To see the group:";
    }
    problem.command = std::exchange(problem.inspect, {});
  }
  report.add(std::move(problem));
}

// Each topic of a group may have its own workers, so progress in one says nothing about another.
std::pair<std::string, History::QueueProgress> progress_of(const state::ConsumerGroup& group,
                                                           const state::TopicsView& topics, std::size_t topic,
                                                           const History& history, Time now) {
  const state::TopicsView::Topic& facts = topics.topics().at(topic);
  std::size_t hash = 0;
  for (const state::TopicsView::Partition& partition : topics.partitions_of(facts)) {
    constexpr std::size_t odd = 1'000'003;
    if (const state::CommittedOffset* start = group.find(partition.id))
      hash = (hash * odd + start->next) * odd + std::hash<std::string_view>()(start->text());
  }
  const std::string key = facts.name + ' ' + group.name();
  const auto known = history.queue_progress.find(key);
  const bool is_unchanged = known != history.queue_progress.end() && known->second.hash == hash;
  return {key, {hash, is_unchanged ? known->second.at : now}};
}

bool has_full_window(const state::ConsumerGroup& group, const state::CommittedOffset& start) {
  const auto window = state::ShareWindow::decode(start.text());
  const ShareSettings settings(group.configs());
  if (!settings.counts_unfinished) return window.length() >= settings.window;
  return window.open_records() >= settings.window || window.weight() >= share_window_max;
}

bool is_overtaken(const state::ConsumerGroup& group, const state::CommittedOffset& start) {
  const auto window = state::ShareWindow::decode(start.text());
  return window.length() > window.open_records() && ShareSettings(group.configs()).counts_unfinished;
}

std::chrono::milliseconds longest_job_of(const state::ConsumerGroup& group) {
  return ShareSettings(group.configs()).attempts * longest_quiet_of(group);
}

bool may_have_http_workers(const state::ConsumerGroup& group, const TopicFacts& facts) {
  return group.is_share() && (!facts.http_workers || facts.http_workers->contains(group.name()));
}

std::chrono::milliseconds longest_quiet_of(const state::ConsumerGroup& group) {
  const ShareSettings settings(group.configs());
  const auto last_retry = static_cast<std::uint8_t>(settings.attempts - 1);
  std::int64_t pause_ms = settings.backoff_after(last_retry);
  // After a failover, an ordered group waits for the locks of the former leader (OR4).
  if (settings.orders_by_key) pause_ms = std::max<std::int64_t>(pause_ms, settings.lock_ms);
  if (settings.attempts_per_hour > 0)
    pause_ms += static_cast<std::int64_t>(3'600'000 / settings.attempts_per_hour);
  return std::chrono::milliseconds(settings.lock_ms + pause_ms);
}

bool advise_resuming(const state::ConsumerGroup& group, Problem& stall) {
  if (!group.is_share() || !ShareSettings(group.configs()).is_paused) return false;
  stall.summary += ", because it is paused";
  stall.advice = "Its workers get no jobs until you resume it:";
  // The command `queue` takes only names that a topic may have.
  stall.command =
      is_log_name(group.name())
          ? command_on("queue", group.name(), "--resume")
          : command_on("group", group.name(), "--config " + std::string(delivery_paused_config) + "=");
  return true;
}

// A reset empties the window, so --shift +1 would repeat the jobs that were finished after the start.
void advise_workers(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                    const state::TopicsView::Partition& partition, bool is_dropped, Problem& stall) {
  if (is_dropped) {
    stall.summary += ", and none of its workers subscribes to that topic";
    stall.advice =
        "If the group no longer needs the topic, stop its workers and delete its offsets there, which loses "
        "the record of what it has finished:";
    stall.command = command_on("group", group.name(), "--topic " + stall.topic + " --remove");
    return;
  }
  if (advise_resuming(group, stall)) return;
  stall.inspect.clear();
  if (state::ShareWindow::decode(start.text()).awaiting_letters() > 0) {
    stall.summary += ", and failed jobs wait for their dead letters";
    stall.advice = "Check that the cluster has free disk space for messages:";
    stall.command = "bellwetherctl status";
    return;
  }
  // Such jobs may fill the window, or take all the workers' time.
  if (const std::uint64_t repeating = repeating_jobs_of(group, start, partition).count; repeating > 0) {
    stall.summary += ", which includes " + plural(repeating, "job") + " at the last attempt";
    stall.advice =
        std::string("Start workers if none is running. Otherwise failing jobs may hold up the others. ") +
        repeating_jobs_advice;
    stall.command = command_on("group", group.name(), "--jobs");
    return;
  }
  const ShareSettings settings(group.configs());
  if (settings.orders_by_key) stall.summary += ", and later jobs with the same key wait for that job";
  stall.advice =
      std::string(group.members() == 0 ? "Start workers if none is running. " : "") +
      "Check the workers' logs, and restart a worker that hangs or keeps renewing a lock. A reset would "
      "repeat finished jobs. To see the workers and their running jobs:";
  // The plain view lists the members, which explains a stall unless jobs pass each other or the workers use HTTP.
  const bool needs_list = group.members() == 0 || settings.counts_unfinished || settings.orders_by_key;
  stall.command =
      needs_list ? command_on("group", group.name(), "--jobs") : command_on("group", group.name());
}

}  // namespace bellwether::problems
