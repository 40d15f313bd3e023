// api/http/routes.hpp: what the server knows about the calls that it gives to handlers instead of a front end.
// Errors:  404 for an unknown path; 405, with the allowed methods, for a method that the path does not take.
// Threads: no state.
#pragma once

#include <asio/awaitable.hpp>
#include <cstddef>
#include <string_view>
#include <variant>

#include "access/grant.hpp"
#include "api/http/call_input.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "base/step_name.hpp"

namespace bellwether::service {
class Service;
}

namespace bellwether::http {

class Exchange;

// Returns "DELETE" for every method that no route has.
std::string_view name_of(Method method);
// Returns the name under which the time for a call is counted, such as "GET /v1/status" or "DELETE /v1/transactions/*".
StepName step_of(Method method, std::string_view path);

struct Route {
  using AtOnce = Response (*)(const Target& target, service::Service& service);
  // A handler that takes its time. It may change the manner in which its response is sent.
  using Later = asio::awaitable<Response> (*)(Request request, Manner& manner, Exchange& exchange);
  struct Traits {
    bool is_probe = false;     // load balancers ask it
    bool has_verbose = false;  // ?verbose tells more
    // Every token may ask, and the handler looks at what it allows.
    bool judges_grant = false;
  };

  // A word in braces stands for one name.
  std::string_view path;
  Method method = Method::get;
  // A secured node requires this permission. It has no default, so that none is forgotten.
  access::Right right;
  std::variant<AtOnce, Later> handler;
  CallInput input = {};
  Traits traits = {};
  StepName step = {};
};

class Routes {
 public:
  virtual ~Routes() = default;

  // The route is never null.
  virtual std::variant<const Route*, Refusal> resolve(const Request& request) const = 0;
  // Also refuses whatever the call does not apply (call_input.hpp). The route is null for a call of a front end.
  virtual std::variant<const Route*, Refusal> resolve_checked(const Request& request,
                                                              bool is_of_front_end) const = 0;
  virtual std::size_t body_bytes_max(std::string_view path) const = 0;
};

}  // namespace bellwether::http
