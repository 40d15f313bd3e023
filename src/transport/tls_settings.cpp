#include "transport/tls_settings.hpp"

namespace bellwether::transport {

TlsContext new_tls_context(const SSL_METHOD* side, int oldest_version) {
  TlsContext context(access::made(SSL_CTX_new(side)));
  access::done(static_cast<int>(SSL_CTX_set_min_proto_version(context.get(), oldest_version)));
  access::done(SSL_CTX_set_cipher_list(context.get(),
                                       "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:"
                                       "ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305:"
                                       "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384"));
  access::done(SSL_CTX_set_ciphersuites(
      context.get(), "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256:TLS_AES_256_GCM_SHA384"));
  access::done(static_cast<int>(SSL_CTX_set1_groups_list(context.get(), "X25519:P-256")));
  // Many clients close without a word. Packets, HTTP and syslog all know by themselves whether something is whole.
  SSL_CTX_set_options(context.get(), SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                         SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  access::done(SSL_CTX_set_num_tickets(context.get(), 0));
  // A repeated write may come from another address, and idle connections give their buffers back. Without AUTO_RETRY a read
  // returns after each record that holds no data, so that nobody can keep it busy with such records.
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                      SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_clear_mode(context.get(), SSL_MODE_AUTO_RETRY);
  return context;
}

TlsContext new_tls_context_for_other_servers() {
  auto context = new_tls_context(TLS_client_method(), TLS1_2_VERSION);
  // TLS 1.2 also refuses a certificate whose curve the client has not offered.
  SSL_CTX_set1_groups_list(context.get(), "X25519:P-256:P-384:P-521");
  SSL_CTX_set_cipher_list(context.get(), "DEFAULT");
  return context;
}

}  // namespace bellwether::transport
