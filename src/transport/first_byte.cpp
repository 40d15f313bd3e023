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
  if (is_kafka_request(start)) return {0, Speech::kafka};
  const std::size_t at = start.find_first_not_of(" \t\r\n");
  if (at == std::string_view::npos) return {start.size(), std::nullopt};
  const std::string_view text = start.substr(at);
  if (text.size() < http2_begins.size() && http2_begins.starts_with(text)) return {at, std::nullopt, true};
  return {at, speech_of(text)};
}

}  // namespace bellwether::transport
