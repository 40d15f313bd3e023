// api/registry/routes.hpp: the table of the registry's calls.
// Threads: the I/O thread.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "api/http/request.hpp"
#include "api/registry/call.hpp"
#include "api/registry/permissions.hpp"
#include "api/registry/queries.hpp"
#include "api/registry/task.hpp"
#include "service/service.hpp"

namespace bellwether::registry {

constexpr std::string_view decode_path = "/v1/decode";

struct Route {
  struct Read {
    Checked<std::string> (*look)(const Query&);
    Cost (*cost)(const Query&);
  };
  using MakeTask = Task (*)(Call);
  using Describe = std::string (*)(service::Service&);

  http::Method method;
  // A word in braces stands for one segment, and a slash at the end for any number of segments.
  std::string_view path;
  Action action;
  // A string is a constant response.
  std::variant<std::string_view, Describe, Read, MakeTask> handler;
  // The call first reads the member's own copy of the store (SR5).
  bool may_be_stale = false;
  // The response has one schema's text, which the parameter `format` may change.
  bool has_text = false;
};

std::span<const Route> routes();

// Returns true for every path below the registry's roots, whether or not it is a call.
bool is_registry_path(std::string_view path);
// Returns null if there is no such call.
const Route* find_route(http::Method method, std::string_view path);
// Returns the value of the header Allow, or an empty text for an unknown path.
std::string allowed_methods(std::string_view path);
// Returns a call with the subject, version, id and GUID of the path, which must belong to the route.
Checked<Call> read_path(const Route& route, std::string_view path);

}  // namespace bellwether::registry
