// api/http/front_end.hpp: what answers calls in the way of another server, for programs that were written for that one.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "access/grant.hpp"
#include "api/http/limits.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "base/lifetime.hpp"

namespace bellwether::transport {
class Admission;
}

namespace bellwether::http {

class FrontEnd {
 public:
  using OnResponse = std::function<void(Response)>;

  virtual ~FrontEnd() = default;
  virtual bool has(std::string_view path) const = 0;
  // Calls `done` once, at once or later, with the response. The request is there until this returns. Returns null, unless
  // the answer may take minutes: then letting go of what is returned gives the call up.
  [[nodiscard]] virtual Subscription answer(const Request& request, asio::any_io_executor executor,
                                            OnResponse done) = 0;

  // Returns the pattern of the request's path for the name of its span, or an empty text if there is no such call. It has nothing
  // in it that a client chooses.
  virtual std::string route_of(const Request&) const { return {}; }

  // What a closed node asks for before answer() is called: a token, or nothing. answer() judges the grant of the token.
  virtual access::Right right_for(std::string_view path) const = 0;
  // Returns the protocol's name for the audit line of a 403, or an empty text if this front end writes that line itself.
  virtual std::string_view audited_protocol(std::string_view /*path*/) const { return "HTTP"; }
  // A longer body is refused by the head of its request, before any of it is kept.
  virtual std::size_t body_bytes_max(std::string_view) const { return limits::body_bytes_max; }
  // Returns what large bodies wait for, or null if they share the memory of key writes. A front end whose calls can wait
  // for seconds has its own admission, so that they hold up no put (docs/internals/backpressure.md).
  virtual transport::Admission* admission_for(std::string_view /*path*/) { return nullptr; }
  // Returns how long a call waits at a node that has restarted and is no member yet. This is for clients that neither
  // retry a 503 nor try another member.
  virtual std::chrono::milliseconds membership_timeout(std::string_view /*path*/) const { return {}; }
  // Puts a refusal into the words that the clients of this front end understand. Its status is 401 if the call lacks a
  // valid token, and 503 if its token cannot be verified at the moment.
  virtual void reword(const Request& request, Refusal& refusal) const = 0;
};

}  // namespace bellwether::http
