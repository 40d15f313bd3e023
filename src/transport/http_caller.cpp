#include "transport/http_caller.hpp"

#include <netinet/tcp.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <map>
#include <mutex>

#include "base/printable.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::transport {
namespace {

constexpr std::chrono::milliseconds server_reached_within{10'000};
constexpr std::size_t response_read_bytes = 64 * 1024UL;
// Megabytes that wait in the kernel for a slow link would look like a silent server.
constexpr int unsent_request_bytes_max = 256 * 1024;

// A server's policy refuses a request's origin with this status, and has then not carried the request out.
constexpr int status_forbidden = 403;

enum class SelectedRoute { none, direct, proxy };

// The process remembers by which route each server has last accepted a request, because many callers are short-lived.
// The table is never destroyed, because a thread may connect while the process exits.
std::atomic<SelectedRoute>& selected_route(const Url& server) {
  static auto& mutex = *new std::mutex();
  static auto& routes = *new std::map<std::string, std::atomic<SelectedRoute>>();
  const std::lock_guard lock(mutex);
  return routes[to_string(server.address)];
}

struct RouteAttempt {
  const Proxy* route = nullptr;
  Result<HttpResponseParser> outcome = {};
  // The route has had less than the full time to connect, and has used it up.
  bool was_cut_short = false;
  std::string problem = {};

  int status() const { return outcome ? outcome->response().status : 0; }
  std::optional<HttpCaller::Objection> objection(const HttpCaller::Request& request) const {
    if (status() != 0) return request.objection_to(outcome->response());
    return HttpCaller::Objection{outcome ? "it sends no HTTP response" : outcome.error().what};
  }
};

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
  is_abandoned_ = false;
  if (proxy_ && *proxy_) co_return co_await call_by_either(&proxy_->value(), &request);
  auto outcome = co_await call_by(nullptr, server_reached_within, &request);
  if (!outcome && !proxy_) outcome.error().what += ", and " + proxy_.error().what;
  co_return outcome;
}

std::string HttpCaller::route_text(const Proxy* route) {
  if (route == nullptr) return {};
  return "through the proxy " + to_string(route->address) + " of " + route->variable + ", ";
}

// The selected route comes first, and the other one replaces it only by succeeding (LI16). A route that was only slow
// gets a second turn with the full time.
asio::awaitable<Result<HttpResponseParser>> HttpCaller::call_by_either(const Proxy* proxy,
                                                                       const Request* request) {
  std::atomic<SelectedRoute>& selected = selected_route(server_);
  std::array<RouteAttempt, 2> attempts;
  attempts.at(selected == SelectedRoute::proxy ? 0 : 1).route = proxy;
  RouteAttempt& first = attempts.front();
  const RouteAttempt& other = attempts.back();
  unreached_proxy_.clear();
  for (std::size_t turn = 0; turn < 2 * attempts.size() && !is_abandoned_; ++turn) {
    RouteAttempt& attempt = attempts.at(turn % 2);
    if (turn >= attempts.size() && !attempt.was_cut_short) continue;
    // A failure on a route that connects is usually the server's, and must not wait long for the other route.
    const bool is_only_probed = turn == 1 && has_sent_;
    auto within = server_reached_within;
    if (turn == 0 && server_.uses_tls) within = first_route_within;
    if (turn == 1 && (first.was_cut_short || is_only_probed)) within = second_route_within;
    attempt.outcome = co_await call_by(attempt.route, within, request);
    attempt.was_cut_short = is_late_ && !has_sent_ && within < server_reached_within && !is_only_probed;
    const std::optional<Objection> objection = attempt.objection(*request);
    if (!objection) selected = attempt.route == proxy ? SelectedRoute::proxy : SelectedRoute::direct;
    if (!objection || objection->holds_on_any_route) {
      response_route_ = attempt.route;
      co_return std::move(attempt.outcome);
    }
    attempt.problem = objection->what;
    // Any failure through a proxy may be the proxy's own.
    const bool is_final = request->method == "POST" || (selected == SelectedRoute::direct && turn % 2 == 0);
    if (has_sent_ && attempt.status() != status_forbidden && is_final) break;
  }
  response_route_ = first.route;
  const std::string other_route = other.route == nullptr ? "directly, " : route_text(other.route);
  const std::string other_problem = other.problem.empty() ? "" : "; " + other_route + other.problem;
  if (first.status() < 300 && (first.status() == 0 || first.route != nullptr))
    co_return failure(std::errc::host_unreachable, route_text(first.route) + first.problem + other_problem);
  if (other.route != nullptr && other.status() == 0) unreached_proxy_ = other_problem;
  co_return std::move(first.outcome);
}

asio::awaitable<Result<HttpResponseParser>> HttpCaller::call_by(const Proxy* route,
                                                                std::chrono::milliseconds within,
                                                                const Request* request) {
  is_late_ = has_sent_ = false;
  HttpResponseParser parser;
  Result<void> connected;
  if (stream_.is_open() && route_ == route) parser = co_await exchange(request);
  if (parser.response().status == 0 && !is_late_) {
    has_sent_ = false;
    connected = co_await connect_by(route, within);
    if (connected) parser = co_await exchange(request);
  }
  deadline_.reset();
  // A server that refuses a request may not have read its body.
  if (!parser.is_complete() || !parser.unparsed().empty() || parser.response().status >= 300) close();
  if (is_late_ && parser.response().status == 0)
    co_return failure(std::errc::timed_out, "it does not answer in time");
  if (!connected) co_return std::unexpected(connected.error());
  co_return parser;
}

asio::awaitable<Result<void>> HttpCaller::connect_by(const Proxy* proxy, std::chrono::milliseconds within) {
  close();
  route_ = proxy;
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
  has_sent_ = true;
  // A request without TLS goes to the proxy itself, because most proxies tunnel only to port 443.
  const bool is_forwarded = route_ != nullptr && !server_.uses_tls;
  const std::string origin = is_forwarded ? server_.scheme() + server_.authority : "";
  std::string head = request->method + " " + origin + request->target +
                     " HTTP/1.1\r\nHost: " + server_.authority +
                     "\r\nUser-Agent: bellwether-node/" BELLWETHER_VERSION "\r\n" + request->headers;
  if (is_forwarded) head += route_->authorization;
  // Google's storage requires the header for a DELETE, too.
  if (!request->body.empty() || request->method != "GET")
    head += "Content-Length: " + std::to_string(request->body.size()) + "\r\n";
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
