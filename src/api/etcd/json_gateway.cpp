#include "api/etcd/json_gateway.hpp"

#include <algorithm>
#include <string>

#include "api/etcd/errors.hpp"
#include "api/etcd/health.hpp"
#include "api/etcd/json_call.hpp"
#include "api/http/request.hpp"

namespace bellwether::etcd {
namespace {

constexpr std::string_view version_path = "/version";
constexpr std::string_view health_path = "/health";
constexpr std::string_view liveness_path = "/livez";

// A request of 1.5 MiB with its values in base64, and a call that strangers may make: a name and a password.
constexpr std::size_t json_bytes_max = 3 * 1024 * 1024;
constexpr std::size_t stranger_json_bytes_max = 16 * 1024;

http::Response json(int status, std::string body) {
  return {.status = status, .type = "application/json", .body = std::move(body), .allowed = {}};
}

http::Response not_for(std::string methods) {
  http::Response response = response_of({Code::unimplemented, "Method Not Allowed"});
  response.status = 405;
  response.allowed = std::move(methods);
  return response;
}

bool is_probe(std::string_view path) {
  return path == version_path || path == health_path || path == liveness_path;
}

// Returns what follows /v3 or /v3beta, or nothing. etcd once had some calls of leases below /kv.
std::string_view call_in(std::string_view path) {
  constexpr std::string_view older = "/kv/lease/";
  for (const std::string_view front : {"/v3/", "/v3beta/"}) {
    if (!path.starts_with(front)) continue;
    path.remove_prefix(front.size() - 1);
    return path.starts_with(older) ? path.substr(3) : path;
  }
  return {};
}

const Service::Method* method_at(std::string_view path) {
  const std::string_view call = call_in(path);
  const auto found = std::ranges::find(Service::methods(), call, &Service::Method::json);
  return call.empty() || found == Service::methods().end() ? nullptr : &*found;
}

}  // namespace

bool JsonGateway::has(std::string_view path) const { return is_probe(path) || !call_in(path).empty(); }

std::string JsonGateway::route_of(const http::Request& request) const {
  const std::string_view path = http::target_of(request).path;
  return std::string(is_probe(path) || method_at(path) != nullptr ? path : "");
}

access::Right JsonGateway::right_for(std::string_view path) const {
  const Service::Method* method = method_at(path);
  const bool is_open = method == nullptr ? is_probe(path) : method->right == access::Right::none;
  return is_open ? access::Right::none : access::Right::token;
}

std::size_t JsonGateway::body_bytes_max(std::string_view path) const {
  return right_for(path) == access::Right::none ? stranger_json_bytes_max : json_bytes_max;
}

// Clients with a password log in after either of these, and repeat the call.
void JsonGateway::reword(const http::Request& request, http::Refusal& refusal) const {
  Status status = request.has("authorization") ? errors::invalid_token : errors::no_user;
  if (refusal.is_about_jwt) status.reason = refusal.why.message;
  if (refusal.status == 503) status = status_of_deferral(refusal.why.message);
  http::Response response = response_of(status);
  refusal.status = response.status;
  refusal.challenge.clear();
  refusal.type = std::move(response.type);
  refusal.body = std::move(response.body);
}

http::Response JsonGateway::answer_probe(http::Method method, std::string_view path) const {
  if (method != http::Method::get && method != http::Method::head) return not_for("GET, HEAD");
  if (path == version_path) {
    version_name_.begin();
    return json(200, std::string(R"({"etcdserver":")") + server_version + R"(","etcdcluster":")" +
                         cluster_version + "\"}");
  }
  if (path == liveness_path) {
    liveness_name_.begin();
    return {.status = 200, .type = "text/plain; charset=utf-8", .body = "ok\n", .allowed = {}};
  }
  health_name_.begin();
  return is_ready(node_) ? json(200, R"({"health":"true"})") : json(503, R"({"health":"false"})");
}

Subscription JsonGateway::answer(const http::Request& request, asio::any_io_executor, OnResponse done) {
  const std::string_view path = http::target_of(request).path;
  const Service::Method* method = method_at(path);
  if (is_probe(path)) return done(answer_probe(request.method, path)), nullptr;
  if (method == nullptr) return done(response_of({Code::not_found, "Not Found"})), nullptr;
  if (request.method != http::Method::post) return done(not_for("POST")), nullptr;
  // A short body may have come together with its head.
  if (request.body().size() > body_bytes_max(path)) return done(response_of(errors::too_large)), nullptr;
  const auto call = std::make_shared<JsonCall>(*method, request, node_.workers(), std::move(done));
  call->begin(*service_, request);
  return call;
}

}  // namespace bellwether::etcd
