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

// Returns how many retained records the group has yet to finish.
std::uint64_t lag_of(const ConsumerGroup& group, const CommittedOffset& committed,
                     const TopicsView::Partition& partition);
// Returns how many unfinished records after the committed offset were deleted. When the leader moves a share group's
// start past them, they count for ShareTotals::lost instead.
std::uint64_t deleted_unfinished(const ConsumerGroup& group, const CommittedOffset& committed,
                                 const TopicsView::Partition& partition);

struct LockCount {
  std::uint32_t records = 0;
  // This many of the locked records are in a later attempt than their first.
  std::uint32_t retries = 0;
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
  std::uint64_t running = 0;
  std::uint64_t awaiting_letters = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t skipped = 0;
  std::uint64_t lost = 0;

  std::uint64_t failed() const { return awaiting_letters + dead_letters + skipped; }
  ShareJobs& operator+=(const ShareJobs& more);
  friend bool operator==(const ShareJobs&, const ShareJobs&) = default;
};

ShareJobs jobs_in(const ConsumerGroup& group, const TopicsView::Partition& partition,
                  const LockCounts& locks);
// Returns the jobs in the topics of Lags::of(), by the topic's position.
std::map<std::size_t, ShareJobs> jobs_by_topic(const ConsumerGroup& group, const TopicsView::Lags& lags,
                                               const LockCounts& locks);

}  // namespace bellwether::state
