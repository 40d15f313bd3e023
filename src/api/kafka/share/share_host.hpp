// api/kafka/share/share_host.hpp: what share groups need of their node. Tests have a twin in memory.
// Threads: the coordinator's. A callback is never called from within its function, nor after its handle is destroyed.
//          After a callback the host passes the group to Coordinator::with_share_group(), so that it does what is due.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "api/kafka/share/share_partition.hpp"
#include "base/lifetime.hpp"
#include "service/topic_reads.hpp"
#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

struct LetterOrder {
  std::string group_id;
  ShareSettings settings;
  PartitionId partition{};
  // The list is not empty, and ascends.
  std::vector<FailedRecord> records;
};

struct LetterResult {
  // This many records at the front of the order are finished. With 0 the group tries again later.
  std::size_t count = 0;
  // These records got no letters for this reason, unless it is empty.
  std::string why_skipped = {};
};

class ShareHost {
 public:
  virtual ~ShareHost() = default;

  virtual state::ConsumerGroups stored_groups() const = 0;
  // Returns the time by which appends are dated.
  virtual std::uint64_t now_ms() const = 0;
  // Returns nullopt if the partition's topic was deleted.
  virtual std::optional<service::PartitionBounds> bounds(PartitionId partition) const = 0;
  // Returns how many of the deleted offsets [first, end) had a record.
  virtual std::uint64_t count_deleted(PartitionId partition, Offset first, Offset end) const = 0;
  virtual Subscription when_grown(const std::string& group_id, const service::ReadPosition& end,
                                  std::function<void()> grown) = 0;
  virtual Subscription send_letters(LetterOrder order, std::function<void(LetterResult)> done) = 0;
  virtual void warn(const std::string& line) = 0;
};

}  // namespace bellwether::kafka
