#include "records/message_forms.hpp"

#include "base/little_endian.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_message.hpp"
#include "records/values.hpp"

namespace bellwether::records {
namespace {

// A message of this size fits into the body that a client accepts, together with its length fields and the
// small messages before it.
constexpr std::size_t detailed_bytes_max = limits::peer_body_bytes_max - 2 * limits::mib;

void append_plain(std::string& body, std::string_view value) {
  std::byte length[records::plain_length_bytes];
  store_little_endian(length, static_cast<std::uint32_t>(value.size()));
  body.append(reinterpret_cast<const char*>(length), sizeof length).append(value);
}

std::size_t bytes_of_message(const Message& message) {
  std::size_t bytes = message.value.value_or("").size() + message.key.value_or("").size();
  for (const Header& header : message.headers) bytes += header.name.size() + header.value.value_or("").size();
  return bytes;
}

}  // namespace

bool fits_into_packet(const Message& message) {
  return message.value.value_or("").size() <= value_bytes_max &&
         bytes_of_message(message) <= detailed_bytes_max;
}

void append_message_value(std::string& body, const Unpacked& batch, std::uint32_t position) {
  const std::string_view value = batch.value(position).value_or("");
  if (value.size() <= value_bytes_max) return append_plain(body, value);
  append_plain(body, too_long(value.size()));
}

void append_detailed_message(std::string& body, const Unpacked& batch, std::uint32_t position) {
  const Message stored = batch.message(position);
  TopicMessage shown{.value = stored.value, .key = stored.key};
  if (stored.time_ms >= 0) shown.own_time_ms = static_cast<std::uint64_t>(stored.time_ms);
  shown.headers.reserve(stored.headers.size());
  for (const Header& header : stored.headers) shown.headers.push_back({header.name, header.value});
  if (fits_into_packet(stored)) return append_detailed(body, shown);
  const std::size_t value_bytes = stored.value.value_or("").size();
  const std::string sentence =
      too_long(value_bytes > value_bytes_max ? value_bytes : bytes_of_message(stored));
  append_detailed(body, {.value = sentence});
}

}  // namespace bellwether::records
