#include "records/abort_filter.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "records/batch.hpp"
#include "records/markers.hpp"

namespace bellwether::records {

bool has_messages(const StoredBatch& batch) {
  if (is_omitted(batch)) return false;
  if (!batch.is_record_batch || batch.count != 1) return true;
  const auto header = read_header(batch.bytes.span());
  return !header || !header->is_control;
}

// Compaction copies only committed records, and their abort list is gone.
std::optional<std::uint64_t> AbortFilter::producer_of(const StoredBatch& batch) const {
  if (!batch.is_record_batch || batch.copied_ms != 0 || batch.next() >= aborts_end_) return std::nullopt;
  const auto header = read_header(batch.bytes.span());
  if (!header || !header->is_transactional || header->is_control) return std::nullopt;
  return static_cast<std::uint64_t>(header->producer_id);
}

void AbortFilter::add(const StoredBatch& batch) {
  const auto producer = producer_of(batch);
  if (!producer) return;
  if (by_producer_.empty()) position_ = batch.next();
  by_producer_[*producer].push_back({batch.next()});
  candidates_end_ = batch.next();
}

std::optional<Offset> AbortFilter::wants() const {
  return stable_ < candidates_end_ && position_ < aborts_end_ ? std::optional(position_) : std::nullopt;
}

bool AbortFilter::take(const StoredBatch& item) {
  const auto range = read_aborted_range(item.bytes);
  if (!range || range->previous_end > position_ || item.offset < position_) return false;
  position_ = item.next();
  stable_ = range->stable;
  const auto found = by_producer_.find(range->producer);
  if (found == by_producer_.end()) return true;
  auto candidate = std::ranges::upper_bound(found->second, range->first, {}, &Candidate::next);
  for (; candidate != found->second.end() && candidate->next <= item.offset; ++candidate)
    candidate->is_aborted = true;
  return true;
}

void AbortFilter::apply(StoredBatch& batch) const {
  BELLWETHER_ASSERT(!wants());
  const auto producer = producer_of(batch);
  if (!producer) return;
  if (std::ranges::lower_bound(by_producer_.at(*producer), batch.next(), {}, &Candidate::next)->is_aborted)
    batch.bytes = {};
}

}  // namespace bellwether::records
