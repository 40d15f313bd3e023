// records/markers.hpp: the bytes that stand for the end of a transaction (docs/internals/transactions.md).
// Source:  Apache Kafka's documentation, "Control Batches".
// Threads: any.
#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "protocol/kafka_transaction.hpp"

namespace bellwether::records {

// Returns the control batch that a partition stores, and that Kafka's consumers get as it is.
Bytes control_batch(const txn::Producer& producer, bool commits, std::uint64_t time_ms);

// An item of a partition's abort list (TX11). It is stored as a plain batch of one message, at the offset of its marker.
struct AbortedRange {
  // The batches of this producer from `first` up to the marker are aborted.
  std::uint64_t producer = 0;
  Offset first = 0;
  // This was the last stable offset after the marker, so no later item has a lower `first`.
  Offset stable = 0;
  // The list's previous item ends at this offset. It is 0 in the first item.
  Offset previous_end = 0;
};

Bytes write_aborted_range(const AbortedRange& range);
// Returns nullopt unless the bytes are exactly one item.
std::optional<AbortedRange> read_aborted_range(const Bytes& bytes);

}  // namespace bellwether::records
