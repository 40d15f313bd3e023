// node/reading/decompressed_batches.hpp: bounds the memory of the record batches that are decompressed for
// readers, and lets readers of the same batch share it (docs/internals/backpressure.md).
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <tuple>

#include "protocol/stored_batch.hpp"
#include "records/unpacked.hpp"
#include "transport/limits.hpp"
#include "transport/semaphore.hpp"

namespace bellwether::node {

class DecompressedBatches {
 public:
  struct Batch {
    std::shared_ptr<const records::Unpacked> messages;
    transport::Semaphore::Permit memory;
  };
  using BatchPtr = std::shared_ptr<const Batch>;

  explicit DecompressedBatches(std::size_t bytes_max = transport::decompressed_bytes_max)
      : bytes_max_(bytes_max), memory_(bytes_max) {}

  // A batch's size is only known afterwards, and its upper bound is mostly far too high. So four readers may try at once.
  transport::Semaphore::Permit reserve(std::size_t upper_bound, std::function<void()> on_granted) {
    return memory_.acquire(std::min(upper_bound, bytes_max_ / 4), std::move(on_granted));
  }
  bool has_waiters() const { return memory_.has_waiters(); }

  // Returns null unless another reader holds the batch.
  BatchPtr find(const StoredBatch& batch) const {
    const auto found = batches_.find(key_of(batch));
    return found == batches_.end() ? nullptr : found->second.lock();
  }
  // Counts the messages until their last reader releases them. Returns another reader's copy if there is one.
  BatchPtr share(const StoredBatch& stored, const std::shared_ptr<const records::Unpacked>& messages) {
    if (BatchPtr known = find(stored)) return known;
    if (batches_.size() >= sweeps_at_) {
      std::erase_if(batches_, [](const auto& item) { return item.second.expired(); });
      sweeps_at_ = 2 * batches_.size() + 1;
    }
    auto batch = std::make_shared<const Batch>(Batch{messages, memory_.force(messages->bytes())});
    batches_[key_of(stored)] = batch;
    return batch;
  }

 private:
  // The entry tells a batch from its compacted copy.
  using Key = std::tuple<Index, PartitionId, Offset>;
  static Key key_of(const StoredBatch& batch) { return {batch.index, batch.part, batch.offset}; }

  const std::size_t bytes_max_;
  transport::Semaphore memory_;
  std::map<Key, std::weak_ptr<const Batch>> batches_;
  std::size_t sweeps_at_ = 0;
};

}  // namespace bellwether::node
