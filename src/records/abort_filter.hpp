// records/abort_filter.hpp: finds the aborted batches in one read of one partition (docs/internals/transactions.md,
// TX10 and TX11). The caller does all I/O:
//
//   add() each batch;  while wants(): take() the abort list's next item from that offset on;  apply() to each batch
//
// The read is unusable if take() fails, or if the list ends while the filter wants more.
// Bounds:  memory grows with the batches, and not with the abort list.
// Threads: a value.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "protocol/stored_batch.hpp"

namespace bellwether::records {

// An omitted batch keeps its offsets, so that readers can tell it from a batch that is missing.
inline bool is_omitted(const StoredBatch& batch) { return batch.is_record_batch && batch.bytes.size() == 0; }
// Returns false for a marker and for an omitted batch.
bool has_messages(const StoredBatch& batch);

class AbortFilter {
 public:
  // `aborts_end` is from a state whose last stable offset lies after all batches.
  explicit AbortFilter(Offset aborts_end) : aborts_end_(aborts_end) {}

  Offset aborts_end() const { return aborts_end_; }
  // The batches ascend.
  void add(const StoredBatch& batch);
  // Returns the offset from which the abort list has to be read, or nullopt once each batch's outcome is known.
  std::optional<Offset> wants() const;
  // Returns false, and changes nothing, if the item is malformed or an earlier one is missing.
  [[nodiscard]] bool take(const StoredBatch& item);
  // Omits the batch if it was aborted.
  void apply(StoredBatch& batch) const;

 private:
  struct Candidate {
    Offset next = 0;
    bool is_aborted = false;
  };

  // Returns nullopt if the batch cannot have been aborted.
  std::optional<std::uint64_t> producer_of(const StoredBatch& batch) const;

  Offset aborts_end_;
  std::map<std::uint64_t, std::vector<Candidate>> by_producer_;
  Offset candidates_end_ = 0;
  // The list was followed up to `position_`, which has settled the outcome of all offsets before `stable_`.
  Offset position_ = 0;
  Offset stable_ = 0;
};

}  // namespace bellwether::records
