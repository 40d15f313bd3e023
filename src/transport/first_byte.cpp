#include "transport/first_byte.hpp"

#include <algorithm>
#include <array>

namespace bellwether::transport {
namespace {

constexpr char tls_handshake = 0x16;
constexpr std::string_view http2_begins = "PRI";

// RFC 3164's names of the months. Every method of HTTP is in upper case.
bool begins_with_month(std::string_view text) {
  constexpr std::array<std::string_view, 12> months = {"Jan ", "Feb ", "Mar ", "Apr ", "May ", "Jun ",
                                                       "Jul ", "Aug ", "Sep ", "Oct ", "Nov ", "Dec "};
  return std::ranges::any_of(months, [&](std::string_view month) { return text.starts_with(month); });
}

// A request begins with four bytes of length, the highest first, and two that name its call. Only a Produce, which is call 0, may
// have from 16 to 100 MiB.
bool is_kafka_request(std::string_view start) {
  if (start.starts_with('\0')) return true;
  return start.size() >= 6 && static_cast<unsigned char>(start[0]) <= 6 && start[4] == '\0' &&
         start[5] == '\0';
}

// A DNS query by TCP begins with two bytes of length, an id, flags and four counts (docs/internals/dns.md).
constexpr std::size_t dns_start_bytes = 14;

// Returns false as soon as one byte rules a query out. A query has one question, no answer, an authority only
// for IXFR, and at most two additional records.
bool may_be_dns_query(std::string_view start) {
  constexpr std::string_view counts("\0\1\0\0\0", 5);
  constexpr int query_bytes_min = 17;
  constexpr int response_and_opcode = 0xf8;
  const auto byte = [&](std::size_t at, int missing) {
    return at < start.size() ? static_cast<unsigned char>(start[at]) : missing;
  };
  return byte(0, 0xff) <= 8 && byte(0, 0) * 256 + byte(1, 0xff) >= query_bytes_min &&
         (byte(4, 0) & response_and_opcode) == 0 &&
         (start.size() < 6 || counts.starts_with(start.substr(6, counts.size()))) && byte(11, 0) <= 1 &&
         byte(12, 0) == 0 && byte(13, 0) <= 2;
}

Speech speech_of(std::string_view text) {
  const char first = text.front();
  if (first == '{') return Speech::packets;
  if (begins_with_month(text)) return Speech::syslog;
  if (text.starts_with(http2_begins)) return Speech::http2;
  if (first >= 'A' && first <= 'Z') return Speech::http;
  if (first == '<' || (first >= '0' && first <= '9')) return Speech::syslog;
  if (first == tls_handshake) return Speech::tls;
  return Speech::unknown;
}

}  // namespace

FirstByte recognise(std::string_view start) {
  if (may_be_dns_query(start))
    return start.size() < dns_start_bytes ? FirstByte{0, std::nullopt, true} : FirstByte{0, Speech::dns};
  if (is_kafka_request(start)) return {0, Speech::kafka};
  const std::size_t at = start.find_first_not_of(" \t\r\n");
  if (at == std::string_view::npos) return {start.size(), std::nullopt};
  const std::string_view text = start.substr(at);
  if (text.size() < http2_begins.size() && http2_begins.starts_with(text)) return {at, std::nullopt, true};
  return {at, speech_of(text)};
}

}  // namespace bellwether::transport
