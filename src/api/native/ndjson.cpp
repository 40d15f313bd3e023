#include "api/native/ndjson.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <memory>
#include <utility>

#include "api/http/limits.hpp"
#include "base/little_endian.hpp"
#include "protocol/text_lines.hpp"

namespace bellwether::http {
namespace {

template <typename Visit>
void for_each_message(std::string_view body, Visit visit) {
  for (std::size_t at = 0; at < body.size();) {
    const auto end = std::min(body.find('\n', at), body.size());
    const auto place = at == 0 ? LinePlace::first : LinePlace::later;
    const auto message = message_in_line(body.substr(at, end - at), place);
    if (!message.empty()) visit(message);
    at = end + 1;
  }
}

}  // namespace

std::variant<Lines, Refusal> split_lines(std::string_view body) {
  if (auto other = other_encoding_of(body))
    return refuse(415, ErrorCode::bad_packet, std::move(other->what), std::move(other->hint));
  Lines lines;
  std::size_t bytes = 0;
  for_each_message(body, [&](std::string_view message) {
    lines.count += 1;
    bytes += limits::message_prefix_bytes + message.size();
  });
  if (lines.count == 0) return refuse(400, ErrorCode::bad_packet, "there is no line in the body");
  if (bytes > limits::body_bytes_max + limits::message_prefix_bytes) {
    return refuse(413, ErrorCode::too_large, "these lines are over 8 MiB, each with 4 bytes for its length",
                  "split them into several requests");
  }
  std::shared_ptr<std::byte[]> buffer(new std::byte[bytes]);
  std::byte* at = buffer.get();
  for_each_message(body, [&](std::string_view message) {
    store_little_endian(at, static_cast<std::uint32_t>(message.size()));
    std::memcpy(at + limits::message_prefix_bytes, message.data(), message.size());
    at += limits::message_prefix_bytes + message.size();
  });
  const std::span<const std::byte> whole(buffer.get(), bytes);
  lines.messages = Bytes(std::move(buffer), whole);
  return lines;
}

}  // namespace bellwether::http
