#include "transport/http_caller.hpp"

#include <netinet/tcp.h>
#include <openssl/err.h>

#include <algorithm>
#include <cstdlib>
#include <mutex>
#include <set>

#include "base/printable.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::transport {
namespace {

constexpr std::chrono::milliseconds server_reached_within{10'000};
constexpr std::size_t response_read_bytes = 64 * 1024UL;
// Megabytes that wait in the kernel for a slow link would look like a silent server.
constexpr int unsent_request_bytes_max = 256 * 1024;

// The process remembers which servers it has last reached through a proxy, because many callers are short-lived.
class ProxiedServers {
 public:
  bool has(const Url& server) {
    const std::lock_guard lock(mutex_);
    return addresses_.contains(to_string(server.address));
  }
  void note(const Url& server, bool is_proxied) {
    const std::lock_guard lock(mutex_);
    addresses_.erase(to_string(server.address));
    if (is_proxied) addresses_.insert(to_string(server.address));
  }

 private:
  std::mutex mutex_;
  std::set<std::string> addresses_;
};

// The list is never destroyed, because a thread may connect while the process exits.
ProxiedServers& proxied_servers() {
  static ProxiedServers& servers = *new ProxiedServers();
  return servers;
}

// Without `ca_file`, the context trusts the system's authorities, or those of the file that SSL_CERT_FILE names
// (SSL_CTX_load_verify_locations(3)). Returns null if `ca_file` has no certificate.
TlsContext verifying_context(const std::string& ca_file) {
  auto context = new_tls_context_for_other_servers();
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else if (SSL_CTX_load_verify_file(context.get(), ca_file.c_str()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return context;
}

// A body that grew by doubling would take up to three times its size.
void reserve_body(HttpResponse& response, std::size_t bytes_max) {
  const std::size_t length = std::strtoull(header_of(response, "Content-Length").c_str(), nullptr, 10);
  response.body.reserve(std::min(length, bytes_max));
}

}  // namespace

asio::awaitable<Result<HttpResponseParser>> HttpCaller::call(Request request) {
  is_late_ = is_abandoned_ = false;
  HttpResponseParser parser;
  Result<void> connected;
  if (stream_.is_open()) parser = co_await exchange(&request);
  if (parser.response().status == 0 && !is_late_) {
    connected = co_await connect();
    if (connected) parser = co_await exchange(&request);
  }
  deadline_.reset();
  // An error may be the proxy's own, and the server may be back on the direct route.
  if (const int status = parser.response().status;
      forwarder_ != nullptr && (status == 0 || (status >= 300 && status != 404)))
    proxied_servers().note(server_, false);
  // A server that refuses a request may not have read its body.
  if (!parser.is_complete() || !parser.unparsed().empty() || parser.response().status >= 300) close();
  if (is_late_ && parser.response().status == 0)
    co_return failure(std::errc::timed_out, "it does not answer in time");
  if (!connected) co_return tl::unexpected(connected.error());
  co_return parser;
}

// The route that has worked last comes first. If it was only slow, both get another attempt with the full time.
// Without TLS nothing shows that the proxy reaches the server, so the first route has the full time at once.
asio::awaitable<Result<void>> HttpCaller::connect() {
  if (!proxy_ || !*proxy_) {
    Result<void> direct = co_await connect_by(nullptr, server_reached_within);
    if (direct || proxy_ || is_abandoned_) co_return direct;
    is_late_ = false;
    co_return failure(direct.error().code, direct.error().what + ", and " + proxy_.error().what);
  }
  const Proxy& proxy = proxy_->value();
  bool is_proxied = proxied_servers().has(server_);
  Error directly;
  Error by_proxy;
  for (int attempt = 0, attempts = 2; attempt < attempts && !is_abandoned_;
       ++attempt, is_proxied = !is_proxied) {
    auto within = server_reached_within;
    if (attempt == 0 && server_.uses_tls) within = first_route_within;
    if (attempt == 1 && attempts > 2) within = second_route_within;
    const Proxy* const route = is_proxied ? &proxy : nullptr;
    Result<void> connected = co_await connect_by(route, within);
    if (connected) {
      proxied_servers().note(server_, is_proxied);
      co_return connected;
    }
    if (is_late_ && within < server_reached_within) ++attempts;
    if (is_late_) connected.error().what = "it does not answer in time";
    (is_proxied ? by_proxy : directly) = connected.error();
  }
  // The causes say more than a timeout does.
  if (!directly.what.empty() && !by_proxy.what.empty()) is_late_ = false;
  co_return failure(std::errc::host_unreachable, directly.what + "; through the proxy " +
                                                     to_string(proxy.address) + " of " + proxy.variable +
                                                     ", " + by_proxy.what);
}

asio::awaitable<Result<void>> HttpCaller::connect_by(const Proxy* proxy, std::chrono::milliseconds within) {
  close();
  is_late_ = false;
  forwarder_ = server_.uses_tls ? nullptr : proxy;
  expect_progress(std::min(silence_, within));
  Dial& dial = dial_.emplace(stream_.get_executor());
  std::string address = to_string(proxy == nullptr ? server_.address : proxy->address);
  auto dialled = co_await dial.connect(std::move(address));
  dial_.reset();
  if (!dialled || is_late_) {
    co_return failure(std::errc::host_unreachable,
                      "it cannot be reached (" + (dialled ? "" : dialled.error().message()) + ")");
  }
  set_stream_options(*dialled);
  ::setsockopt(dialled->native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_request_bytes_max,
               sizeof(int));
  stream_ = Stream(*std::move(dialled));
  if (!server_.uses_tls) co_return Result<void>();
  if (proxy != nullptr) {
    Result<void> opened = co_await open_tunnel(proxy);
    if (!opened) co_return opened;
  }
  co_return co_await start_tls();
}

// The server says nothing before TLS begins, so all input belongs to the proxy's response (RFC 9110, section 9.3.6).
asio::awaitable<Result<void>> HttpCaller::open_tunnel(const Proxy* proxy) {
  const std::string target = to_string(server_.address);
  std::string head =
      "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n" + proxy->authorization + "\r\n";
  co_await stream_.write_all(std::move(head));
  HttpResponseParser parser(false);
  std::string buffer(1024, '\0');
  while (parser.needs_input()) {
    const auto [error, size] = co_await stream_.async_read_some(asio::buffer(buffer), as_result);
    if (error) break;
    parser.add({buffer.data(), size});
  }
  const HttpResponse& response = parser.response();
  if (response.status / 100 == 2) co_return Result<void>();
  co_return failure(std::errc::host_unreachable,
                    response.status == 0
                        ? "the request for a tunnel gets no HTTP response"
                        : "a tunnel is refused with " + printable(status_text_of(response).substr(0, 80)));
}

asio::awaitable<Result<void>> HttpCaller::start_tls() {
  if (!tls_) tls_ = verifying_context(ca_file_);
  if (!tls_) {
    co_return failure(std::errc::invalid_argument,
                      "TLS fails, because " + ca_file_ + " cannot be read as certificates in PEM");
  }
  auto session = std::make_unique<TlsSession>(*tls_, stream_.socket().native_handle());
  session->dials();
  session->expect_host(server_.address.host);
  stream_.use(std::move(session));
  const std::error_code error = co_await stream_.shake_hands();
  if (!error) co_return Result<void>();
  const std::string& problem = stream_.tls()->problem;
  const std::string advice =
      stream_.tls()->verify_result() == X509_V_OK
          ? "The port has to offer TLS 1.2 or later, and must not demand a client certificate"
          : "Its certificate has to name that host, and to come from an authority " +
                (ca_file_.empty() ? "that this machine trusts or that the file in SSL_CERT_FILE has"
                                  : "in " + ca_file_);
  co_return failure(std::errc::protocol_error,
                    "TLS fails (" + (problem.empty() ? error.message() : problem) + "). " + advice);
}

// A server that refuses a request by its head may close before it has the body. Its response then says more than the
// error of the write.
asio::awaitable<void> HttpCaller::send(const Request* request) {
  const std::string origin = forwarder_ == nullptr ? "" : server_.scheme() + server_.authority;
  std::string head = request->method + " " + origin + request->target +
                     " HTTP/1.1\r\nHost: " + server_.authority +
                     "\r\nUser-Agent: bellwether-node/" BELLWETHER_VERSION "\r\n" + request->headers;
  if (forwarder_ != nullptr) head += forwarder_->authorization;
  if (!request->body.empty()) head += "Content-Length: " + std::to_string(request->body.size()) + "\r\n";
  head += "\r\n";
  expect_progress(silence_);
  co_await stream_.write_all(std::move(head));
  for (asio::const_buffer rest(request->body.data(), request->body.size()); rest.size() > 0 && !is_late_;) {
    const auto [error, size] = co_await stream_.async_write_some(rest, as_result);
    if (error) break;
    rest += size;
    expect_progress(silence_);
  }
}

asio::awaitable<HttpResponseParser> HttpCaller::exchange(const Request* request) {
  co_await send(request);
  HttpResponseParser parser;
  std::string buffer(std::min(response_read_bytes, request->response_bytes_max), '\0');
  for (std::size_t received = 0;
       parser.needs_input() && received < request->response_bytes_max && !is_late_;) {
    const auto [error, size] = co_await stream_.async_read_some(asio::buffer(buffer), as_result);
    const bool had_head = parser.response().status != 0;
    parser.add({buffer.data(), size});
    if (error == asio::error::eof) parser.end();
    if (error || (request->has_enough != nullptr && request->has_enough(parser))) break;
    if (!had_head) reserve_body(parser.response(), request->response_bytes_max);
    received += size;
    expect_progress(silence_);
  }
  co_return parser;
}

void HttpCaller::expect_progress(std::chrono::milliseconds within) {
  deadline_.emplace(stream_.get_executor(), within, [this] { end_attempt(); });
}

void HttpCaller::time_out() {
  is_abandoned_ = true;
  end_attempt();
}

void HttpCaller::end_attempt() {
  is_late_ = true;
  if (dial_) dial_->cancel();
  close();
}

void HttpCaller::close() {
  std::error_code ignored;
  stream_.close(ignored);
}

}  // namespace bellwether::transport
