#include "api/consul/agent_calls.hpp"

#include <array>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "api/consul/json_fields.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/registration.hpp"
#include "api/http/cross_site.hpp"
#include "api/http/query_names.hpp"
#include "base/percent.hpp"
#include "base/wall_clock.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::consul {
namespace {

using catalog::Finding;
using catalog::Health;
using http::Method;

constexpr std::string_view verbs_path = "/v1/";

struct Verb {
  // The path behind /v1/. An id follows if this ends with a slash.
  std::string_view path;
  // Whether python-consul sends the call as a GET.
  bool may_be_get;
};
constexpr std::array<Verb, 12> verbs = {{{"agent/service/register", false},
                                         {"agent/service/deregister/", true},
                                         {"agent/service/maintenance/", false},
                                         {"agent/check/register", false},
                                         {"agent/check/deregister/", true},
                                         {"agent/check/pass/", true},
                                         {"agent/check/warn/", true},
                                         {"agent/check/fail/", true},
                                         {"agent/check/update/", false},
                                         {"agent/maintenance", false},
                                         {"catalog/register", false},
                                         {"catalog/deregister", false}}};

const Verb* verb_of(std::string_view path) {
  if (!path.starts_with(verbs_path)) return nullptr;
  path.remove_prefix(verbs_path.size());
  for (const Verb& verb : verbs) {
    const bool fits = verb.path.ends_with('/') ? path.starts_with(verb.path) : path == verb.path;
    if (fits) return &verb;
  }
  return nullptr;
}

// An empty answer with 200, as Consul's.
http::Response done_well() { return {.status = 200, .type = {}, .body = {}, .allowed = {}}; }

// The registry also says `refused` of a registration that is invalid.
http::Response answer_registry_error(const ErrorAnswer& error, const service::GrantPtr& grant) {
  return error.cause == ErrorAnswer::Cause::missing_permission ? answer_error(error, grant)
                                                               : answer_error(error);
}

catalog::Registry::Done answered(const service::Actor& actor, Reply done, std::string missing) {
  return [grant = actor.grant, done = std::move(done), missing = std::move(missing)](const auto& is_done) {
    if (!is_done) return done(answer_registry_error(is_done.error(), grant));
    done(*is_done || missing.empty() ? done_well() : refuse(404, missing));
  };
}

catalog::Registry::Done answered_true(const service::Actor& actor, Reply done) {
  return [grant = actor.grant, done = std::move(done)](const auto& is_done) {
    done(is_done ? json_response("true") : answer_registry_error(is_done.error(), grant));
  };
}

std::optional<Health> health_of(std::string_view verb) {
  if (verb == "agent/check/pass/") return Health::passing;
  if (verb == "agent/check/warn/") return Health::warning;
  if (verb == "agent/check/fail/") return Health::critical;
  return std::nullopt;
}

}  // namespace

bool AgentCalls::has(std::string_view path) { return verb_of(path) != nullptr; }

void AgentCalls::answer(const http::Request& request, const http::Target& target, Reply done) {
  const Verb& verb = *verb_of(target.path);
  const bool is_old_client =
      request.method == Method::get && verb.may_be_get && !http::is_of_a_browser(request);
  if (request.method != Method::put && !is_old_client) {
    http::Response refusal = refuse(405, "this call takes PUT");
    refusal.allowed = "PUT";
    return done(std::move(refusal));
  }
  if (request.body().size() > body_bytes_max)
    return done(refuse(413, "the body has more than " + std::to_string(body_bytes_max) + " bytes"));
  const std::string id = percent_decoded(target.path.substr(verbs_path.size() + verb.path.size()));
  const service::Actor actor = actor_of(request);
  const std::string no_check = "Unknown check ID \"" + id + "\": there is no TTL check with this id";
  if (verb.path == "agent/service/register") {
    register_service(request, target.query, std::move(done));
  } else if (verb.path == "agent/service/deregister/") {
    registry_.remove(id, http::query_value(target.query, "force").has_value(), request.client, actor,
                     answered(actor, std::move(done), {}));
  } else if (verb.path == "catalog/register") {
    register_external(request, std::move(done));
  } else if (verb.path == "catalog/deregister") {
    deregister_external(request, std::move(done));
  } else if (verb.path == "agent/service/maintenance/" && id.empty()) {
    done(refuse(400, "Missing service ID"));
  } else if (verb.path == "agent/service/maintenance/" || verb.path == "agent/maintenance") {
    maintain(id, target.query, request, std::move(done));
  } else if (verb.path == "agent/check/register") {
    register_check(request, std::move(done));
  } else if (verb.path == "agent/check/deregister/") {
    registry_.remove_check(id, request.client, actor, answered(actor, std::move(done), {}));
  } else if (const auto health = health_of(verb.path)) {
    const std::string note = parameter(target.query, "note");
    Finding finding{*health, note.substr(0, Finding::output_bytes_max), wall_clock_ms()};
    registry_.report(id, std::move(finding), request.client, actor,
                     answered(actor, std::move(done), no_check));
  } else {
    read_body(service_.workers(), request, read_report,
              [this, id, no_check, client = request.client, actor, done = std::move(done)](auto read) {
                if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
                registry_.report(id, std::get<Finding>(std::move(read)), client, actor,
                                 answered(actor, done, no_check));
              });
  }
}

