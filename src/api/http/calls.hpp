// api/http/calls.hpp: the table of this program's own calls, and which of them a request is, by its method and path.
// Errors:  a path that is none, 404; a method that the path does not take, 405 with those that it does.
// Threads: no state.
#pragma once

#include <asio/awaitable.hpp>
#include <span>
#include <string_view>
#include <variant>

#include "access/grant.hpp"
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

// Returns the name under which the time for a call is counted, such as "GET /v1/status" or "GET /v1/logs/*/messages".
StepName step_of(Method method, std::string_view path);

struct Route {
  using AtOnce = Response (*)(const Target& target, service::Service& service);
  // A handler that takes its time. It may change the manner in which its response is sent.
  using Later = asio::awaitable<Response> (*)(Request request, Manner& manner, Exchange& exchange);
  struct Traits {
    bool is_probe = false;     // load balancers ask it
    bool has_verbose = false;  // ?verbose tells more
    bool needs_body = true;    // if it is a POST or a PUT
    // Every token may ask, and the handler looks at what it allows.
    bool judges_grant = false;
    // Query parameters that are not in this list are reported (ignored_parameters.hpp), unless it is null.
    const char* parameters = nullptr;
  };

  std::string_view path;  // a word in braces stands for one name
  Method method = Method::get;
  access::Right right;  // what it needs at a closed node; without a default, so that none is forgotten
  std::variant<AtOnce, Later> handler;
  Traits traits = {};
  StepName step = step_of(method, path);
};
// All that there are. HEAD goes beside GET, PUT beside POST, and OPTIONS beside all of them.
std::span<const Route> routes();

// The route is never null.
std::variant<const Route*, Refusal> resolve(const Request& request);

}  // namespace bellwether::http
