// records/compression.hpp: the four codecs that Kafka's clients use, each with its own library.
// Threads: any.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "records/batch.hpp"

namespace bellwether::records {

// Returns `plain` in the form of the codec that Kafka's brokers write, which every client reads.
std::string compress(Compression compression, std::string_view plain);

// Returns the decompressed contents of `packed`. Concatenated streams or frames are decoded as one. Snappy
// may be raw, as librdkafka sends it, or in the chunked format of Java's library (xerial).
// Errors: `message_size` as soon as the output exceeds `bytes_max`; `bad_message` for invalid input.
Result<std::string> decompress(Compression compression, std::string_view packed, std::size_t bytes_max);

// Like `decompress`, but passes the contents to `visit` and returns its result. The thread reuses their buffer, so
// `visit` must not keep them, nor call this function.
Result<std::size_t> visit_decompressed(Compression compression, std::string_view packed,
                                       std::size_t bytes_max,
                                       const std::function<Result<std::size_t>(std::string_view)>& visit);

// Returns an upper bound on the codec's expansion: the output bytes per input byte.
std::size_t growth_max(Compression compression);

// Returns `bad_message` for valid lz4 data that would block Kafka's Java consumer forever. That client reads
// only the first frame, and supports neither dictionaries nor blocks that depend on earlier blocks.
Result<void> check_lz4_for_java(std::string_view packed);

// Returns a copy of the lz4 `frame` with a correct header checksum. In message format 0, clients compute this
// checksum over the wrong bytes, as Kafka itself once did (KIP-57).
std::string with_mended_lz4_header(std::string_view frame);

}  // namespace bellwether::records
