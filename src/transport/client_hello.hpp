// transport/client_hello.hpp: looks at the first message of TLS without taking it, so that nothing is set up for a connection
// that never sends one: OpenSSL allocates 155 KiB for nine bytes that announce a long ClientHello.
// Source:  RFC 8446, sections 4.1.2 and 5.1.
// Threads: no state.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace bellwether::transport {

constexpr std::size_t client_hello_bytes_max = 16 * 1024;

// Returns how many bytes have to be there before the next look: as many as `start` has if that begins with a whole ClientHello.
// Returns nullopt if it begins with anything else, or if the ClientHello is too long.
std::optional<std::size_t> bytes_to_client_hello(std::string_view start);

}  // namespace bellwether::transport
