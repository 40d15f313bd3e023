// state/group_progress.hpp: how far a group of either kind has come in a partition, and the jobs of a share group as
// operators see them.
// Cost:    linear in the size of a share group's windows.
// Threads: values.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "state/share_window.hpp"
#include "state/topics_view.hpp"

namespace bellwether::state {

// Returns a share group's share.delivery.delay.ms, and 0 for a consumer group.
std::uint32_t delay_of(const ConsumerGroup& group);
// Returns the end of the records that count for the group's lag in a partition with this committed end (QU26).
Offset due_end_of(const ConsumerGroup& group, PartitionId partition, Offset committed_end,
                  const QueueAges* ages);
// Returns how many retained records the group has yet to finish, without the jobs that are not due.
std::uint64_t lag_of(const ConsumerGroup& group, const CommittedOffset& committed,
                     const TopicsView::Partition& partition);
// Without a committed offset in the partition, this function counts from the oldest message.
std::uint64_t lag_of(const ConsumerGroup& group, const TopicsView::Partition& partition);
// Returns how many unfinished records after the committed offset were deleted. When the leader moves a share group's
// start past them, they count for ShareTotals::lost instead.
std::uint64_t deleted_unfinished(const ConsumerGroup& group, const CommittedOffset& committed,
                                 const TopicsView::Partition& partition);

struct LockCount {
  std::uint32_t records = 0;
  // This many of the locked records are in a later attempt than their first.
  std::uint32_t retries = 0;
};
// The leader counts how the attempts of a share group end, for as long as the group is loaded.
struct JobOutcomes {
  std::uint64_t accepted = 0;
  // This many attempts have failed since the last accept, and this many of them were a job's first.
  std::uint64_t failed_attempts = 0;
  std::uint64_t failed_jobs = 0;

  void note_accept() { *this = {accepted + 1}; }
  void note_failure(bool is_first_attempt) {
    ++failed_attempts;
    if (is_first_attempt) ++failed_jobs;
  }
};
// These are the numbers of locked records, by group and partition. Only the leader knows them (QU6).
using LockCounts = std::optional<std::map<std::string, std::map<PartitionId, LockCount>>>;

// Returns how many letters in the group's dead-letter topic `bellwetherctl redrive` has not passed yet, and the topic.
// The topic is null if the group has none, or if it does not exist.
std::pair<std::uint64_t, const TopicsView::Topic*> letters_to_redrive(const ConsumerGroup& group,
                                                                      const ConsumerGroups& groups,
                                                                      const TopicsView& topics);

struct ShareJobs {
  // If the locks are unknown, the running jobs count as waiting.
  std::uint64_t waiting = 0;
  // This many of the waiting jobs have had an attempt.
  std::uint64_t retrying = 0;
  // The group's delay holds these jobs back. They count neither as waiting nor for the lag.
  std::uint64_t delayed = 0;
  std::uint64_t running = 0;
  std::uint64_t awaiting_letters = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t skipped = 0;
  std::uint64_t lost = 0;
  OldestJob oldest = {};

  std::uint64_t failed() const { return awaiting_letters + dead_letters + skipped; }
  ShareJobs& operator+=(const ShareJobs& more);
  friend bool operator==(const ShareJobs&, const ShareJobs&) = default;
};

ShareJobs jobs_in(const ConsumerGroup& group, const TopicsView::Partition& partition,
                  const LockCounts& locks);
// Returns the jobs in the topics of Lags::of(), by the topic's position.
std::map<std::size_t, ShareJobs> jobs_by_topic(const ConsumerGroup& group, const TopicsView::Lags& lags,
                                               const LockCounts& locks);

// Counts the dead letters that were deleted before `bellwetherctl redrive` had passed them. A deleted letter no longer
// names its group, so a group is blamed for no more letters than it has written, and than its topic lacks.
class LostLetters {
 public:
  // The arguments have to outlive this object.
  LostLetters(const ConsumerGroups& groups, const TopicsView& topics);

  // The topic is null if the group has lost no letter.
  std::pair<std::uint64_t, const TopicsView::Topic*> of(const ConsumerGroup& group) const;
  // Adds them to the lost jobs of the topics that have had dead letters, and returns their number.
  std::uint64_t add_to(const ConsumerGroup& group, std::map<std::size_t, ShareJobs>& jobs_by_topic) const;

 private:
  const ConsumerGroups& groups_;
  const TopicsView& topics_;
  // All groups together have written this many letters to each topic.
  std::map<const TopicsView::Topic*, std::uint64_t> written_;
};

}  // namespace bellwether::state
