// api/catalog/check_tls.hpp: the TLS handshake of an HTTPS or gRPC check. Workers do its steps, because reading
// the system's CAs or verifying a chain takes longer than the I/O thread may (docs/internals/calm.md, CA1).
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <string>

#include "api/catalog/service.hpp"
#include "service/work_service.hpp"
#include "transport/stream.hpp"

namespace bellwether::catalog {

// Returns why the handshake failed, or an empty text. Until then the caller may shut the socket down, but must
// not close it: a worker may be using its descriptor.
asio::awaitable<std::string> start_tls(transport::Stream& stream, const Check& check, std::string host,
                                       service::WorkService& workers);

}  // namespace bellwether::catalog
