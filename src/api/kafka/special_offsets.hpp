// api/kafka/special_offsets.hpp: negative committed offsets, which Kafka returns as they were committed. kafkajs commits -2 for "earliest".
// The store has only real offsets, and readers by HTTP share them (LG9). So such an offset stands in front of the metadata:
//
//   the bytes 0xff 0xfe, the offset in decimal, a blank, the client's metadata
//
// No UTF-8 text begins like that. Metadata that does gets the same front, whatever its offset, and so comes back unchanged.
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "state/readers.hpp"

namespace bellwether::kafka {

struct CommittedOffset {
  std::int64_t offset = 0;
  std::string_view metadata;
};

// Returns the text to store, or nullopt if the offset and the metadata can be stored as they are.
std::optional<std::string> special_text_for(const CommittedOffset& committed);
// The metadata points into the place.
CommittedOffset committed_offset_in(const state::Place& place);

}  // namespace bellwether::kafka
