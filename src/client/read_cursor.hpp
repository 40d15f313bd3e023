// client/read_cursor.hpp: tracks a consumer's position in each partition of a topic, and builds the request for the next member, so
// that no message is skipped or duplicated (docs/internals/logs.md, LG2 and LG7).
// Threads: one. No I/O.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "protocol/packets.hpp"

namespace bellwether::client {

class ReadCursor {
 public:
  // Each item has the number of a partition, and its next offset.
  using Passed = std::vector<std::pair<std::uint32_t, Offset>>;

  explicit ReadCursor(ReadRequest first) : request_(std::move(first)) {}

  // Returns the request for what has not come yet.
  const ReadRequest& request() const { return request_; }
  // Returns the next offset of each partition that is read, or an empty list until a member has reported a position.
  const std::vector<Offset>& next() const { return request_.offsets; }
  bool has_reached_limit() const { return request_.limit == std::uint64_t{0}; }

  // Returns the positions that have moved on without a message, as they do over the markers of transactions (TX12).
  Passed on_place(const ReadPlace& place);
  // Fails, and changes nothing, if the messages are duplicates or belong to a partition that was not requested.
  Result<void> on_messages(const LogMessages& messages);

 private:
  ReadRequest request_;
};
using LogReading = ReadCursor;

}  // namespace bellwether::client
