#include "api/native/calls.hpp"

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <asio/this_coro.hpp>
#include <asio/use_awaitable.hpp>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "api/dashboard/files.hpp"
#include "api/http/exchange.hpp"
#include "api/http/limits.hpp"
#include "api/http/query_names.hpp"
#include "api/native/append_call.hpp"
#include "api/native/elections_text.hpp"
#include "api/native/login_calls.hpp"
#include "api/native/message_pieces.hpp"
#include "api/native/openapi.hpp"
#include "api/native/problems_call.hpp"
#include "api/native/revision_call.hpp"
#include "api/native/tokens_text.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "api/native/topics/group_routes.hpp"
#include "api/native/topics/job_routes.hpp"
#include "api/native/topics/redrive_route.hpp"
#include "api/native/topics/timer_routes.hpp"
#include "api/native/topics/topic_routes.hpp"
#include "api/native/transaction_calls.hpp"
#include "service/service.hpp"

namespace bellwether::http {
namespace {

using access::Right;
using service::Service;

constexpr const char* plain_text = "text/plain; charset=utf-8";

Response json_response(std::string text) { return {200, "application/json", std::move(text), {}}; }

Response health(const Target&, Service&) { return {200, plain_text, "ok\n", {}}; }
Response members(const Target&, Service& service) { return response_of(service.members()); }
Response leader(const Target&, Service& service) { return response_of(service.leader()); }
Response elections(const Target&, Service& service) { return json_response(json_of(service.elections())); }
Response description(const Target&, Service&) { return json_response(std::string(openapi())); }

asio::awaitable<Response> status(Request request, Manner& /*manner*/, Exchange& exchange) {
  co_return response_of(service::status_for(request.grant.get(), exchange.service().status()));
}

asio::awaitable<Response> tokens(Request /*request*/, Manner& /*manner*/, Exchange& exchange) {
  co_return json_response(json_of(exchange.service().tokens(), exchange.keyring().get()));
}

asio::awaitable<Response> own_token(Request request, Manner& /*manner*/, Exchange& /*exchange*/) {
  co_return json_response(permissions_json(request.grant));
}

asio::awaitable<Response> scrape(Request, Manner&, Exchange& exchange) {
  Service& service = exchange.service();
  Response response{200, "text/plain; version=0.0.4; charset=utf-8", service.metrics(), {}};
  // The node's own series and the copy of all partitions' offsets are too much for one step (CA1).
  const StepName step = StepName::current();
  const auto executor = co_await asio::this_coro::executor;
  co_await asio::post(executor, asio::use_awaitable);
  step.begin();
  if (!exchange.is_open()) co_return response;
  Service::LogMetrics of_logs = service.log_metrics(exchange.grant());
  if (!of_logs.text) co_return response;
  const auto monitor = service.problems();
  auto of_problems = monitor ? monitor->metrics_for(exchange.grant(), of_logs.cost) : nullptr;
  // The text may have megabytes, so the worker also joins its parts.
  auto write = [front = std::move(response.body), text = std::move(of_logs.text),
                back = std::move(of_problems)] { return front + text() + (back ? back() : ""); };
  const auto whole = std::make_shared<std::string>();
  Exchange::Question question = [&](Service::OnAnswered done) {
    service.workers().run(of_logs.cost, std::move(write), [whole, done = std::move(done)](std::string text) {
      *whole = std::move(text);
      done(Done{});
    });
  };
  co_await exchange.ask(std::move(question));
  response.body = std::move(*whole);
  co_return response;
}

// One word, as a probe shows it; or each check in a line.
Response readiness(const Target& target, Service& service) {
  const auto checks = service.readiness();
  std::string reason;
  std::string listed;
  for (const auto& check : checks) {
    if (!check.passed && reason.empty()) reason = check.reason;
    listed += (check.passed ? "[+]" : "[-]") + check.name + (check.passed ? " ok" : ": " + check.what) + "\n";
  }
  const bool is_ready = reason.empty();
  const std::string verdict = (is_ready ? std::string("ready") : reason) + "\n";
  const bool is_verbose = query_value(target.query, "verbose").has_value();
  return {is_ready ? 200 : 503, plain_text, is_verbose ? listed + verdict : verdict, {}};
}

Response page(const Target& target, Service&) {
  const dashboard::File* file = dashboard::find(target.path);
  if (file == nullptr) {
    return response_of(refuse(404, ErrorCode::unknown_type, "there is nothing at " + std::string(target.path),
                              "GET / is the dashboard"));
  }
  Response response{200, std::string(file->type), std::string(file->text), {}};
  response.is_page = true;
  return response;
}

// The steps of these calls are labels of metrics, and metrics keep their names so that users' dashboards go on working.
const std::map<std::string_view, std::string_view> paths_in_metrics = {
    {"/dashboard/{file}", "/dashboard/"},
    {"/v1/topics", "/v1/logs"},
    {"/v1/topics/{topic}", "/v1/logs/*"},
    {"/v1/topics/{topic}/messages", "/v1/logs/*/messages"},
    {"/v1/groups", "/v1/readers"},
    {"/v1/groups/{group}", "/v1/readers/*"},
    {"/v1/groups/{group}/{topic}", "/v1/readers/*/*"},
};

using Body = CallInput::Body;

constexpr CallInput any_input{.is_tolerant = true};
constexpr Route::Traits judges_grant{.judges_grant = true};

constexpr CallInput messages_body(std::string_view parameters, std::string_view advice = {}) {
  return {.parameters = parameters, .body = Body::required, .advice = advice};
}

constexpr CallInput json_body(std::string_view fields) { return {.fields = fields, .body = Body::required}; }

Route worker_route(std::string_view path, std::string_view parameters) {
  return {path, Method::post, Right::token, call_jobs, {parameters}, judges_grant};
}

std::vector<Route> with_steps(std::vector<Route> routes) {
  for (Route& route : routes) {
    const auto label = paths_in_metrics.find(route.path);
    route.step = step_of(route.method, label == paths_in_metrics.end() ? route.path : label->second);
  }
  return routes;
}

// tests/unit/api/http/openapi_test.cpp compares this table with openapi.json.
const std::vector<Route> all = with_steps({
    Route{"/healthz", Method::get, Right::none, health, any_input, {.is_probe = true}},
    Route{"/readyz", Method::get, Right::none, readiness, any_input, {.is_probe = true, .has_verbose = true}},
    Route{"/metrics", Method::get, Right::token, scrape, any_input},
    Route{"/v1/status", Method::get, Right::token, status},
    Route{"/v1/members", Method::get, Right::token, members},
    Route{"/v1/leader", Method::get, Right::token, leader},
    Route{
        "/v1/problems", Method::get, Right::token, list_problems, {"topic,group,after,scope"}, judges_grant},
    Route{"/v1/silences", Method::put, Right::operate, change_silence, {"kind,subject,for,pause,reason"}},
    Route{"/v1/silences", Method::remove, Right::operate, change_silence, {"kind,subject"}},
    Route{"/v1/revision", Method::put, Right::operate, raise_revision, {"to"}},
    Route{"/v1/messages",
          Method::get,
          Right::view,
          read_messages,
          {.parameters = "offset,since,limit,follow",
           .advice = "it takes offset, since, limit and follow; /v1/topics/messages/messages takes more"}},
    Route{
        "/v1/messages", Method::post, Right::append, append_messages,
        messages_body("lines", "it takes lines; /v1/topics/messages/messages also takes partition and key")},
    Route{"/api/v1/log",
          Method::post,
          Right::append,
          append_log_line,
          {.body = Body::required, .is_tolerant = true}},
    Route{"/v1/openapi.json", Method::get, Right::token, description},
    Route{"/v1/elections", Method::get, Right::token, elections},
    Route{"/v1/tokens", Method::get, Right::operate, tokens},
    Route{"/v1/token", Method::get, Right::token, own_token},
    Route{login_path, Method::get, Right::none, describe_login},
    Route{login_path, Method::post, Right::none, relay_login, json_body(login_fields)},
    Route{"/", Method::get, Right::none, page, any_input},
    Route{"/dashboard/{file}", Method::get, Right::none, page, any_input},
    Route{"/v1/producers", Method::post, Right::append, register_producer},
    Route{"/v1/transactions",
          Method::get,
          Right::token,
          list_transactions,
          {"local,limit,topic"},
          judges_grant},
    Route{"/v1/transactions/{id}", Method::remove, Right::token, abort_transaction, {}, judges_grant},
    Route{"/v1/topics", Method::get, Right::token, list_logs, {"local,brief"}, judges_grant},
    Route{"/v1/topics/{topic}", Method::get, Right::token, show_log, {"local,brief,defaults"}, judges_grant},
    Route{"/v1/topics/{topic}",
          Method::put,
          Right::token,
          put_log,
          {"brief,defaults", topic_fields, Body::optional},
          judges_grant},
    Route{"/v1/topics/{topic}",
          Method::remove,
          Right::manage,
          remove_log,
          {.advice = "it can only delete the whole topic"}},
    Route{"/v1/topics/{topic}/records",
          Method::remove,
          Right::manage,
          empty_topic,
          {.advice = "it can only delete all messages of the topic"}},
    Route{"/v1/topics/{topic}/messages",
          Method::get,
          Right::view,
          read_log_messages,
          {"offset,since,group,partition,limit,follow,key,contains,before,value_bytes,topic_id,local,"
           "uncommitted"}},
    Route{
        "/v1/topics/{topic}/messages", Method::post, Right::append, append_to_log,
        messages_body("lines,partition,key",
                      "it takes lines, partition, key; delay, at and id belong to /v1/topics/TOPIC/timers")},
    Route{"/v1/topics/{topic}/records", Method::post, Right::append, append_records,
          messages_body("partition")},
    Route{"/v1/topics/{topic}/timers", Method::post, Right::append, set_timers,
          messages_body("delay,at,id,key,lines")},
    Route{"/v1/topics/{topic}/timers", Method::remove, Right::append, cancel_timer, {"id"}},
    Route{"/v1/groups", Method::get, Right::token, list_readers, {"local,leader,permissions"}, judges_grant},
    Route{"/v1/groups/{group}",
          Method::get,
          Right::token,
          show_reader,
          {"local,jobs,idle,leader,permissions"},
          judges_grant},
    Route{"/v1/groups/{group}", Method::put, Right::token, configure_group, json_body(group_fields),
          judges_grant},
    Route{"/v1/groups/{group}",
          Method::remove,
          Right::token,
          remove_reader,
          {.advice = "it can only delete the whole group; DELETE /v1/groups/GROUP/TOPIC spares other topics"},
          judges_grant},
    Route{"/v1/groups/{group}/{topic}",
          Method::remove,
          Right::token,
          remove_group_offsets,
          {.advice = "it can only delete the offsets of all partitions"},
          judges_grant},
    Route{"/v1/groups/{group}/{topic}", Method::put, Right::token, move_reader, json_body(offset_fields),
          judges_grant},
    worker_route("/v1/groups/{group}/{topic}/take", "limit,wait"),
    worker_route("/v1/groups/{group}/{topic}/accept", "receipt"),
    worker_route("/v1/groups/{group}/{topic}/release", "receipt,reason,delay,unstarted"),
    worker_route("/v1/groups/{group}/{topic}/reject", "receipt,reason"),
    worker_route("/v1/groups/{group}/{topic}/renew", "receipt"),
    worker_route("/v1/groups/{group}/{topic}/claim", "holder,for"),
    Route{"/v1/redrives/{group}",
          Method::post,
          Right::token,
          redrive_group,
          {"limit,dry_run,force"},
          judges_grant},
});

struct HostedCall {
  std::string_view path;
  Method method = Method::get;
  CallInput input;
};

// Consul's front end applies `token`, `dc` and `pretty` to all of its calls.
constexpr CallInput overview_input{"limit,stale,token,dc,pretty"};

constexpr std::array hosted = {
    HostedCall{"/v1/decode", Method::post, {"local", "values", Body::required}},
    HostedCall{"/v1/services", Method::get, overview_input},
    HostedCall{"/v1/hosts", Method::get, overview_input},
    HostedCall{"/v1/locks", Method::get, {"limit,etcd,encoded,stale,token,dc,pretty"}},
    HostedCall{"/v1/leases", Method::get, {"limit,encoded,stale,token,dc,pretty"}},
    HostedCall{"/v1/hosts/{name}",
               Method::put,
               {.parameters = "address,former,token,dc,pretty", .body = Body::optional}},
    HostedCall{"/v1/hosts/{name}", Method::remove, {"address,sessions,token,dc,pretty"}},
};

// A PUT of a file, by curl -T, is the same as a POST here.
bool serves(Method listed, Method sent) {
  return listed == sent || (listed == Method::get && sent == Method::head) ||
         (listed == Method::post && sent == Method::put);
}

// A word in braces stands for any one name, an empty one too. Whether there is such a thing is looked up when the call is answered.
bool fits(std::string_view path, std::string_view pattern) {
  for (auto brace = pattern.find('{'); brace != std::string_view::npos; brace = pattern.find('{')) {
    if (!path.starts_with(pattern.substr(0, brace))) return false;
    path.remove_prefix(std::min(path.find('/', brace), path.size()));
    pattern.remove_prefix(pattern.find('}') + 1);
  }
  return path == pattern;
}

// Returns the path of the routes that `path` belongs to, or `path` itself if there is none.
std::string_view pattern_of(std::string_view path) {
  const auto route = std::ranges::find_if(all, [path](const Route& one) { return fits(path, one.path); });
  return route == all.end() ? path : route->path;
}

std::string allowed_at(std::string_view path) {
  std::string methods = "OPTIONS";
  for (const Route& route : all) {
    if (route.path == path || path == "*") {
      const std::string_view name = route.method == Method::get    ? "GET, HEAD"
                                    : route.method == Method::post ? "POST, PUT"
                                                                   : name_of(route.method);
      if (methods.find(name) == std::string::npos) methods.insert(0, std::string(name) + ", ");
    }
  }
  return methods;
}

Response options(const Target& target, Service&) {
  return {204, {}, {}, allowed_at(pattern_of(target.path))};
}

// Every path takes OPTIONS. Its time is counted as the session's own.
const Route options_route{"*", Method::options, Right::none, options, any_input, {}, StepName("HTTP")};

const char* hint_for_path(std::string_view path) {
  if (path.starts_with("/v1/logs")) return "use /v1/topics";
  if (path.starts_with("/v1/readers")) return "use /v1/groups";
  return path.starts_with("/ui") ? "the dashboard is at /" : "GET /v1/openapi.json lists the endpoints";
}

class NativeRoutes : public Routes {
 public:
  std::variant<const Route*, Refusal> resolve(const Request& request) const override {
    const auto path = target_of(request).path;
    const auto pattern = pattern_of(path);
    const bool exists =
        path == "*" ? request.method == Method::options : std::ranges::count(all, pattern, &Route::path) > 0;
    if (!exists)
      return refuse(404, ErrorCode::unknown_type, "there is nothing at " + std::string(path),
                    hint_for_path(path));
    if (request.method == Method::options) return &options_route;
    for (const Route& route : all) {
      if (route.path == pattern && serves(route.method, request.method)) return &route;
    }
    auto refusal =
        refuse(405, ErrorCode::unknown_type, "this method is not allowed for " + std::string(path));
    refusal.allowed = allowed_at(pattern);
    refusal.why.hint = "use one of " + refusal.allowed;
    return refusal;
  }

  std::variant<const Route*, Refusal> resolve_checked(const Request& request,
                                                      bool is_of_front_end) const override {
    auto resolved = is_of_front_end ? nullptr : resolve(request);
    const auto* route = std::get_if<const Route*>(&resolved);
    if (route == nullptr) return resolved;
    const Target target = target_of(request);
    const CallInput& input = is_of_front_end ? hosted_input(request.method, target.path) : (*route)->input;
    if (auto refusal = refuse_unapplied(input, target.query, request.body())) return *std::move(refusal);
    return resolved;
  }

  // Unauthenticated clients may send a login.
  std::size_t body_bytes_max(std::string_view path) const override {
    return path == login_path ? limits::json_body_bytes_max : limits::body_bytes_max;
  }
};

}  // namespace

const Routes& native_routes() {
  static const NativeRoutes table;
  return table;
}

std::span<const Route> routes() { return all; }

const CallInput& hosted_input(Method method, std::string_view path) {
  for (const HostedCall& call : hosted) {
    if (serves(call.method, method) && fits(path, call.path)) return call.input;
  }
  return any_input;
}

}  // namespace bellwether::http
