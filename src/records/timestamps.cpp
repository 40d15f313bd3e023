#include "records/timestamps.hpp"

#include <algorithm>
#include <string_view>

#include "records/batch.hpp"
#include "records/fields.hpp"

namespace bellwether::records {

// Every member passes every record through this loop, so all calls in it are inlined.
[[gnu::flatten]] static std::int64_t greatest_among(FieldReader messages, const BatchHeader& header) {
  std::int64_t greatest_ms = no_time;
  // Each record's place depends on the one before it, so without a prefetch each would wait for a cache miss.
  constexpr std::size_t prefetched_bytes = 1024;
  constexpr std::size_t cache_line_bytes = 64;
  const std::string_view all = messages.rest();
  std::size_t ahead = 0;
  for (std::uint32_t left = header.count; left > 0 && messages.is_good(); --left) {
    const std::size_t at = all.size() - messages.rest().size();
    const std::size_t end = std::min(all.size(), at + prefetched_bytes);
    for (ahead = std::max(ahead, at); ahead < end; ahead += cache_line_bytes) __builtin_prefetch(&all[ahead]);
    FieldReader fields(messages.bytes(messages.varint()));
    fields.bytes(1);
    // The addition is unsigned, because timestamps from a client can make it overflow.
    const auto time_ms =
        static_cast<std::uint64_t>(header.base_time_ms) + static_cast<std::uint64_t>(fields.varint());
    greatest_ms = std::max(greatest_ms, static_cast<std::int64_t>(time_ms));
  }
  return greatest_ms;
}

std::optional<std::int64_t> greatest_timestamp(std::span<const std::byte> batch) {
  const auto header = read_header(batch);
  if (!header) return no_time;
  if (header->has_one_time) return header->max_time_ms;
  // Some clients do not set the header's maximum, so it is trusted only where that saves decompression.
  if (header->compression == Compression::none)
    return greatest_among(FieldReader(text_of(batch.subspan(batch_header_bytes))), *header);
  return header->max_time_ms >= header->base_time_ms ? std::optional(header->max_time_ms) : std::nullopt;
}

}  // namespace bellwether::records