void AgentCalls::register_service(const http::Request& request, std::string_view query, Reply done) {
  const catalog::Registry::Replaces replaces{
      .checks = http::query_value(query, "replace-existing-checks").has_value(),
      .address = !http::query_value(query, "keep-address").has_value()};
  auto add = [this, replaces, client = request.client, actor = actor_of(request),
              bytes = request.body().size(), done = std::move(done)](auto read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    auto& [service, checks] = std::get<ServiceRegistration>(read);
    for (auto& one : checks) one.check.client = client;
    registry_.add(std::move(service), std::move(checks), replaces, {.bytes = bytes}, client, actor,
                  answered(actor, done, {}));
  };
  read_body(service_.workers(), request, read_service, std::move(add));
}

void AgentCalls::register_check(const http::Request& request, Reply done) {
  auto add = [this, client = request.client, actor = actor_of(request), bytes = request.body().size(),
              done = std::move(done)](auto read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    auto& [service_id, check] = std::get<CheckRegistration>(read);
    check.check.client = client;
    const std::string missing = "ServiceID \"" + service_id + "\" does not exist";
    registry_.add_check(service_id, std::move(check), {.bytes = bytes}, actor,
                        answered(actor, done, missing));
  };
  read_body(service_.workers(), request, read_check, std::move(add));
}

void AgentCalls::register_external(const http::Request& request, Reply done) {
  auto add = [this, actor = actor_of(request), bytes = request.body().size(),
              done = std::move(done)](auto read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    registry_.add_external(std::get<catalog::Registry::External>(std::move(read)), {.bytes = bytes}, actor,
                           answered_true(actor, done));
  };
  read_body(service_.workers(), request, std::bind_front(read_external, service_.datacenter()),
            std::move(add));
}

void AgentCalls::deregister_external(const http::Request& request, Reply done) {
  auto remove = [this, actor = actor_of(request), done = std::move(done)](auto read) {
    if (auto* refusal = std::get_if<http::Response>(&read)) return done(std::move(*refusal));
    const auto& [node, service_id, check_id] = std::get<Deregistration>(read);
    if (!service_id.empty())
      return registry_.remove_external_service(node, service_id, actor, answered_true(actor, done));
    if (!check_id.empty())
      return registry_.remove_external_check(node, check_id, actor, answered_true(actor, done));
    registry_.remove_external_node(node, actor, answered_true(actor, done));
  };
  read_body(service_.workers(), request, std::bind_front(read_deregistration, service_.datacenter()),
            std::move(remove));
}

void AgentCalls::maintain(const std::string& service_id, std::string_view query, const http::Request& request,
                          Reply done) {
  const service::Actor actor = actor_of(request);
  // python-consul passes Python's True and False on as they are.
  const std::string enable = settings::lower_case(parameter(query, "enable"));
  if (enable != "true" && enable != "false")
    return done(refuse(400, "Missing value for enable: it is true or false"));
  catalog::Check check;
  const bool is_of_node = service_id.empty();
  check.id = is_of_node ? "_node_maintenance" : "_service_maintenance:" + service_id;
  if (enable == "false" && is_of_node)
    return registry_.remove_own_check(check.id, actor, answered(actor, std::move(done), {}));
  if (enable == "false")
    return registry_.remove_check(check.id, request.client, actor, answered(actor, std::move(done), {}));
  check.name = is_of_node ? "Node Maintenance Mode" : "Service Maintenance Mode";
  check.kind = catalog::Check::Kind::maintenance;
  std::string reason = parameter(query, "reason");
  if (reason.empty())
    reason = std::string("Maintenance mode is enabled for this ") + (is_of_node ? "node" : "service") +
             ", but no reason was provided.";
  check.notes = reason;
  check.client = request.client;
  registry_.add_check(service_id, {check, Finding{Health::critical, std::move(reason), wall_clock_ms()}}, {},
                      actor, answered(actor, std::move(done), "Unknown service \"" + service_id + "\""));
}

}  // namespace bellwether::consul
