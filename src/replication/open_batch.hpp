// replication/open_batch.hpp: the groups of all requests that wait together, on their way to become one
// entry. Small groups are put together in one piece: to copy their bytes once costs less than to gather hundreds of pieces
// for the disk and for each peer. A large one stays where it was received, and keeps all of that in memory: 64 KiB of one
// connection's stream, which is why what is small beside that is copied.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"

namespace bellwether::replication {

class OpenBatch {
 public:
  bool is_empty() const { return groups_.empty() && operations_.empty(); }
  // That the entry would have with one more group of so many bytes: the limit of an entry is checked by it.
  std::size_t bytes_with(std::size_t more) const { return bytes_ + group_header_bytes + more; }
  std::size_t bytes() const { return bytes_; }
  std::uint64_t count() const { return count_; }  // messages

  void add(const Group& group, Bytes messages) {
    bytes_ += header_bytes_of(group) + messages.size();
    count_ += group.count;
    groups_.push_back(group);
    if (messages.size() <= copied_bytes_max) {
      copied_ += messages.text();
    } else {
      close_copied();
      messages_.push_back(std::move(messages));
    }
  }

  // `bytes` is at least the encoded size of the operation, and `work` is about the number of its partitions (TX17).
  void add(txn::Operation operation, std::size_t bytes, std::size_t work) {
    bytes_ += bytes;
    transaction_work_ += work;
    operations_.push_back({static_cast<std::uint32_t>(groups_.size()), std::move(operation)});
  }
  std::size_t operation_count() const { return operations_.size(); }
  std::size_t transaction_work() const { return transaction_work_; }

  EntryPtr take(Index index, Ballot ballot, std::uint64_t wall_ms) {
    transaction_work_ = 0;
    bytes_ = empty_batch_bytes;
    count_ = 0;
    close_copied();
    return make_entry(index, ballot, wall_ms,
                      Batch{std::exchange(groups_, {}), {}, std::exchange(operations_, {})},
                      std::exchange(messages_, {}));
  }

  void discard() {
    groups_.clear();
    operations_.clear();
    transaction_work_ = 0;
    messages_.clear();
    copied_.clear();
    bytes_ = empty_batch_bytes;
    count_ = 0;
  }

 private:
  // The small groups since the last large one become a piece of their own.
  void close_copied() {
    if (copied_.empty()) return;
    messages_.push_back(Bytes::of(std::move(copied_)));
    copied_.clear();
  }

  static constexpr std::size_t copied_bytes_max = 16 * 1024;

  std::vector<Group> groups_;
  std::vector<txn::PlacedOperation> operations_;
  std::size_t transaction_work_ = 0;
  std::vector<Bytes> messages_;
  std::string copied_;
  static constexpr std::size_t empty_batch_bytes =
      entry_header_bytes + sizeof(std::uint32_t);  // and the count

  std::size_t bytes_ = empty_batch_bytes;
  std::uint64_t count_ = 0;
};

}  // namespace bellwether::replication
