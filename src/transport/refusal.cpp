#include "transport/refusal.hpp"

#include <array>
#include <string>
#include <utility>

#include "access/grant.hpp"
#include "protocol/codec.hpp"
#include "protocol/error_answer.hpp"
#include "protocol/limits.hpp"
#include "protocol/plain_json.hpp"
#include "transport/coroutine.hpp"
#include "transport/discard.hpp"
#include "transport/network.hpp"

namespace bellwether::transport {
namespace {

constexpr std::size_t late_bytes_max = 1 * limits::mib;

std::string error_line(ErrorCode code, std::string message, std::string hint) {
  return encode(Packet(refusal(code, std::move(message), std::move(hint)))).header;
}

std::string unavailable(const Packet& why, bool has_body) {
  const std::string body = json_of(why);
  return "HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/json\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\nRetry-After: 1\r\nConnection: close\r\n\r\n" +
         (has_body ? body : std::string());
}

// A fatal alert, handshake_failure, in a record of TLS 1.2: every version reads that.
std::string tls_alert() {
  constexpr std::array<char, 7> record = {0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x28};
  return std::string(record.begin(), record.end());
}

// RFC 9113, section 7
enum class Http2Error : char { enhance_your_calm = 0xb, inadequate_security = 0xc, http_1_1_required = 0xd };

// Empty settings, with which a server has to begin, and GOAWAY. Clients of gRPC show the text.
std::string go_away(Http2Error error, std::string_view why) {
  constexpr std::size_t numbers_bytes = 8;  // the last stream, 0, and the error
  std::string frames(9 + 9 + numbers_bytes, '\0');
  frames[3] = 4;  // SETTINGS
  frames[9 + 2] = static_cast<char>(numbers_bytes + why.size());
  frames[9 + 3] = 7;  // GOAWAY
  frames.back() = static_cast<char>(error);
  return frames += why;
}

std::string refusal_of(Speech speech) {
  switch (speech) {
    case Speech::tls:
      return tls_alert();
    case Speech::syslog:
      return error_line(ErrorCode::not_built, "this port does not take syslog", "send JSON packets");
    case Speech::http:
      return error_line(ErrorCode::not_built, "this port does not speak HTTP", "send JSON packets");
    case Speech::http2:
      return go_away(Http2Error::http_1_1_required, "this port does not speak HTTP/2");
    case Speech::kafka:
    case Speech::dns:
      return {};
    case Speech::packets:
    case Speech::unknown:
      break;
  }
  return error_line(ErrorCode::bad_packet,
                    "the first byte starts neither a packet nor HTTP, TLS, syslog or Kafka",
                    R"(a packet is one line of JSON, for example {"type":"status"})");
}

// Sends `text` and this side's end, and leaves the other side the time to read it.
asio::awaitable<void> say_and_end(Stream& stream, std::string text, ConnectionLimits limits) {
  const Deadline deadline(stream, limits.linger_within);
  const std::error_code error = co_await stream.write_all(std::move(text));
  if (error) co_return;
  co_await stream.end_output();
  ReadTurns::Turn turn(stream.get_executor());
  co_await discard_input(stream, turn, late_bytes_max);
}

}  // namespace

ErrorCode reason_to_refuse(Speech speech) {
  return speech == Speech::packets || speech == Speech::unknown ? ErrorCode::bad_packet
                                                                : ErrorCode::not_built;
}

asio::awaitable<void> refuse_speech(Stream& stream, Speech speech, ConnectionLimits limits) {
  std::string text = refusal_of(speech);
  co_await say_and_end(stream, std::move(text), limits);
}

asio::awaitable<void> refuse_busy(Stream& stream, std::string first_words, ConnectionLimits limits) {
  const Packet why = refusal(ErrorCode::busy, "this node has reached its connection limit",
                             "try again later, or ask another member");
  const auto speech = recognise(first_words).speech;
  // A client of Kafka would take the first four bytes of any text for a length, and reserve gigabytes (KAFKA-4090).
  if (speech == Speech::kafka || speech == Speech::dns) co_return;
  const bool has_body = !first_words.starts_with("HEAD ");
  std::string text = speech == Speech::http ? unavailable(why, has_body) : encode(why).header;
  if (speech == Speech::http2)
    text = go_away(Http2Error::enhance_your_calm, "this node has reached its connection limit");
  co_await say_and_end(stream, std::move(text), limits);
}

asio::awaitable<void> refuse_plain(Stream& stream, Speech speech, ConnectionLimits limits) {
  if (speech == Speech::kafka) co_return;
  const ErrorAnswer why = needs_tls();
  const Packet packet = why;
  std::string text =
      speech == Speech::http2 ? go_away(Http2Error::inadequate_security, why.message) : encode(packet).header;
  co_await say_and_end(stream, std::move(text), limits);
}

asio::ip::address peer_address(Stream& stream) {
  std::error_code unknown;
  return plain(stream.socket().remote_endpoint(unknown).address());
}

// The id follows the request's length, API key, version and correlation id, and its own length of two bytes.
std::string peek_kafka_client_id(Stream& stream) {
  constexpr std::size_t id_at = 14;
  std::string start(stream.seen());
  std::array<char, id_at + access::name_bytes_max> more{};
  std::error_code ignored;
  if (stream.socket().available(ignored) > 0)
    start.append(more.data(),
                 stream.socket().receive(asio::buffer(more), Stream::Socket::message_peek, ignored));
  if (start.size() <= id_at || start[id_at - 2] != 0) return {};
  return start.substr(id_at, static_cast<unsigned char>(start[id_at - 1]));
}

std::string describe_client(const asio::ip::address& address, Speech speech, std::string_view client_id) {
  // The names are in the order of Speech.
  constexpr std::array protocols = {"native", "HTTP", "gRPC", "syslog",
                                    "Kafka",  "DNS",  "TLS",  "unknown protocol"};
  return address.to_string() + " (" + protocols.at(static_cast<std::size_t>(speech)) +
         (client_id.empty() ? "" : " client " + access::as_name(client_id)) + ")";
}

ErrorAnswer needs_tls() {
  return refusal(ErrorCode::refused, "this cluster requires TLS and authentication",
                 "pass --token FILE to a program, or --secret FILE to a node (while a cluster is being "
                 "secured, the nodes with the secret also need --allow-open)");
}

ErrorAnswer needs_login() {
  return refusal(ErrorCode::refused, "this cluster requires authentication",
                 R"(send {"type":"login","token":"..."} first; bellwetherctl token makes a token)");
}

asio::awaitable<void> refuse_by_packet(Stream& stream, ErrorAnswer why, ConnectionLimits limits) {
  const Packet packet = std::move(why);
  std::string text = encode(packet).header;
  co_await say_and_end(stream, std::move(text), limits);
}

}  // namespace bellwether::transport
