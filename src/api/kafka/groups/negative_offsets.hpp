// api/kafka/groups/negative_offsets.hpp: stores negative committed offsets, which Kafka returns unchanged. kafkajs
// commits -2 for "earliest". The store holds only real offsets, which HTTP consumers share (LG9). So a
// negative offset is stored as a prefix of the metadata:
//
//   the bytes 0xff 0xfe, the offset in decimal, a space, the client's metadata
//
// No UTF-8 text starts like that. Metadata that does always gets the prefix, so it is returned unchanged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "state/consumer_groups.hpp"

namespace bellwether::kafka {

struct SignedOffset {
  std::int64_t offset = 0;
  std::string_view metadata;
};

// Returns the metadata to store, or nullopt if the offset and the metadata can be stored as they are.
std::optional<std::string> encode_negative_offset(const SignedOffset& committed);
// The returned metadata points into `stored`.
SignedOffset committed_offset_in(const state::CommittedOffset& stored);

}  // namespace bellwether::kafka
