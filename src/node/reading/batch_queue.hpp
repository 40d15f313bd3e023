// node/reading/batch_queue.hpp: holds the batches that were read for one client, and cuts them into packets.
// Long runs of plain messages are not copied. Record batches are decompressed (KA5).
// Threads: one at a time. The queue moves to a worker if the next packet is expensive.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "base/cost.hpp"
#include "node/reading/message_forms.hpp"
#include "protocol/limits.hpp"
#include "protocol/packets.hpp"
#include "protocol/stored_batch.hpp"
#include "records/unpacked.hpp"

namespace bellwether::node {

class BatchQueue {
 public:
  // The limits of one packet. Its first message is taken whatever its size.
  struct Room {
    std::uint32_t count = 0;
    std::size_t bytes = 0;
    MessageForms forms = MessageForms::mixed;
  };

  // Returns how many batches one packet can take. The header of a `log-messages` lists each batch as a run.
  static std::size_t batches_max(MessageForms forms) {
    return forms == MessageForms::mixed ? limits::message_runs_max : limits::messages_answer_count_max;
  }

  // Queues the messages of the batch from the offset `first` on. `partition` is the partition's number in its topic.
  void add(StoredBatch batch, std::uint32_t partition, Offset first);
  bool empty() const { return items_.empty(); }
  bool has_unpacked() const { return unpacked_ != nullptr; }
  const StoredBatch& front() const { return items_.front().batch; }
  const std::shared_ptr<const records::Unpacked>& unpacked() const { return unpacked_; }
  // Sets the messages of the first batch to a copy that is counted elsewhere, or to null. No packet goes beyond such
  // a batch, since the next one needs memory of its own.
  void use_shared(std::shared_ptr<const records::Unpacked> messages) {
    unpacked_ = std::move(messages);
    is_shared_ = has_unpacked();
  }
  // The batches of one read share buffers, so all of them count until the last one has been taken (LG14).
  std::size_t kept_alive_bytes() const { return held_bytes() + taken_bytes_; }
  std::size_t held_bytes() const {
    return bytes_ + items_.size() * sizeof(Item) + (unpacked_ && !is_shared_ ? unpacked_->bytes() : 0);
  }

  // Returns what take() would cost at most. Plain messages are free unless many must be skipped.
  Cost cost(const Room& room) const;
  // Returns at least one message, if the queue has one and `room.count` is not 0.
  LogMessages take(const Room& room);

 private:
  class Piece;
  struct Item {
    StoredBatch batch;
    std::uint32_t partition = 0;
    // The messages before this offset within the batch have been taken.
    std::uint32_t next = 0;
  };

  // These functions add messages of the first item that have consecutive offsets, and return their number.
  std::uint32_t add_plain(Piece& piece);
  std::uint32_t add_unpacked(Piece& piece, MessageForms forms);
  void pop();

  std::deque<Item> items_;
  std::size_t bytes_ = 0;
  std::size_t taken_bytes_ = 0;
  // These members belong to the first item, whose first `walked_` plain messages end at byte `position_`.
  std::uint32_t walked_ = 0;
  std::size_t position_ = 0;
  std::shared_ptr<const records::Unpacked> unpacked_;
  bool is_shared_ = false;
};

}  // namespace bellwether::node
