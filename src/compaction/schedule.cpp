#include "compaction/schedule.hpp"

#include <algorithm>

#include "protocol/config_definitions.hpp"

namespace bellwether::compaction {
namespace {

std::uint64_t spared_bytes(const state::Topic& topic) {
  std::uint64_t bytes = spared_bytes_max;
  const auto segment_bytes = parse_config_integer(find_config(topic.configs, "segment.bytes").value_or(""));
  if (segment_bytes) bytes = std::min(bytes, static_cast<std::uint64_t>(*segment_bytes));
  // Spared messages that exceeded `retention.bytes` would push out the keys that are rarely written.
  if (topic.policy.deletes && topic.policy.retain_bytes)
    bytes = std::min(bytes, *topic.policy.retain_bytes / 4);
  return bytes;
}

}  // namespace

// A message has to be compacted within `max.compaction.lag.ms`, and needs the other half of it to wait for the next pass.
std::uint64_t spared_ms(const TopicPolicy& policy) {
  return std::min({spared_ms_max, policy.compact_within_ms / 2, policy.segment_ms.value_or(spared_ms_max)});
}

Offset first_spared(const state::Partition& partition, const state::Topic& topic, Urgency urgency) {
  if (urgency != Urgency::usual || spared_ms(topic.policy) == 0) return partition.next;
  const Offset first_new = std::max(partition.first, partition.copied_end());
  const std::uint64_t new_bytes = partition.estimate_bytes_from(first_new);
  const std::uint64_t bytes = spared_bytes(topic);
  if (new_bytes <= bytes) return first_new;
  const auto count = __uint128_t{partition.gaps.count(first_new, partition.next)} * bytes / new_bytes;
  return partition.gaps.go_back(partition.next, static_cast<std::uint64_t>(count));
}

std::vector<EndSearch> end_searches(const state::Partition& partition, const state::Topic& topic,
                                    std::uint64_t now_ms, Urgency urgency) {
  std::vector<EndSearch> searches;
  if (partition.new_copy.exists()) return searches;
  const auto ago = [now_ms](std::uint64_t ms) { return now_ms - std::min(now_ms, ms); };
  const std::uint64_t lag_ms = topic.policy.compact_after_ms;
  if (lag_ms > 0) searches.push_back({0, ago(lag_ms)});
  const Offset from = first_spared(partition, topic, urgency);
  if (from < partition.next && spared_ms(topic.policy) > lag_ms)
    searches.push_back({from, ago(spared_ms(topic.policy))});
  return searches;
}

bool is_due(const state::Partition& partition, const TopicPolicy& policy, Offset end, std::uint64_t now_ms,
            Urgency urgency) {
  if (!policy.compacts) return false;
  if (partition.new_copy.exists()) return true;
  end = std::min(end, partition.last_stable_offset());
  const std::uint64_t idle_ms =
      is_misdated(partition.passed_ms, now_ms) ? now_ms : now_ms - std::min(now_ms, partition.passed_ms);
  const std::uint64_t within_ms =
      urgency == Urgency::purge ? 0 : policy.compact_within_ms - spared_ms(policy);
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
  return new_bytes >= std::max(copied_bytes / (urgency < Urgency::full_disk ? 1 : 16), new_bytes_min) ||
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
