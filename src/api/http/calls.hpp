// api/http/calls.hpp: the table of this program's own calls, and which of them a request is, by its method and path.
// Errors:  a path that is none, 404; a method that the path does not take, 405 with those that it does.
// Threads: no state.
#pragma once

#include <asio/awaitable.hpp>
#include <span>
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

struct Target {
  std::string_view path;
  std::string_view query;  // what stands behind the ?
};
Target target_of(const Request& request);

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

  std::string_view path;  // a word in braces stands for one name
  Method method = Method::get;
  access::Right right;  // what it needs at a closed node; without a default, so that none is forgotten
  std::variant<AtOnce, Later> handler;
  CallInput input = {};
  Traits traits = {};
  StepName step = step_of(method, path);
};
// All that there are. HEAD goes beside GET, PUT beside POST, and OPTIONS beside all of them.
std::span<const Route> routes();

// The route is never null.
std::variant<const Route*, Refusal> resolve(const Request& request);
// Also refuses whatever the call does not apply (call_input.hpp). The route is null for a call of a front end.
std::variant<const Route*, Refusal> resolve_checked(const Request& request, bool is_of_front_end);

// Front ends serve some calls of our own API, because they have the data. Their other calls take any input.
const CallInput& hosted_input(Method method, std::string_view path);

}  // namespace bellwether::http
