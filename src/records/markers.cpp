#include "records/markers.hpp"

#include <string_view>
#include <utility>

#include "protocol/byte_fields.hpp"
#include "records/builder.hpp"

namespace bellwether::records {

namespace {

constexpr std::uint32_t aborted_range_bytes = 4 * sizeof(std::uint64_t);

}  // namespace

// The key is a version and the marker's type. The value is a version and the coordinator's epoch, which no client uses.
Bytes control_batch(const txn::Producer& producer, bool commits, std::uint64_t time_ms) {
  using namespace std::string_view_literals;
  constexpr std::size_t control_batch_bytes = 78;
  Message marker{.time_ms = static_cast<std::int64_t>(time_ms)};
  marker.key = commits ? "\0\0\0\1"sv : "\0\0\0\0"sv;
  marker.value = "\0\0\0\0\0\0"sv;
  BatchBuilder builder(control_batch_bytes);
  builder.add(marker);
  return std::move(builder).finish(0, {.producer_id = static_cast<std::int64_t>(producer.id),
                                       .producer_epoch = static_cast<std::int16_t>(producer.epoch),
                                       .is_transactional = true,
                                       .is_control = true});
}

Bytes write_aborted_range(const AbortedRange& range) {
  FieldWriter out;
  out.put_all(aborted_range_bytes, range.producer, range.first, range.stable, range.previous_end);
  return Bytes::of(out.take());
}

std::optional<AbortedRange> read_aborted_range(const Bytes& bytes) {
  bellwether::FieldReader in(bytes.span());
  std::uint32_t length = 0;
  AbortedRange range;
  ByteReader(in).numbers(length, range.producer, range.first, range.stable, range.previous_end);
  return in.complete() && length == aborted_range_bytes ? std::optional(range) : std::nullopt;
}

}  // namespace bellwether::records
