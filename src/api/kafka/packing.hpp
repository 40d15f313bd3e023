// api/kafka/packing.hpp: turns stored groups into what a consumer gets (KA5). A record batch is sent as it is stored, behind a new front
// with its offset. A plain group becomes a batch. For the versions 0 to 3 of Fetch both become a set of the older formats.
// Bounds:  each part's first batch comes whole, whatever the part's limit says, and the answer's first batch whatever any limit says.
// Threads: a Packing is filled on the I/O thread, and pack() may run on any.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "api/kafka/fetch_fields.hpp"
#include "base/cost.hpp"
#include "protocol/stored_group.hpp"

namespace bellwether::kafka {

constexpr std::int16_t first_version_with_batches = 4;
// kafka-python 2.0 asks in version 4, and raises an exception if a partition has batches but no records.
constexpr std::int16_t first_version_with_empty_batches = 5;

// Returns a batch without messages that stands for the offsets [first, next), as Kafka leaves one behind when it compacts a log.
Bytes empty_batch(Offset first, Offset next);

class PlainBatch;

// Consumers at the end of a log all want the same group at the same time. They share the batch that is made of a plain one for as
// long as an answer holds it (KA9).
class PlainBatches {
 public:
  std::shared_ptr<PlainBatch> of(const StoredGroup& group);

 private:
  std::array<std::weak_ptr<PlainBatch>, 61> recent_;
};

class Packing {
 public:
  Packing(std::int16_t version, std::size_t bytes_max) : version_(version), bytes_max_(bytes_max) {}

  // The groups of a part have to come in their order. `part` must stay where it is until pack() has returned.
  void add(StoredGroup group, FetchedPart& part, PlainBatches& shared);
  const Cost& cost() const { return cost_; }
  // Fills FetchedPart::batches.
  void pack() const;

 private:
  struct Item {
    StoredGroup group;
    FetchedPart* part = nullptr;
    std::shared_ptr<PlainBatch> shared;
  };
  struct Packed {
    Pieces bytes;
    // Whether the bytes reach to the end of the group, so that the part's next group may follow.
    bool is_whole = true;
  };
  Packed pack(const Item& item, std::size_t room) const;

  std::int16_t version_;
  std::size_t bytes_max_;
  std::vector<Item> items_;
  Cost cost_;
};

}  // namespace bellwether::kafka
