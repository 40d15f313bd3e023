// node/reading/group_queue.hpp: the groups that were read for one reader, and the pieces that it gets of them. Large runs of plain
// messages are not copied. Record batches are unpacked, and their messages get the detailed form (KA5).
// Threads: one at a time. The queue moves to a worker for a piece that is large work.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/cost.hpp"
#include "protocol/packets.hpp"
#include "protocol/stored_group.hpp"
#include "records/unpacked.hpp"

namespace bellwether::node {

class GroupQueue {
 public:
  // The first message of a piece comes whatever its size.
  struct Room {
    std::uint32_t count = 0;
    std::size_t bytes = 0;
  };

  // The reader gets the messages of the group from `first` on, which is one of its offsets. It knows the part as `part`.
  void add(StoredGroup group, std::uint32_t part, Offset first);
  bool empty() const { return items_.empty(); }
  std::size_t held_bytes() const { return bytes_ + (unpacked_ ? unpacked_->bytes() : 0); }

  // Returns what take() would cost at most. Plain messages cost nothing unless many have to be passed over.
  Cost cost(const Room& room) const;
  // Returns at least one message, if the queue has one and `room.count` is not 0.
  LogMessages take(const Room& room);

 private:
  class Piece;
  struct Item {
    StoredGroup group;
    std::uint32_t part = 0;
    // The number within the group of the message that comes next.
    std::uint32_t next = 0;
  };

  // These functions return how many messages of the first item they have added.
  std::uint32_t add_plain(Piece& piece);
  std::uint32_t add_unpacked(Piece& piece);
  void pop();

  std::deque<Item> items_;
  std::size_t bytes_ = 0;
  // The rest belongs to the first item. So many of its plain messages end at this position.
  std::uint32_t walked_ = 0;
  std::size_t position_ = 0;
  std::optional<records::Unpacked> unpacked_;
};

}  // namespace bellwether::node
