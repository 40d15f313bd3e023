// transport/http_caller.hpp: calls another server by HTTP/1.1, with or without TLS, and keeps the connection for the
// next call. It follows no redirect.
// Errors:  a clause about the server that begins with "it" or "TLS". The code is timed_out if the server was silent.
// Threads: the one that runs the executor. One call is in flight at a time.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "transport/dial.hpp"
#include "transport/http_response.hpp"
#include "transport/proxy.hpp"
#include "transport/stream.hpp"
#include "transport/tls_settings.hpp"
#include "transport/url.hpp"

namespace bellwether::transport {

class HttpCaller {
 public:
  // A firewall may drop packets silently, so two routes first get only these times.
  static constexpr std::chrono::milliseconds first_route_within{2'000};
  static constexpr std::chrono::milliseconds second_route_within{4'000};

  struct Objection {
    // The clause begins with "it".
    std::string what;
    // The server itself has refused the request, for a reason that has nothing to do with the route.
    bool holds_on_any_route = false;
  };
  struct Request {
    std::string method;
    std::string target;
    // Each line ends with CRLF. call() adds Host, User-Agent and Content-Length.
    std::string headers = {};
    Bytes body = {};
    std::size_t response_bytes_max = 0;
    // The rest of the response is not awaited once this function returns true.
    bool (*has_enough)(const HttpResponseParser&) = nullptr;
    // Returns nullopt if the response is a success. A caller that allows a proxy needs this function.
    std::function<std::optional<Objection>(const HttpResponse&)> objection_to = {};
  };

  // A call fails when no byte has moved for `silence`.
  HttpCaller(const asio::any_io_executor& executor, Url server, std::chrono::milliseconds silence)
      : server_(std::move(server)), silence_(silence), stream_(executor) {}

  // The server's certificate has to come from an authority in this file, instead of one that the system trusts.
  void trust_only(std::string ca_file) { ca_file_ = std::move(ca_file); }
  // The environment's proxy becomes the caller's second route (LI16).
  void allow_proxy() { proxy_ = proxy_for(server_); }
  // Returns how much longer a call may take because of a proxy that does not work.
  std::chrono::milliseconds detour_max() const {
    return proxy_ && *proxy_ ? first_route_within + second_route_within : std::chrono::milliseconds(0);
  }

  // Returns what has arrived, which may be incomplete or malformed. If a kept connection turns out to be closed, the
  // request is sent again, so it has to be idempotent.
  asio::awaitable<Result<HttpResponseParser>> call(Request request);
  // Takes a clause about the last response, and adds the proxy's part in it, if there is one.
  std::string with_routes(const std::string& what) const {
    return route_text(response_route_) + what + unreached_proxy_;
  }
  // Ends the call in flight, as if the server had been silent for too long.
  void time_out();
  void close();

 private:
  static std::string route_text(const Proxy* route);
  // A null route is the direct one.
  asio::awaitable<Result<HttpResponseParser>> call_by(const Proxy* route, std::chrono::milliseconds within,
                                                      const Request* request);
  asio::awaitable<Result<HttpResponseParser>> call_by_either(const Proxy* proxy, const Request* request);
  asio::awaitable<Result<void>> connect_by(const Proxy* proxy, std::chrono::milliseconds within);
  asio::awaitable<Result<void>> open_tunnel(const Proxy* proxy);
  asio::awaitable<Result<void>> start_tls();
  void end_attempt();
  asio::awaitable<void> send(const Request* request);
  asio::awaitable<HttpResponseParser> exchange(const Request* request);
  void expect_progress(std::chrono::milliseconds within);

  const Url server_;
  const std::chrono::milliseconds silence_;
  std::string ca_file_;
  TlsContext tls_;
  Stream stream_;
  std::optional<Dial> dial_;
  std::optional<Deadline> deadline_;
  Result<std::optional<Proxy>> proxy_;
  // The connection leads through this proxy.
  const Proxy* route_ = nullptr;
  const Proxy* response_route_ = nullptr;
  // The text says why the proxy was no way around the last response.
  std::string unreached_proxy_;
  bool is_late_ = false;
  // The last attempt has begun to send its request.
  bool has_sent_ = false;
  // The owner has called time_out(), so no other route is tried.
  bool is_abandoned_ = false;
};

}  // namespace bellwether::transport
