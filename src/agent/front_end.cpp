#include "agent/front_end.hpp"

#include <asio/this_coro.hpp>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>

#include "api/consul/not_built.hpp"
#include "base/printable.hpp"
#include "transport/coroutine.hpp"
#include "transport/credential_problems.hpp"

namespace bellwether::agent {
namespace {

// Consul's agent sends a change to its servers before it responds, and programs look their own service up at once.
constexpr std::chrono::seconds change_announced_within{1};

bool is_local(std::string_view path) { return path.starts_with("/v1/agent/") && path != "/v1/agent/members"; }

// Returns null for a method that none of Consul's calls takes. The server drops the body of a response to HEAD.
const char* forwarded_method(http::Method method) {
  if (method == http::Method::get || method == http::Method::head) return "GET";
  if (method == http::Method::put) return "PUT";
  return method == http::Method::remove ? "DELETE" : nullptr;
}

// Without the query, only the path and the headers are judged. The members know their datacenter better.
std::optional<http::Response> refuse_unsupported(const http::Request& request, std::string_view path) {
  const auto unsupported = [path](const char* instead) {
    return consul::refuse(501, std::string(path) + " is not supported: " + instead);
  };
  if (path == "/v1/agent/reload")
    return unsupported("SIGHUP, or systemctl reload, makes the agent read --config-dir");
  if (path == "/v1/agent/leave") return unsupported("SIGINT makes the agent leave");
  if (path == "/v1/agent/metrics" || path == "/v1/agent/host" || path == "/v1/agent/monitor")
    return unsupported("an agent reports on itself at /readyz?verbose and in its log");
  return consul::refuse_not_built(request, {path, {}}, {});
}

std::optional<transport::HostAndPort> dns_address_of(const Options& options) {
  if (options.dns_port == 0) return std::nullopt;
  return transport::HostAndPort{options.listen.host, options.dns_port};
}

// An invalid index or wait is left to whoever answers the call.
consul::Waiting waiting_of(const http::Request& request) {
  const auto read = consul::read_waiting(http::target_of(request).query);
  const auto* waiting = std::get_if<consul::Waiting>(&read);
  const bool is_read = request.method == http::Method::get || request.method == http::Method::head;
  return waiting != nullptr && is_read ? *waiting : consul::Waiting();
}

http::Response refuse_session(const HostProblem& obstacle) {
  if (!is_refusal(obstacle.reason)) return no_leader(obstacle.what);
  return consul::refuse(500, "Missing node registration: " + obstacle.what);
}

// The cluster may refuse the default token only because its successor is unreadable.
FrontEnd::OnResponse naming_unusable_file(const std::string& path, FrontEnd::OnResponse done) {
  return [&path, done = std::move(done)](http::Response response) {
    if (response.status == 403) response.body += transport::CredentialProblems::of_process().remark(path);
    done(std::move(response));
  };
}

}  // namespace

FrontEnd::FrontEnd(const Options& options, service::Service& service, const LocalStore& store,
                   Cluster& cluster, Announcer& announcer, Tokens& tokens)
    : options_(options),
      store_(store),
      announcer_(announcer),
      local_(service, {}, dns_address_of(options)),
      tokens_(tokens),
      forwarder_(cluster) {}

Subscription FrontEnd::answer(const http::Request& request, asio::any_io_executor executor, OnResponse done) {
  const std::string_view path = http::target_of(request).path;
  std::optional<std::string> token = tokens_.token_of(request);
  std::optional<http::Response> refusal = refuse_unsupported(request, path);
  if (!local_.has(path)) {
    refusal = consul::refuse(404, "this is an agent, which serves only Consul's API; ask a member, such as " +
                                      options_.seeds.front() + ", for " + printable(path));
  } else if (!refusal && forwarded_method(request.method) == nullptr) {
    refusal = consul::refuse(405, "Consul's calls take GET, PUT or DELETE");
    refusal->allowed = "GET, HEAD, PUT, DELETE";
  } else if (!token) {
    refusal = consul::refuse(403, "Permission denied");
  }
  if (refusal) return done(*std::move(refusal)), nullptr;

  Call call{request, token.value_or(""), false, waiting_of(request), {}, {}, std::move(done)};
  if (call.token.empty() && !tokens_.default_token().empty()) {
    call.token = tokens_.default_token();
    call.has_default_token = true;
    call.done = naming_unusable_file(options_.default_token_file, std::move(call.done));
  }
  const auto query = call.waiting.index > 0 ? std::make_shared<Query>() : nullptr;
  call.query = query;
  if (query) call.cancellation = query->cancellation;
  transport::start_coroutine(executor,
                             is_local(path) ? answer_locally(std::move(call)) : forward(std::move(call)));
  return query;
}

asio::awaitable<void> FrontEnd::answer_locally(Call call) {
  const auto executor = co_await asio::this_coro::executor;
  auto grant = co_await tokens_.grant_of(std::move(call.token));
  if (!grant) co_return call.done(std::move(grant.error()));
  call.request.grant = *std::move(grant);
  if (const std::string_view path = http::target_of(call.request).path; consul::AgentCalls::has(path)) {
    const bool is_registration = path == "/v1/agent/service/register" || path == "/v1/agent/check/register";
    call.done = [this, executor, is_registration, done = std::move(call.done)](http::Response response) {
      transport::start_coroutine(executor,
                                 respond_when_announced(std::move(response), is_registration, done));
    };
  }
  local_.set_ttl_min(std::chrono::milliseconds(store_.notes().session_ttl_min_ms));
  Subscription waiting = local_.answer(call.request, executor, std::move(call.done));
  if (const auto query = call.query.lock()) query->local = std::move(waiting);
}

asio::awaitable<void> FrontEnd::respond_when_announced(http::Response response, bool is_registration,
                                                       OnResponse done) {
  if (response.status == 200) co_await announcer_.until_announced(change_announced_within);
  if (const std::string why = announcer_.why_name_is_taken();
      response.status == 200 && is_registration && !why.empty())
    response =
        consul::refuse(500, "the agent keeps this registration, but the cluster does not list it: " + why);
  done(std::move(response));
}

asio::awaitable<void> FrontEnd::forward(Call call) {
  const http::Target target = http::target_of(call.request);
  client::HttpCall forwarded;
  forwarded.method = forwarded_method(call.request.method);
  // The token goes into a header, and only with TLS.
  forwarded.target = without_parameters(
      std::string(target.path) + (target.query.empty() ? "" : "?") + std::string(target.query), {"token"});
  forwarded.body = call.request.body();
  forwarded.traceparent = call.request.header("traceparent");
  forwarded.token = std::move(call.token);
  if (target.path == "/v1/session/create") {
    forwarded.body = with_default_node(std::move(forwarded.body), options_.node_name);
    // A program that starts with its agent would otherwise find its host missing.
    if (!may_end_with_host(forwarded.body, options_.node_name)) {
      co_await announcer_.until_announced(Cluster::member_within);
    } else if (const auto obstacle = co_await announcer_.until_sessions_allowed(Cluster::member_within)) {
      co_return call.done(refuse_session(*obstacle));
    }
  }
  FormerTokens::Send send = [this, &call](client::HttpCall next) {
    return forwarder_.forward(std::move(next), call.waiting, call.cancellation);
  };
  auto sending = call.has_default_token && !tokens_.former().is_empty()
                     ? tokens_.former().forward(std::move(forwarded), std::move(send))
                     : send(std::move(forwarded));
  call.done(co_await std::move(sending));
}

}  // namespace bellwether::agent
