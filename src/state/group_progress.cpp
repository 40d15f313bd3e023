#include "state/group_progress.hpp"

#include <algorithm>

#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::state {
namespace {

LockCount locked_in(const ConsumerGroup& group, PartitionId partition, const LockCounts& locks) {
  if (!locks) return {};
  const auto found = locks->find(group.name());
  return found != locks->end() && found->second.contains(partition) ? found->second.at(partition)
                                                                    : LockCount();
}

// The age is that of the last lookup, since which the workers may have finished all jobs.
OldestJob oldest_in(const ConsumerGroup& group, const TopicsView::Partition& partition, std::uint64_t lag) {
  if (lag == 0 || partition.queue_ages == nullptr) return {};
  return partition.queue_ages->of(group.name(), partition.id).oldest;
}

const TopicsView::Topic* dead_letter_topic_of(const ConsumerGroup& group, const TopicsView& topics) {
  const std::string_view name = find_config(group.configs(), dead_letter_topic_config).value_or("");
  const auto topic = std::ranges::lower_bound(topics.topics(), name, {}, &TopicsView::Topic::name);
  return topic == topics.topics().end() || topic->name != name ? nullptr : &*topic;
}

std::uint64_t letters_written_by(const ConsumerGroup& group) {
  std::uint64_t letters = 0;
  group.visit_places([&letters](const CommittedOffset& start) {
    letters += ShareWindow::decode(ShareWindow::without_runs(start.text())).totals.dead_letters;
  });
  return letters;
}

}  // namespace

std::uint32_t delay_of(const ConsumerGroup& group) {
  if (!group.is_share() || !find_config(group.configs(), delivery_delay_config)) return 0;
  return ShareSettings(group.configs()).delay_ms;
}

Offset due_end_of(const ConsumerGroup& group, PartitionId partition, Offset committed_end,
                  const QueueAges* ages) {
  if (ages == nullptr || delay_of(group) == 0) return committed_end;
  return std::min(committed_end, ages->of(group.name(), partition).due_end);
}

std::uint64_t lag_of(const ConsumerGroup& group, const CommittedOffset& committed,
                     const TopicsView::Partition& partition) {
  if (!group.is_share()) return partition.kept_from(committed.next);
  const Offset end = due_end_of(group, partition.id, partition.committed_end, partition.queue_ages);
  return ShareWindow::decode(committed.text()).lag(committed.next, partition.gaps, partition.first, end);
}

std::uint64_t lag_of(const ConsumerGroup& group, const TopicsView::Partition& partition) {
  const CommittedOffset* committed = group.find(partition.id);
  return lag_of(group,
                committed != nullptr ? *committed : CommittedOffset{partition.id, partition.first, nullptr},
                partition);
}

std::uint64_t deleted_unfinished(const ConsumerGroup& group, const CommittedOffset& committed,
                                 const TopicsView::Partition& partition) {
  const std::uint64_t deleted = partition.gaps.count(committed.next, partition.deleted_end);
  if (!group.is_share() || deleted == 0) return deleted;
  return ShareWindow::decode(committed.text()).lag(committed.next, partition.gaps, 0, partition.deleted_end);
}

std::pair<std::uint64_t, const TopicsView::Topic*> letters_to_redrive(const ConsumerGroup& group,
                                                                      const ConsumerGroups& groups,
                                                                      const TopicsView& topics) {
  const TopicsView::Topic* topic = dead_letter_topic_of(group, topics);
  if (topic == nullptr) return {0, nullptr};
  const ConsumerGroup* redrive = groups.find(group.name() + std::string(redrive_group_suffix));
  std::uint64_t letters = 0;
  for (const TopicsView::Partition& partition : topics.partitions_of(*topic)) {
    const CommittedOffset* committed = redrive == nullptr ? nullptr : redrive->find(partition.id);
    letters += partition.kept_from(committed == nullptr ? partition.first : committed->next);
  }
  return {letters, topic};
}

ShareJobs& ShareJobs::operator+=(const ShareJobs& more) {
  waiting += more.waiting;
  retrying += more.retrying;
  delayed += more.delayed;
  running += more.running;
  awaiting_letters += more.awaiting_letters;
  dead_letters += more.dead_letters;
  skipped += more.skipped;
  lost += more.lost;
  oldest = std::max(oldest, more.oldest);
  return *this;
}

