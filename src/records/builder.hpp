// records/builder.hpp: makes record batches without compression and without a producer. Equal messages give equal bytes, at each member
// and each time (KA5).
// Cost:    linear; each byte is copied once.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "base/bytes.hpp"
#include "records/message.hpp"

namespace bellwether::records {

class BatchBuilder {
 public:
  // `bytes_expected` only saves the buffer from growing.
  explicit BatchBuilder(std::size_t bytes_expected = 0);

  void add(const Message& message);

  std::uint32_t count() const { return count_; }
  // Returns the size of the batch so far, with its header.
  std::size_t bytes() const { return batch_.size(); }

  // Returns the batch, which has at least one message. A batch that is to be stored needs no offset.
  Bytes finish(Offset first = 0) &&;

 private:
  std::string batch_;
  std::uint32_t count_ = 0;
  std::int64_t base_time_ms_ = no_time;
  std::int64_t max_time_ms_ = no_time;
};

// Returns a batch of `messages`, of which there is at least one.
Bytes make_batch(std::span<const Message> messages);

struct PlainSlice {
  // The group's messages, each a little-endian u32 length and its bytes.
  std::span<const std::byte> group;
  // The offset of the group's first message, and the time of its entry.
  Offset group_offset = 0;
  std::uint64_t time_ms = 0;
  // How many messages at the group's front are left out.
  std::uint32_t skip = 0;
  // The batch ends before the message that would make it larger than this, but its first message is always taken.
  std::size_t bytes_max = SIZE_MAX;
};

struct MadeBatch {
  // Ready for a consumer, with its first offset. Empty if the group has no message behind those that are left out.
  Bytes bytes;
  std::uint32_t count = 0;
};

// Returns a batch of messages of a plain group. They have no key, and the time of their entry.
MadeBatch batch_of_plain(const PlainSlice& slice);

}  // namespace bellwether::records
