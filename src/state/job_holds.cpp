#include "state/job_holds.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::state {
namespace {

bool has_offset_in(const ConsumerGroup& group, std::span<const PartitionId> partitions) {
  if (partitions.size() <= group.offset_count())
    return std::ranges::any_of(partitions, [&group](PartitionId id) { return group.find(id) != nullptr; });
  bool has_one = false;
  group.visit_places([&](const CommittedOffset& committed) {
    has_one = has_one || std::ranges::binary_search(partitions, committed.part);
  });
  return has_one;
}

}  // namespace

std::vector<JobHold> job_holds(const ConsumerGroups& groups, std::string_view topic,
                               std::span<const PartitionId> partitions) {
  std::vector<JobHold> holds(partitions.size());
  // In a partition without an offset, all jobs are waiting (QU5), or no letter has been redriven.
  const auto hold = [&](const ConsumerGroup& group, const ConsumerGroup* progress, bool is_for_letters) {
    for (std::size_t at = 0; at < partitions.size(); ++at) {
      const CommittedOffset* committed = progress == nullptr ? nullptr : progress->find(partitions[at]);
      const Offset offset = committed == nullptr ? 0 : committed->next;
      if (offset < holds[at].offset) holds[at] = {offset, group.name(), is_for_letters};
    }
  };
  groups.visit([&](const ConsumerGroup& group) {
    if (!group.is_share()) return;
    if (has_offset_in(group, partitions)) hold(group, &group, false);
    if (find_config(group.configs(), dead_letter_topic_config) == topic)
      hold(group, groups.find(group.name() + std::string(redrive_group_suffix)), true);
  });
  return holds;
}

}  // namespace bellwether::state
