// records/unpacked.hpp: the messages of a record batch, one by one (KA5).
//
// A message, in which each number is a signed varint and a length of -1 means "absent":
//   length of the rest, u8 attributes, time from the batch's first, offset from the batch's first,
//   key's length, key, value's length, value, number of headers, and for each: name's length, name, value's length, value
//
// Bounds:  `unpacked_bytes_max`, and four bytes for each message. A batch without compression is not copied.
// Threads: immutable once made, on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/cost.hpp"
#include "base/result.hpp"
#include "records/batch.hpp"
#include "records/message.hpp"

namespace bellwether::records {

// A batch in which a message has more headers is refused, since a header of two bytes takes forty in a `Message`.
constexpr std::size_t headers_max = 65'536;

class Unpacked {
 public:
  // Unpacks `batch`, whose group says that it has `count` messages. The CRC is not checked again. Never fails: what cannot be read
  // becomes `count` unreadable messages, so that a reader can go on behind them. Ask `cost_to_unpack` first.
  Unpacked(const Bytes& batch, std::uint32_t count);

  std::uint32_t count() const { return count_; }
  bool is_readable() const { return stand_in_.empty(); }
  // Returns why the batch is unreadable, such as "it unpacks to more than 64 MiB". Is empty for a readable batch.
  const std::string& reason() const { return reason_; }

  // Returns the message at `position`, which is less than `count()`. Its views live as long as this object, or a copy of it. The value
  // of an unreadable message is a sentence that says so and gives the reason.
  Message message(std::uint32_t position) const;
  // Returns the value of that message, and does not look at its headers.
  OptionalBytes value(std::uint32_t position) const;

  // Returns how much memory the messages take.
  std::size_t bytes() const { return messages_.size() + starts_.size() * sizeof(std::uint32_t); }

 private:
  Result<void> read(const Bytes& batch);

  std::uint32_t count_;
  BatchHeader header_;
  Bytes messages_;
  // Where each message begins in `messages_`.
  std::vector<std::uint32_t> starts_;
  std::string reason_;
  // The value of each message of an unreadable batch.
  Bytes stand_in_;
};

// Goes through the messages of a batch for which `check_batch` has returned `header`, so that no consumer stops at the batch or skips
// an offset (KA4). Returns how many bytes the messages have without compression.
// Errors: `message_size` beyond `unpacked_bytes_max`, else `bad_message`. The text is a reason such as "its message 3 is malformed".
Result<std::size_t> check_messages(std::span<const std::byte> batch, const BatchHeader& header);

// Returns the most that `check_batch` and `check_messages` can cost together. Cost: constant.
Cost cost_to_check(std::span<const std::byte> batch);

// Returns the most that it can cost to unpack `batch` and to go through its messages. Nobody knows beforehand what compressed bytes
// become, so this is the most that their compression can make of so many. Cost: constant.
Cost cost_to_unpack(std::span<const std::byte> batch);

}  // namespace bellwether::records
