#include "api/catalog/check_tls.hpp"

#include <array>
#include <functional>
#include <memory>
#include <utility>

#include "transport/tls_settings.hpp"

namespace bellwether::catalog {
namespace {

using transport::TlsSession;

X509_STORE* system_authorities() {
  static const transport::TlsContext owner = [] {
    auto context = transport::new_tls_context(TLS_client_method(), TLS1_2_VERSION);
    SSL_CTX_set_default_verify_paths(context.get());
    return context;
  }();
  return SSL_CTX_get_cert_store(owner.get());
}

std::unique_ptr<TlsSession> new_session(const Check& check, const std::string& host, int descriptor) {
  const auto context = transport::new_tls_context_for_other_servers();
  if (!check.tls_skips_verify) {
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    SSL_CTX_set1_cert_store(context.get(), system_authorities());
  }
  constexpr std::array<unsigned char, 3> http2 = {2, 'h', '2'};
  if (check.kind == Check::Kind::grpc) SSL_CTX_set_alpn_protos(context.get(), http2.data(), http2.size());
  auto session = std::make_unique<TlsSession>(*context, descriptor);
  session->dials();
  session->expect_host(check.tls_server_name.empty() ? host : check.tls_server_name);
  return session;
}

const char* advice_on_certificate(long verify_result) {
  switch (verify_result) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return ". Renew it, or correct the member's clock";
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return ". Set TLSServerName to a name in the certificate";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return ". Its CA is unknown: add that to the member's system and restart the member, or set "
             "TLSSkipVerify";
    default:
      return "";
  }
}

// The work may refer to the caller's variables, because a node joins its workers before it destroys coroutines.
asio::awaitable<void> on_worker(service::WorkService& workers, const std::function<void()>& work) {
  transport::Wakeup wakeup(co_await asio::this_coro::executor);
  bool is_done = false;
  workers.put_aside([&] { return work(), true; },
                    [&](bool) {
                      is_done = true;
                      wakeup.notify();
                    });
  while (!is_done) co_await wakeup.wait();
}

}  // namespace

asio::awaitable<std::string> start_tls(transport::Stream& stream, const Check& check, std::string host,
                                       service::WorkService& workers) {
  std::unique_ptr<TlsSession> session;
  TlsSession::Step step;
  const std::function<void()> next_step = [&, descriptor = stream.socket().native_handle()] {
    if (!session) session = new_session(check, host, descriptor);
    step = session->shake_hands();
  };
  stream.non_blocking(true, step.error);
  while (!step.error) {
    co_await on_worker(workers, next_step);
    if (step.wait == TlsSession::Wait::nothing) break;
    step.error = co_await stream.wait(step.wait);
  }
  if (step.error) {
    std::string why = session && !session->problem.empty() ? session->problem : step.error.message();
    if (why == "wrong version number") why += ". The port does not seem to use TLS";
    if (session && !check.tls_skips_verify) why += advice_on_certificate(session->verify_result());
    co_return "the TLS handshake failed: " + why;
  }
  stream.use(std::move(session));
  co_return std::string();
}

}  // namespace bellwether::catalog
