// node/reading/message_slices.hpp: cuts the messages of the log `messages` out of an entry for its readers, without copying them. Groups
// of other parts are passed over. An entry that brings record batches to `messages` has to be unpacked instead (unpacked_stretch.hpp).
// Threads: no state; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include "protocol/entry.hpp"

namespace bellwether::node {

// A message of an entry: its number there, and the bytes of the messages in front of it.
struct MessagePlace {
  std::uint32_t number = 0;
  std::size_t position = 0;
};

struct MessageSlice {
  std::uint32_t count = 0;
  std::size_t bytes = 0;    // with the length prefixes
  std::vector<Bytes> body;  // pieces of the entry's own buffers, in order
  MessagePlace end;
};

// From the entry's message number `skip` on: at most count_max messages and bytes_max bytes, but at least one
// message if `count_max` > 0 and the entry has one. The search for the first message begins at `known`, which is not behind it.
MessageSlice slice_messages(const Entry& entry, std::uint32_t skip, std::uint32_t count_max,
                            std::size_t bytes_max, MessagePlace known = {});
// Does the same for pieces that hold whole messages.
MessageSlice slice_messages(const std::vector<Bytes>& pieces, std::uint32_t skip, std::uint32_t count_max,
                            std::size_t bytes_max);

// Calls `visit` with each message's bytes in `body` (whole messages with their length prefixes).
void for_each_message(const std::vector<Bytes>& body, const std::function<void(std::string_view)>& visit);

}  // namespace bellwether::node
