#include "api/http/request_span.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace bellwether::http {

tracing::Span span_of(const Request& request, const TraceParent& parent, std::string_view route,
                      std::chrono::steady_clock::time_point began) {
  // These stand in the order of Method.
  constexpr std::array methods = {"GET", "HEAD", "POST", "PUT", "DELETE", "OPTIONS", "_OTHER"};
  static_assert(methods.size() == static_cast<std::size_t>(Method::other) + 1);
  const char* method = methods[static_cast<std::size_t>(request.method)];
  std::string name = request.method == Method::other ? "HTTP" : method;
  if (!route.empty()) name.append(" ").append(route);
  const auto passed = std::chrono::steady_clock::now() - began;
  tracing::Span span(parent, tracing::Kind::server, std::move(name), tracing::Clock::now() - passed);
  span.set("http.request.method", method);
  if (!route.empty()) span.set("http.route", route);
  span.set("url.scheme", request.is_by_tls ? "https" : "http");
  span.set("client.address", request.client);
  return span;
}

// A status of 4xx is the client's mistake, and no failure of the server's span.
void note_status(tracing::Span& span, int status) {
  span.set("http.response.status_code", static_cast<std::uint64_t>(status));
  if (status >= 500) span.fail(std::to_string(status));
}

}  // namespace bellwether::http
