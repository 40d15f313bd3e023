// transport/tls_settings.hpp: what all TLS connections of this project have in common (SC11).
// Threads: the I/O thread.
#pragma once

#include <openssl/ssl.h>

#include <memory>

#include "access/openssl_types.hpp"

namespace bellwether::transport {

using TlsContext = std::unique_ptr<SSL_CTX, access::Freed<SSL_CTX_free>>;

// Ephemeral keys only, so that recorded traffic stays unreadable even if the secret leaks later. No compression, no
// renegotiation, no early data and no session tickets: each of them has brought weaknesses, and a full handshake costs a node a
// third of a millisecond.
TlsContext new_tls_context(const SSL_METHOD* side, int oldest_version);
// Returns a client's context for servers other than nodes, which may need more curves and older ciphers.
TlsContext new_tls_context_for_other_servers();

}  // namespace bellwether::transport