ShareJobs jobs_in(const ConsumerGroup& group, const TopicsView::Partition& partition,
                  const LockCounts& locks) {
  const CommittedOffset* start = group.find(partition.id);
  const std::uint64_t due = lag_of(group, partition);
  const OldestJob oldest = oldest_in(group, partition, due);
  if (start == nullptr)
    return {.waiting = due, .delayed = partition.kept_from(partition.first) - due, .oldest = oldest};
  const ShareWindow window = ShareWindow::decode(start->text());
  const std::uint64_t unfinished =
      window.lag(start->next, partition.gaps, partition.first, partition.committed_end);
  const auto [running, retries] = locked_in(group, partition.id, locks);
  const std::uint64_t awaiting = window.awaiting_letters();
  // A worker may hold a record of an open transaction, which counts for no lag.
  const std::uint64_t unlocked = unfinished - std::min(unfinished, running + awaiting);
  // A worker may also hold a job that has become due since the last lookup.
  const std::uint64_t delayed = std::min(unlocked, unfinished - due);
  const std::uint64_t waiting = unlocked - delayed;
  const std::uint64_t retried = window.retried();
  return {.waiting = waiting,
          .retrying = std::min(waiting, retried - std::min<std::uint64_t>(retried, retries)),
          .delayed = delayed,
          .running = running,
          .awaiting_letters = awaiting,
          .dead_letters = window.totals.dead_letters,
          .skipped = window.totals.skipped,
          .lost = window.totals.lost + deleted_unfinished(group, *start, partition),
          .oldest = oldest};
}

std::map<std::size_t, ShareJobs> jobs_by_topic(const ConsumerGroup& group, const TopicsView::Lags& lags,
                                               const LockCounts& locks) {
  // The lag of a topic includes the partitions without a start, in which all jobs are waiting or delayed.
  std::map<std::size_t, ShareJobs> by_topic;
  for (const auto& [topic, lag] : lags.of(group))
    by_topic[topic] = {.waiting = lag, .delayed = lags.view().topics()[topic].lag_max - lag};
  group.visit_places([&](const CommittedOffset& start) {
    const TopicsView::Partition* partition = lags.find(start.part);
    if (partition == nullptr) return;
    ShareJobs& jobs = by_topic[partition->topic];
    const std::uint64_t lag = lag_of(group, start, *partition);
    jobs.waiting -= lag;
    jobs.delayed -= partition->kept_from(partition->first) - lag;
    jobs += jobs_in(group, *partition, locks);
  });
  if (lags.view().queue_ages() == nullptr) return by_topic;
  for (const QueueAge& age : lags.view().queue_ages()->of(group.name())) {
    const TopicsView::Partition* partition = lags.find(age.partition);
    if (partition == nullptr || group.find(age.partition) != nullptr) continue;
    if (const auto jobs = by_topic.find(partition->topic); jobs != by_topic.end())
      jobs->second.oldest = std::max(jobs->second.oldest, jobs_in(group, *partition, locks).oldest);
  }
  return by_topic;
}

LostLetters::LostLetters(const ConsumerGroups& groups, const TopicsView& topics)
    : groups_(groups), topics_(topics) {
  groups.visit([&](const ConsumerGroup& group) {
    if (const auto* topic = group.is_share() ? dead_letter_topic_of(group, topics) : nullptr)
      written_[topic] += letters_written_by(group);
  });
}

std::pair<std::uint64_t, const TopicsView::Topic*> LostLetters::of(const ConsumerGroup& group) const {
  const auto written = written_.find(group.is_share() ? dead_letter_topic_of(group, topics_) : nullptr);
  if (written == written_.end() || written->second <= written->first->kept_messages) return {0, nullptr};
  const TopicsView::Topic& topic = *written->first;
  const ConsumerGroup* redrive = groups_.find(group.name() + std::string(redrive_group_suffix));
  std::uint64_t deleted = 0;
  for (const TopicsView::Partition& partition : topics_.partitions_of(topic)) {
    const CommittedOffset* passed = redrive == nullptr ? nullptr : redrive->find(partition.id);
    deleted += partition.gaps.count(passed == nullptr ? 0 : passed->next, partition.deleted_end);
  }
  const std::uint64_t lost =
      std::min({deleted, letters_written_by(group), written->second - topic.kept_messages});
  return {lost, lost == 0 ? nullptr : &topic};
}

std::uint64_t LostLetters::add_to(const ConsumerGroup& group,
                                  std::map<std::size_t, ShareJobs>& jobs_by_topic) const {
  const std::uint64_t lost = of(group).first;
  std::uint64_t left = lost;
  for (auto& [topic, jobs] : jobs_by_topic) {
    const std::uint64_t here = std::min(left, jobs.dead_letters);
    jobs.lost += here;
    left -= here;
  }
  return lost - left;
}

}  // namespace bellwether::state
