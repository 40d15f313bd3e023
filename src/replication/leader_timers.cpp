// The leader appends the jobs of due timers here (docs/internals/timers.md).
#include <algorithm>
#include <string>
#include <utility>

#include "protocol/timer_topics.hpp"
#include "replication/leader.hpp"

namespace bellwether::replication {

// Leader::append may seal between two batches, and a failover there would repeat the jobs or lose them (TM5).
// The tombstones are exempt from their topic's share of the disk, since they are what lets that topic shrink.
void Leader::fire(RequestId request, Firing firing) {
  const state::Topics& topics = core_.log.tail_state().logs();
  const auto exists = [&topics](const Firing::RecordBatch& batch) {
    return topics.find(batch.partition) != nullptr;
  };
  if (firing.jobs.empty() || !exists(firing.tombstones) || !std::ranges::all_of(firing.jobs, exists))
    return core_.refuse(request, ErrorCode::retry);
  if (!has_room_for_messages()) return core_.refuse(request, ErrorCode::disk_full);
  const Group all_jobs{.bytes = static_cast<std::uint32_t>(firing.bytes() - firing.tombstones.bytes.size()),
                       .part = firing.jobs.front().partition};
  if (refuse_for_share(request, all_jobs, {})) return;

  const auto place = [&](Firing::RecordBatch& batch) {
    const state::Partition& partition = *topics.find(batch.partition);
    const Group group{.count = batch.count,
                      .bytes = static_cast<std::uint32_t>(batch.bytes.size()),
                      .part = batch.partition,
                      .is_record_batch = true,
                      .offset = batch.partition == messages_part ? 0 : partition.next};
    shares_.on_appended(partition.topic_id, group.bytes);
    core_.log.open_tail().place_group(group);
    batch_.add(group, std::move(batch.bytes));
  };
  seal();
  std::ranges::for_each(firing.jobs, place);
  place(firing.tombstones);
  seal();
  give_verdict(request, {AdminDone{}, core_.log.last()}, core_.now);
}

bool Leader::refuse_for_timer_limit(RequestId request, TopicId id) {
  const state::Topic& topic = *core_.log.tail_state().logs().find(id);
  if (!is_timer_topic(topic.name, topic.configs)) return false;
  core_.refuse(request, ErrorCode::disk_full,
               "the cluster has " + std::to_string(pending_timers_max) +
                   " pending timers, which is the limit; cancel some, or wait until they have fired");
  return true;
}

}  // namespace bellwether::replication
