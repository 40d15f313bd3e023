#include "api/consul/call_names.hpp"

#include <algorithm>
#include <array>

#include "api/http/query_names.hpp"

namespace bellwether::consul {
namespace {

// The first name that fits a call is taken.
constexpr auto names_of_calls = std::to_array<std::string_view>({
    "PUT /v1/kv/",
    "GET /v1/kv/?keys",
    "GET /v1/kv/?lines",
    "GET /v1/kv/?recurse",
    "GET /v1/kv/",
    "DELETE /v1/kv/?recurse",
    "DELETE /v1/kv/",
    "PUT /v1/txn",
    "PUT /v1/session/create",
    "PUT /v1/session/renew/",
    "PUT /v1/session/destroy/",
    "GET /v1/session/info/",
    "GET /v1/session/list",
    "GET /v1/session/node/",
    "PUT /v1/agent/service/register",
    "PUT /v1/agent/service/deregister/",
    "PUT /v1/agent/service/maintenance/",
    "PUT /v1/agent/check/register",
    "PUT /v1/agent/check/deregister/",
    "PUT /v1/agent/check/pass/",
    "PUT /v1/agent/check/warn/",
    "PUT /v1/agent/check/fail/",
    "PUT /v1/agent/check/update/",
    "PUT /v1/agent/maintenance",
    "PUT /v1/catalog/register",
    "PUT /v1/catalog/deregister",
    "GET /v1/agent/self",
    "GET /v1/agent/members",
    "GET /v1/agent/services",
    "GET /v1/agent/checks",
    "GET /v1/agent/service/",
    "GET /v1/agent/health/service/",
    "GET /v1/catalog/datacenters",
    "GET /v1/catalog/nodes",
    "GET /v1/catalog/node/",
    "GET /v1/catalog/services",
    "GET /v1/catalog/service/",
    "GET /v1/health/node/",
    "GET /v1/health/state/",
    "GET /v1/health/checks/",
    "GET /v1/health/service/",
    "GET /v1/status/leader",
    "GET /v1/status/peers",
    "PUT /v1/hosts/",
    "DELETE /v1/hosts/",
    "GET /v1/hosts",
    "GET /v1/services",
    "GET /v1/locks",
    "GET /v1/leases",
});

std::string_view word_for(http::Method method) {
  if (method == http::Method::put) return "PUT";
  return method == http::Method::remove ? "DELETE" : "GET";
}

}  // namespace

CallNames::CallNames() {
  for (const std::string_view name : names_of_calls) {
    const std::size_t path = name.find('/');
    const std::size_t mark = std::min(name.find('?'), name.size());
    calls_.push_back({name.substr(0, path - 1), name.substr(path, mark - path),
                      name.substr(std::min(mark + 1, name.size())), StepName(name)});
  }
}

void CallNames::begin(http::Method method, const http::Target& target) const {
  if (const Call* call = find(method, target)) call->name.begin();
}

std::string CallNames::route_of(http::Method method, const http::Target& target) const {
  const Call* call = find(method, target);
  return call == nullptr ? std::string() : std::string(call->path) + (call->path.ends_with('/') ? "*" : "");
}

const CallNames::Call* CallNames::find(http::Method method, const http::Target& target) const {
  // Only the calls for keys and hosts share a path. Of the others, old clients send some as a GET that are a PUT.
  const bool shares_path = target.path.starts_with("/v1/kv/") || target.path.starts_with("/v1/hosts/");
  const auto call = std::ranges::find_if(calls_, [&](const Call& one) {
    if (shares_path && one.method != word_for(method)) return false;
    const bool has_path =
        one.path.ends_with('/') ? target.path.starts_with(one.path) : target.path == one.path;
    return has_path && (one.parameter.empty() || http::query_value(target.query, one.parameter));
  });
  return call == calls_.end() ? nullptr : &*call;
}

}  // namespace bellwether::consul
