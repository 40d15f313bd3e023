// transport/refusal.hpp: a clear no, in the other's own language, to a connection that this node does not
// serve.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <string>

#include "protocol/packets.hpp"
#include "transport/first_byte.hpp"
#include "transport/limits.hpp"
#include "transport/stream.hpp"

namespace bellwether::transport {

// Each of these reads what has to be read, answers, and lets the other take the answer before the socket is
// closed. The stream outlives the call.
asio::awaitable<void> refuse_speech(Stream& stream, Speech speech, ConnectionLimits limits);
ErrorCode reason_to_refuse(Speech speech);  // its code, where the other's language has none
asio::awaitable<void> refuse_busy(Stream& stream, std::string first_words, ConnectionLimits limits);
// To whom packets are spoken.
asio::awaitable<void> refuse_by_packet(Stream& stream, ErrorAnswer why, ConnectionLimits limits);
// A closed node takes nothing on a connection without TLS.
asio::awaitable<void> refuse_plain(Stream& stream, Speech speech, ConnectionLimits limits);
// Returns the other side's IP address, or the unspecified one if the connection has ended.
asio::ip::address peer_address(Stream& stream);
// Returns the client id in the first Kafka request of a connection without TLS, as far as it has arrived.
std::string peek_kafka_client_id(Stream& stream);
// Returns a text such as "10.0.0.5 (Kafka client billing)". The client id may be empty.
std::string describe_client(const asio::ip::address& address, Speech speech, std::string_view client_id);

ErrorAnswer needs_tls();    // why a closed node takes nothing on a connection without TLS,
ErrorAnswer needs_login();  // and no packet on one without a login

}  // namespace bellwether::transport
