#include "transport/client_hello.hpp"

namespace bellwether::transport {
namespace {

constexpr std::size_t record_head_bytes = 5;     // type, version, length
constexpr std::size_t handshake_head_bytes = 4;  // type, length
constexpr std::size_t records_of_hello_max = 64;

std::size_t number_in(std::string_view bytes) {
  std::size_t number = 0;
  for (const char byte : bytes) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::optional<std::size_t> bytes_to_client_hello(std::string_view start) {
  constexpr char handshake_record = 0x16, major_version = 0x03, client_hello = 0x01;
  std::size_t missing = 0;  // of the ClientHello, behind the records that were looked at
  std::size_t at = 0;
  for (std::size_t record = 0; record < records_of_hello_max; ++record) {
    const bool is_first = record == 0;
    const std::size_t looked_at = at + record_head_bytes + (is_first ? handshake_head_bytes : 0);
    if (start.size() < looked_at) return looked_at;
    const auto head = start.substr(at, record_head_bytes);
    const std::size_t size = number_in(head.substr(3));
    if (head[0] != handshake_record || head[1] != major_version || size == 0) return std::nullopt;
    if (is_first) {
      const auto handshake = start.substr(record_head_bytes, handshake_head_bytes);
      missing = handshake_head_bytes + number_in(handshake.substr(1));
      if (handshake[0] != client_hello || size < handshake_head_bytes || missing > client_hello_bytes_max)
        return std::nullopt;
    }
    at += record_head_bytes + size;
    if (size >= missing)
      return size == missing ? std::optional(at) : std::nullopt;  // nothing may share its last record
    missing -= size;
  }
  return std::nullopt;
}

}  // namespace bellwether::transport
