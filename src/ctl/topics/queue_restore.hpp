// ctl/topics/queue_restore.hpp: the steps of restore --topic for the share groups of a backup (docs/backup.md).
// Threads: one.
#pragma once

#include <string>

#include "client/offset_commits.hpp"
#include "ctl/options.hpp"
#include "state/consumer_groups.hpp"
#include "state/share_window.hpp"
#include "state/topics.hpp"

namespace bellwether::ctl {

// Fails if a share group of the backup's topic has workers in the cluster. They would begin the restored topic at its
// first offset, and repeat every job (QU5).
Result<void> check_no_workers(const Options& options, const state::ConsumerGroups& groups,
                              const state::Topic& topic);
// Resets or creates the share group, with empty windows.
Result<void> restore_starts(const Options& options, const std::string& group, const std::string& topic,
                            TopicId topic_id, const client::OffsetCommits::Offsets& starts);
// Resets one partition of the group again, now with its window (QU25).
Result<void> restore_window(const Options& options, const std::string& group, const std::string& topic,
                            TopicId topic_id, std::uint32_t partition, Offset start,
                            const state::ShareWindow& window);
// Returns the group's share.delivery.delay.ms in the cluster, or that of the backup if the cluster does not tell it.
std::uint64_t delivery_delay_ms(const Options& options, const state::ConsumerGroup& group);
// Sets the group's configs that the cluster lacks. A value that the cluster has is newer than the backup, and stays.
// The error includes the command that sets them later.
Result<void> restore_group_configs(const Options& options, const state::ConsumerGroup& group);

}  // namespace bellwether::ctl
