#include "records/digest.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <span>
#include <vector>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "records/timer_records.hpp"
#include "records/unpacked.hpp"

namespace bellwether::records {
namespace {

// No length is as large as these two markers.
constexpr std::uint32_t null_marker = 0xffff'ffff;
constexpr std::uint32_t details_marker = 0xffff'fffe;

std::uint32_t shortened(std::uint64_t sum) { return std::max(static_cast<std::uint32_t>(sum), 1U); }

void add_number(Checksum& sum, std::uint32_t number) {
  std::array<std::byte, sizeof number> bytes{};
  store_little_endian(bytes.data(), number);
  sum.add(bytes);
}

void add_field(Checksum& sum, OptionalBytes field) {
  add_number(sum, field ? static_cast<std::uint32_t>(field->size()) : null_marker);
  if (field) sum.add(std::as_bytes(std::span(*field)));
}

bool is_of_tracing(const Header& header) {
  return header.name == "traceparent" || header.name == "tracestate";
}

}  // namespace

std::uint32_t digest_of_plain(const Bytes& messages) { return shortened(Checksum::of(messages.span(), 0)); }

// A message that has only a value adds the same bytes as a plain one.
std::uint32_t digest_of_batch(const Bytes& batch, std::uint32_t count) {
  const Unpacked unpacked(batch, count);
  Checksum sum(0);
  for (std::uint32_t position = 0; position < unpacked.count(); ++position) {
    Message message = unpacked.message(position);
    std::erase_if(message.headers, is_of_tracing);
    if (last_header(message, delay_header))
      std::erase_if(message.headers, [](const Header& header) { return header.name == due_header; });
    if (message.key || !message.headers.empty()) {
      add_number(sum, details_marker);
      add_field(sum, message.key);
      add_number(sum, static_cast<std::uint32_t>(message.headers.size()));
    }
    for (const Header& header : message.headers) {
      add_field(sum, header.name);
      add_field(sum, header.value);
    }
    add_field(sum, message.value);
  }
  return shortened(sum.value());
}

}  // namespace bellwether::records
