// transport/tls_session.hpp: TLS over one socket, a step at a time. OpenSSL works on the socket's own descriptor and never
// waits: a step says what to wait for before it is repeated. So an operation that was cancelled can simply be made again.
// Source:  RFC 8446 and RFC 5246, by OpenSSL 3.
// Errors:  an std::error_code; the end that the other side announced, or that just came, is asio::error::eof.
// Threads: the I/O thread.
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <asio/buffer.hpp>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <system_error>

#include "access/mark.hpp"
#include "access/proof.hpp"

namespace bellwether::transport {

class TlsSession {
 public:
  enum class Wait { nothing, input, output };  // what has to come before the step is repeated
  struct Step {
    std::size_t bytes = 0;
    Wait wait = Wait::nothing;
    std::error_code error = {};
  };

  TlsSession(SSL_CTX& context, int descriptor);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  void accepts() { SSL_set_accept_state(ssl_.get()); }  // one of the two comes first
  void dials() { SSL_set_connect_state(ssl_.get()); }
  // Names the host in the handshake, which fails unless the certificate is for that name or IP address. The context has to verify
  // its peers.
  void expect_host(const std::string& host);
  Step shake_hands();
  // Returns X509_V_OK, or what is wrong with the peer's certificate.
  long verify_result() const { return SSL_get_verify_result(ssl_.get()); }

  // Reads until the buffer is full or nothing more has arrived: a record has 16 KiB at most, and to hand over one at a time
  // would turn large batches into small ones.
  Step read(std::span<std::byte> into);
  Step peek();  // one byte, which stays

  // Encrypts and writes what fits into the socket, up to 1 MiB. If this step has to wait, the next one begins with the same
  // bytes, perhaps at another address and with more behind them.
  Step write(std::span<const asio::const_buffer> buffers);

  // From now on OpenSSL reads ahead, which saves system calls. Not before a login, because whoever has not logged in could
  // make it work through thousands of small records in one step.
  void trust();

  // Announces the end of what this side sends. Clients with OpenSSL 3 take a missing announcement for an error. Returns what it
  // has to wait for before it is repeated.
  Wait say_end();

  using Exported = std::array<unsigned char, access::exported_bytes>;
  Exported exported() const;  // for proofs; after the handshake
  X509* certificate_of_client() const {
    return SSL_get0_peer_certificate(ssl_.get());
  }                                   // null: it has shown none
  bool speaks_to_bellwether() const;  // the two agreed on the protocol `bellwether/1`

  // The authority that a node has shown, or that this node has shown to whoever dialled.
  access::Mark authority{};
  bool has_paused_to_verify = false;
  std::string problem;  // why the handshake failed, in words; empty if nothing is known

 private:
  Step result_of(int status);

  std::unique_ptr<SSL, access::Freed<SSL_free>> ssl_;
  bool has_said_end_ = false;
};

constexpr std::string_view bellwether_protocol = "bellwether/1";  // by ALPN (RFC 7301)

}  // namespace bellwether::transport
