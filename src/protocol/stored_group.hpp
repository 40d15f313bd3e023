// protocol/stored_group.hpp: a decided group of one part, as its readers get it out of an entry.
// Threads: immutable once made.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "protocol/ids.hpp"

namespace bellwether {

struct StoredGroup {
  PartId part{};
  Offset offset = 0;        // of its first message
  std::uint32_t count = 0;  // messages
  // The bytes are one record batch of Kafka's. Otherwise each message is a u32 length and its bytes.
  bool is_record_batch = false;
  Index index = 0;            // of its entry
  std::uint64_t time_ms = 0;  // of its entry
  Bytes bytes;

  Offset next() const { return offset + count; }
};

}  // namespace bellwether
