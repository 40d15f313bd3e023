// transport/frame_decoder.hpp: a thread that decodes the packets with the largest bodies or lines. To check the sums and lengths of two
// million messages takes longer than the I/O thread may be kept (docs/internals/calm.md, CA1). The node's workers cannot do it, because a
// member's entries, and the heartbeats behind them, must not wait for the lists that clients have asked for (CA9).
// Threads: the I/O thread. Each io_context has one decoder, whose thread starts with the first large packet.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstddef>
#include <functional>

#include "protocol/codec.hpp"
#include "protocol/frame.hpp"
#include "protocol/limits.hpp"

namespace bellwether::transport {

// A body of this size takes up to a millisecond.
constexpr std::size_t body_bytes_decoded_at_once_max = 2 * limits::mib;

using DecodedFrame = std::expected<Tagged, PacketError>;
using ParsedLine = std::expected<HeaderLine, PacketError>;

// These two call `done` later on the executor. `done` may be destroyed on either thread, so it must not own a
// connection.
void parse_aside(const asio::any_io_executor& executor, CostlyLine line,
                 std::function<void(ParsedLine)> done);
void decode_aside(const asio::any_io_executor& executor, Frame frame, std::function<void(DecodedFrame)> done);

}  // namespace bellwether::transport
