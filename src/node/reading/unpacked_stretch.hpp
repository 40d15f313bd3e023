// node/reading/unpacked_stretch.hpp: messages of an entry with record batches, in the plain form that a tail sends (KA5). A tail keeps the
// stretch until it has sent all of it, so that no batch is unpacked again for each piece.
// Bounds:  a stretch ends with the first group that takes it beyond 1 MiB.
// Threads: immutable once made, on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/cost.hpp"
#include "node/reading/message_slices.hpp"
#include "protocol/entry.hpp"

namespace bellwether::node {

// Returns true if the entry brings a record batch to `messages`. From any other entry `slice_messages` cuts without copying.
bool needs_unpacking(const Entry& entry);

class UnpackedStretch {
 public:
  UnpackedStretch() = default;
  // The stretch begins with the message `from`. The entry's own first message has the offset `entry_offset`. With `is_detailed` all
  // messages get the form of protocol/log_message.hpp.
  UnpackedStretch(const Entry& entry, Offset entry_offset, Offset from, bool is_detailed = false);

  // Returns the most that it can cost to make a stretch of this entry.
  static Cost cost_for(const Entry& entry);

  bool has(Offset offset) const {
    return !chunks_.empty() && offset >= chunks_.front().first && offset < next_;
  }
  // Returns the memory that the stretch takes.
  std::size_t bytes() const { return bytes_; }

  // Returns at most `count_max` messages and `bytes_max` bytes from the message `from` on, but at least that message, which the stretch has.
  MessageSlice slice(Offset from, std::uint32_t count_max, std::size_t bytes_max) const;

 private:
  // Messages stand in chunks of their own memory, so that a piece that waits for its reader keeps little else alive.
  struct Chunk {
    Offset first = 0;
    Bytes messages;
  };

  void add_chunk(Offset first, const std::string& messages);

  std::vector<Chunk> chunks_;
  Offset next_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace bellwether::node
