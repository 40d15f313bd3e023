#include "api/consul/not_built.hpp"

#include <algorithm>
#include <array>

#include "api/consul/kv_query.hpp"

namespace bellwether::consul {
namespace {

struct MissingCalls {
  // The calls with this path, and those below it.
  std::string_view path;
  std::string_view instead;
};

constexpr std::string_view by_ctl = "bellwetherctl manages the members";
constexpr std::string_view no_mesh = "there is no service mesh";
constexpr std::string_view by_tokens = "bellwetherctl creates the tokens of a secured cluster";
constexpr std::string_view by_metrics = "a node reports on itself at /metrics and /v1/status, and in its log";
constexpr std::string_view one_cluster = "there is one datacenter, without namespaces, partitions or peers";

constexpr auto missing_calls = std::to_array<MissingCalls>({
    {"/v1/acl", by_tokens},
    {"/v1/agent/connect", no_mesh},
    {"/v1/agent/force-leave", by_ctl},
    {"/v1/agent/host", by_metrics},
    {"/v1/agent/join", by_ctl},
    {"/v1/agent/leave", by_ctl},
    {"/v1/agent/metrics", by_metrics},
    {"/v1/agent/monitor", by_metrics},
    {"/v1/agent/reload", "a node reads its settings when it starts"},
    {"/v1/agent/token", by_tokens},
    {"/v1/agent/version", by_metrics},
    {"/v1/catalog/connect", no_mesh},
    {"/v1/catalog/gateway-services", no_mesh},
    {"/v1/catalog/node-services", "/v1/catalog/node/NODE lists the services of a member"},
    {"/v1/config", no_mesh},
    {"/v1/connect", no_mesh},
    {"/v1/coordinate", "/v1/members shows the round-trip time to each member"},
    {"/v1/discovery-chain", no_mesh},
    {"/v1/event", "append a message to /v1/messages, or change a key"},
    {"/v1/health/connect", no_mesh},
    {"/v1/health/ingress", no_mesh},
    {"/v1/namespace", one_cluster},
    {"/v1/namespaces", one_cluster},
    {"/v1/operator", by_ctl},
    {"/v1/partition", one_cluster},
    {"/v1/partitions", one_cluster},
    {"/v1/peering", one_cluster},
    {"/v1/peerings", one_cluster},
    {"/v1/query", "ask /v1/health/service/NAME with a filter"},
    {"/v1/snapshot", "use bellwetherctl backup"},
});

const MissingCalls* missing_calls_at(std::string_view path) {
  const auto* found = std::ranges::find_if(missing_calls, [&](const MissingCalls& calls) {
    return path.starts_with(calls.path) &&
           (path.size() == calls.path.size() || path[calls.path.size()] == '/');
  });
  return found == missing_calls.end() ? nullptr : found;
}

struct Scope {
  std::string_view parameter;
  std::string_view header;
  std::string_view shown_header;
  std::string_view plural;
};
constexpr std::array<Scope, 2> scopes = {
    {{"ns", "x-consul-namespace", "X-Consul-Namespace", "Namespaces"},
     {"partition", "x-consul-partition", "X-Consul-Partition", "Partitions"}}};

// The status and the words are those of a Consul without the feature, which programs look for.
std::optional<http::Response> refuse_scope(const http::Request& request, std::string_view query,
                                           const Scope& scope) {
  const auto is_other = [](std::string_view name) {
    return !name.empty() && !http::is_same_word(name, "default");
  };
  const auto refusal = [&](std::string_view kind, std::string_view name) {
    return refuse(400, "Invalid " + std::string(kind) + ": \"" + std::string(name) + "\" - " +
                           std::string(scope.plural) +
                           " are a Consul Enterprise feature, and are not supported");
  };
  if (is_other(request.header(scope.header))) return refusal("header", scope.shown_header);
  if (is_other(parameter(query, scope.parameter))) return refusal("query parameter", scope.parameter);
  return std::nullopt;
}

}  // namespace

bool is_call_not_built(std::string_view path) { return missing_calls_at(path) != nullptr; }

std::optional<http::Response> refuse_datacenter(std::string_view requested, const std::string& own) {
  if (requested.empty() || http::is_same_word(requested, own)) return std::nullopt;
  return refuse(500,
                "No path to datacenter: there is one, " + own + "; the nodes' --datacenter sets its name");
}

std::optional<http::Response> refuse_not_built(const http::Request& request, const http::Target& target,
                                               const std::string& datacenter) {
  if (const MissingCalls* calls = missing_calls_at(target.path))
    return refuse(501, std::string(calls->path) + " is not supported: " + std::string(calls->instead));
  for (const Scope& scope : scopes) {
    if (auto refusal = refuse_scope(request, target.query, scope)) return refusal;
  }
  if (target.query.empty()) return std::nullopt;
  // An agent answers these calls by itself, whatever datacenter its client is set up for.
  const bool is_local = target.path.starts_with("/v1/agent/") || target.path == "/v1/catalog/datacenters";
  if (auto refusal = refuse_datacenter(is_local ? "" : parameter(target.query, "dc"), datacenter))
    return refusal;
  if (!parameter(target.query, "peer").empty())
    return refuse(501, "peer is not supported: " + std::string(one_cluster));
  if (!parameter(target.query, "hash").empty())
    return refuse(501, "hash is not supported: wait for a change by index");
  return std::nullopt;
}

}  // namespace bellwether::consul
