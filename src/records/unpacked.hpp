// records/unpacked.hpp: decompresses a record batch and gives access to its individual messages (KA5).
//
// A message (in Kafka's terms a record) has these fields. Every number except the attributes is a signed
// varint, and a length of -1 means null:
//   length of the rest, u8 attributes, timestampDelta, offsetDelta, key length, key, value length, value,
//   header count, and for each header: name length, name, value length, value
//
// Bounds:  `unpacked_bytes_max`, plus eight bytes per message. An uncompressed batch is not copied.
// Threads: any; an `Unpacked` is immutable after construction.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "base/result.hpp"
#include "records/batch.hpp"
#include "records/message.hpp"
#include "records/timer_records.hpp"

namespace bellwether::records {

// A batch is rejected if one of its messages has more headers than this. The limit bounds memory: a header of
// two bytes on the wire takes forty in a `Message`.
constexpr std::size_t headers_max = 65'536;

class Unpacked {
 public:
  // Decodes `batch`, which spans `offsets` offsets according to the log. The CRC is not verified again. Decoding
  // never fails: an unreadable batch yields a placeholder for each offset, so that a consumer can continue
  // after it. Call `cost_to_unpack` first, because large work must not run on the I/O thread.
  Unpacked(const Bytes& batch, std::uint32_t offsets);

  // Returns the number of messages. The batch's first and last offsets always have one (RT18).
  std::uint32_t count() const { return count_; }
  // Returns the offset of the message at `position`, counted from the batch's first offset.
  std::uint32_t offset_delta(std::uint32_t position) const {
    return deltas_.empty() ? position : deltas_[position];
  }
  // Returns the position of the first message whose offset_delta() is at least `delta`.
  std::uint32_t position_of(std::uint32_t delta) const;
  // Returns the position of the message with this offset_delta(), or nullopt if compaction has removed the message.
  std::optional<std::uint32_t> find(std::uint32_t delta) const {
    const std::uint32_t position = position_of(delta);
    return position < count_ && offset_delta(position) == delta ? std::optional(position) : std::nullopt;
  }
  const BatchHeader& header() const { return header_; }
  bool is_readable() const { return stand_in_.empty(); }
  // Returns why the batch is unreadable, such as "it unpacks to more than 64 MiB", or an empty string.
  const std::string& reason() const { return reason_; }

  // Returns the message at `position`, which must be less than `count()`. The views stay valid as long as
  // this object or a copy of it exists. In an unreadable batch, each value is a text that explains the error.
  Message message(std::uint32_t position) const;
  // These two return only the key or the value of the message at `position`, without parsing its headers.
  OptionalBytes key(std::uint32_t position) const;
  OptionalBytes value(std::uint32_t position) const;

  // Returns the memory that the messages and their index occupy.
  std::size_t bytes() const {
    return messages_.size() + (starts_.size() + deltas_.size()) * sizeof(std::uint32_t);
  }

 private:
  Result<void> read(const Bytes& batch);

  std::uint32_t count_;
  BatchHeader header_;
  Bytes messages_;
  // The byte position of each message in `messages_`.
  std::vector<std::uint32_t> starts_;
  // This vector is empty if each offset has a message.
  std::vector<std::uint32_t> deltas_;
  std::string reason_;
  // The placeholder value for the messages of an unreadable batch.
  Bytes stand_in_;
};

// Validates every message of a batch, so that no consumer gets stuck at the batch or skips an offset (KA4).
// `header` must be the result of `check_batch`. Returns the uncompressed size of the messages.
// Sets `*lacks_key` if a message has no key.
// Sets `*checksum` to a hash of the keys, values and headers, which is never 0. It ignores timestamps and compression,
// because a client may encode a retry anew. The log stores it, so every release must compute the same value (KA6).
// Adds the messages to `*timers`, or only those with a due time unless it expects timers.
// Errors: `message_size` if that size exceeds `unpacked_bytes_max`; otherwise `bad_message`. The error text
//         is a reason such as "its message 3 is malformed".
Result<std::size_t> check_messages(std::span<const std::byte> batch, const BatchHeader& header,
                                   bool* lacks_key = nullptr, std::uint32_t* checksum = nullptr,
                                   TimerCheck* timers = nullptr);

// Returns an upper bound on the cost of `check_batch` plus `check_messages`, in constant time.
Cost cost_to_check(std::span<const std::byte> batch);

// Returns an upper bound on the cost of decompressing `batch` and iterating over its messages, in constant
// time. The decompressed size is not known in advance, so the bound assumes the maximum expansion of the
// codec.
Cost cost_to_unpack(std::span<const std::byte> batch);

}  // namespace bellwether::records
