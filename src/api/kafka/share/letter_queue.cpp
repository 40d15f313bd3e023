#include "api/kafka/share/letter_queue.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace bellwether::kafka {
namespace {

// One step looks for failed records in at most this many partitions (CA1).
constexpr std::size_t searched_partitions_max = 64;
constexpr std::size_t reasons_max = 1'000;

}  // namespace

void LetterQueue::keep_reason(PartitionId id, Offset offset, std::string_view reason) {
  if (!reason.empty() && reasons_.size() < reasons_max) reasons_[{id, offset}] = reason;
}

void LetterQueue::send() {
  for (std::size_t count = 0; count < searched_partitions_max && !order_ && !failing_.empty(); ++count) {
    const auto next = failing_.upper_bound(last_partition_);
    const PartitionId id = next == failing_.end() ? *failing_.begin() : *next;
    last_partition_ = id;
    std::vector<FailedRecord> failed = partitions_.records_of(id).failed();
    if (failed.empty()) {
      failing_.erase(id);
      continue;
    }
    for (FailedRecord& record : failed) {
      if (const auto reason = reasons_.find({id, record.offset}); reason != reasons_.end())
        record.reason = reason->second;
    }
    order_ =
        host_.send_letters({group_, settings_, id, failed},
                           [this, id, failed](const LetterResult& result) { on_sent(id, failed, result); });
  }
}

void LetterQueue::on_sent(PartitionId id, const std::vector<FailedRecord>& failed,
                          const LetterResult& result) {
  order_.reset();
  if (result.count == 0) return;
  if (!result.why_skipped.empty()) why_skipped_ = result.why_skipped;
  const auto finished = std::span(failed).first(result.count);
  for (const FailedRecord& record : finished) reasons_.erase({id, record.offset});
  partitions_.records_of(id).finish_failed(finished, result.why_skipped.empty());
  partitions_.on_change(id);
  send();
}

void LetterQueue::forget(PartitionId id) {
  failing_.erase(id);
  reasons_.erase(reasons_.lower_bound({id, 0}), reasons_.upper_bound({id, UINT64_MAX}));
}

}  // namespace bellwether::kafka
