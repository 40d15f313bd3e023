// api/kafka/share/write_queue.hpp: the partitions of a share group whose windows have to be stored, and the responses that
// wait for these writes (QU10). A partition that changes during its write is queued again.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <span>
#include <utility>

#include "api/kafka/groups/coordinated_group.hpp"

namespace bellwether::kafka {

class WriteQueue {
 public:
  explicit WriteQueue(GroupEnvironment& environment) : environment_(environment) {}

  void add(PartitionId id);
  // Calls `done` once all partitions that were added so far are stored, or have failed.
  void when_stored(std::function<void(Code)> done);

  bool is_empty() const { return queue_.empty(); }
  bool is_due() const { return !queue_.empty() && next_write_at_ <= environment_.now; }
  // Returns true if the partition is queued, or its write is in flight.
  bool has(PartitionId id) const { return queued_.contains(id) || in_flight_.contains(id); }
  // Nothing may be delivered while this is true, because no acknowledgement could be stored.
  bool lacks_space() const { return lacks_space_; }

  // Returns the partition that has waited longest, whose write is in flight from now on. The queue must not be empty.
  PartitionId take_next();
  void on_stored(std::span<const StoredStart> written);
  void on_no_space(std::span<const StoredStart> refused);
  void fail_waiting(Code code);

 private:
  void end_write(std::span<const StoredStart> starts);

  GroupEnvironment& environment_;
  std::deque<PartitionId> queue_;
  std::set<PartitionId> queued_;
  std::set<PartitionId> in_flight_;
  // These two count the partitions that have entered the queue, and those whose write has ended since.
  std::uint64_t queued_count_ = 0;
  std::uint64_t written_count_ = 0;
  std::deque<std::pair<std::uint64_t, std::function<void(Code)>>> waiting_;
  bool lacks_space_ = false;
  std::uint64_t next_write_at_ = 0;
};

}  // namespace bellwether::kafka
