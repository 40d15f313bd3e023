#include "compaction/schedule.hpp"

#include <algorithm>

namespace bellwether::compaction {

bool is_due(const state::Partition& partition, const TopicPolicy& policy, Offset end, std::uint64_t now_ms,
            Urgency urgency) {
  if (!policy.compacts) return false;
  if (partition.new_copy.exists()) return true;
  end = std::min(end, partition.last_stable_offset());
  const std::uint64_t idle_ms =
      is_misdated(partition.passed_ms, now_ms) ? now_ms : now_ms - std::min(now_ms, partition.passed_ms);
  const std::uint64_t within_ms = urgency == Urgency::purge ? 0 : policy.compact_within_ms;
  const bool has_rolled = policy.segment_ms && idle_ms >= std::max(*policy.segment_ms, segment_ms_min);
  const Offset first_new = std::max(partition.first, partition.copied_end());
  if (partition.gaps.count(first_new, end) == 0)
    return partition.old_copy.has_tombstones && idle_ms >= policy.keep_tombstones_ms &&
           (has_rolled || idle_ms >= within_ms);
  const std::uint64_t uncopied_bytes = partition.estimate_bytes_from(first_new);
  const std::uint64_t copied_bytes = partition.estimate_bytes_from(partition.first) - uncopied_bytes;
  const std::uint64_t new_bytes = uncopied_bytes - partition.estimate_bytes_from(end);
  if (has_rolled &&
      static_cast<double>(new_bytes) >= policy.dirty_ratio * static_cast<double>(new_bytes + copied_bytes))
    return true;
  return new_bytes >= std::max(copied_bytes / (urgency == Urgency::usual ? 1 : 16), new_bytes_min) ||
         idle_ms >= within_ms;
}

PassEntry begin_pass(const state::Partition& partition, Offset end, std::uint64_t now_ms) {
  end = std::min(end, partition.last_stable_offset());
  const Offset from = partition.old_copy.end;
  // A pass has to end between two batches, and a trim may have put the first offset inside of one.
  const Offset to = end > partition.first ? std::max(from, end) : from;
  return {{.groups = {},
           .step = PassStep{.partition = partition.id, .from = from, .to = to, .agreed_ms = now_ms}}};
}

}  // namespace bellwether::compaction
