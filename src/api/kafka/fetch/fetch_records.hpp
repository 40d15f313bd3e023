// api/kafka/fetch/fetch_records.hpp: builds the `records` of a Fetch response (KA5). A record batch is sent as
// stored, after a new prefix with its base offset. Plain messages, which other protocols have appended,
// become a record batch. For Fetch versions 0 to 3, both become a message set of the older formats.
// Bounds:  a partition's first batch may exceed partition_max_bytes, and the response's first any limit.
// Threads: a RecordsBuilder is filled on the I/O thread, and build() may run on any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "api/kafka/fetch/fetch_messages.hpp"
#include "base/cost.hpp"
#include "base/lifetime.hpp"
#include "protocol/stored_batch.hpp"

namespace bellwether::kafka {

constexpr std::int16_t first_version_with_batches = 4;
// kafka-python 2.0 uses version 4, and raises an exception if a partition has batches but no records.
constexpr std::int16_t first_version_with_empty_batches = 5;

// Returns a batch without records that covers the offsets [first, next), like those left by compaction.
Bytes empty_batch(Offset first, Offset next);

// Keeps a read's memory lease until the socket has taken the response.
void keep_until_sent(Chunks& response, Reservation lease);

class PlainBatch;

// Consumers at the end of a topic all fetch the same plain messages at the same time. They share the
// converted batch for as long as any response holds it (KA9).
class PlainBatches {
 public:
  std::shared_ptr<PlainBatch> of(const StoredBatch& stored);

 private:
  std::array<std::weak_ptr<PlainBatch>, 61> recent_;
};

class RecordsBuilder {
 public:
  RecordsBuilder(std::int16_t version, std::size_t bytes_max) : version_(version), bytes_max_(bytes_max) {}

  // A partition's batches must be added in order. `partition` must not move until build() has returned.
  void add(StoredBatch stored, FetchPartition& partition, PlainBatches& shared);
  const Cost& cost() const { return cost_; }
  // Fills FetchPartition::records.
  void build() const;

 private:
  struct Item {
    StoredBatch stored;
    FetchPartition* partition = nullptr;
    std::shared_ptr<PlainBatch> shared;
  };
  struct Converted {
    Bytes bytes;
    // The bytes reach the end of the stored batch, so the partition's next batch may follow.
    bool is_complete = true;
    // A stored batch does not have its base offset yet.
    bool needs_head = false;
  };
  Converted convert(const Item& item, std::size_t bytes_left) const;

  std::int16_t version_;
  std::size_t bytes_max_;
  std::vector<Item> items_;
  Cost cost_;
};

}  // namespace bellwether::kafka
