// api/kafka/share/letter_queue.hpp: the partitions of a share group that may have failed records. They take turns to send
// their dead letters, one order at a time (QU11).
// Threads: none, no lock.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/kafka/share/share_host.hpp"

namespace bellwether::kafka {

class LetterQueue {
 public:
  struct Partitions {
    // This function loads the partition if necessary.
    std::function<SharePartition&(PartitionId)> records_of;
    // Failed records of the partition are finished now.
    std::function<void(PartitionId)> on_change;
  };

  LetterQueue(ShareHost& host, std::string group, const ShareSettings& settings, Partitions partitions)
      : host_(host), group_(std::move(group)), settings_(settings), partitions_(std::move(partitions)) {}
  LetterQueue(const LetterQueue&) = delete;
  LetterQueue& operator=(const LetterQueue&) = delete;

  void add(PartitionId id) { failing_.insert(id); }
  // The record's letter will have this reason, unless too many reasons are waiting already (QU19).
  void keep_reason(PartitionId id, Offset offset, std::string_view reason);
  // Begins the next order, unless one is in flight.
  void send();
  // No order of the partition may be in flight.
  void forget(PartitionId id);

  bool is_empty() const { return failing_.empty(); }
  bool is_sending(PartitionId id) const { return order_ && last_partition_ == id; }
  // Returns once why the last skipped records got no letters, or an empty text.
  std::string take_why_skipped() { return std::exchange(why_skipped_, {}); }

 private:
  void on_sent(PartitionId id, const std::vector<FailedRecord>& failed, const LetterResult& result);

  ShareHost& host_;
  const std::string group_;
  const ShareSettings& settings_;
  const Partitions partitions_;
  std::set<PartitionId> failing_;
  PartitionId last_partition_{};
  Subscription order_;
  std::map<std::pair<PartitionId, Offset>, std::string> reasons_;
  std::string why_skipped_;
};

}  // namespace bellwether::kafka
