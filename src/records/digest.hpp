// records/digest.hpp: tells a retry of an append from other messages under the same idempotency key (consensus.md, P3).
//
// A digest covers the keys, values and headers, in their order. It leaves out what a retry may change: the timestamps, the
// compression, the headers of tracing, a timer's time if that comes from a delay, and whether the messages are plain or a record
// batch. It is never 0. The log stores it, so every release must compute the same value.
// Threads: any.
#pragma once

#include <cstdint>

#include "base/bytes.hpp"

namespace bellwether::records {

// Each message is a u32 length and its bytes. This takes about 0.1 ms per MiB.
std::uint32_t digest_of_plain(const Bytes& messages);

// The batch must be valid. The cost is that of `cost_to_unpack`.
std::uint32_t digest_of_batch(const Bytes& batch, std::uint32_t count);

}  // namespace bellwether::records
