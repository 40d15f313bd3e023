#include "api/registry/front_end.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "api/http/routes.hpp"
#include "api/registry/responses.hpp"
#include "api/registry/routes.hpp"
#include "api/registry/topic_decoder.hpp"
#include "protocol/error_answer.hpp"
#include "service/store_service.hpp"

namespace bellwether::registry {
namespace {

using Freshness = service::StoreService::Freshness;

constexpr std::string_view registry_type = "application/vnd.schemaregistry.v1+json";

http::Response response_for(Checked<std::string> result, bool is_of_v1) {
  if (result)
    return {200, std::string(is_of_v1 ? "application/json" : registry_type), *std::move(result), {}};
  const Rejection& rejection = result.error();
  const int status = status_of(rejection.code);
  if (!is_of_v1) {
    http::Response response{
        status, std::string(registry_type), json_of_rejection(rejection), {}, rejection.cause};
    if (status == 403) response.denial = rejection.message;
    return response;
  }
  return http::response_of(
      http::refuse(status, rejection.cause.value_or(ErrorCode::bad_packet), rejection.message));
}

http::Response refuse_unknown_call(std::string_view path) {
  const std::string allowed = allowed_methods(path);
  http::Response response = response_for(
      allowed.empty() ? reject(Code::no_such_path, "the registry has no call at " + in_quotes(path),
                               ErrorCode::unknown_type)
                      : reject(Code::wrong_method, "this path takes " + allowed, ErrorCode::unknown_type),
      path == decode_path);
  response.allowed = allowed;
  return response;
}

// A stale copy may lack an id that exists. Clients do not retry a 404, so only the latest copy can give one (SR5).
void read_store(service::StoreService& store, Freshness freshness, const Route::Read& read,
                const std::shared_ptr<const Call>& call, OnResult done) {
  auto cost = [call, &read](const state::Store& copy) { return read.cost({*call, View(copy)}); };
  auto look = [call, &read](const state::Store& copy) { return read.look({*call, View(copy)}); };
  auto on_seen = [&store, freshness, &read, call, respond = std::move(done)](auto seen) mutable {
    if (!seen) return respond(reject_as(Code::unavailable, seen.error()));
    if (*seen || freshness == Freshness::latest) return respond(*std::move(seen));
    read_store(store, Freshness::latest, read, call, std::move(respond));
  };
  store.ask(freshness, service::own_work, access::Right::none, std::move(cost), std::move(look),
            std::move(on_seen));
}

// Another form than the stored text needs the parser, which only the registry's job may run (SR13).
Task formatting_task(const Route::Read& read, Call call) {
  return [&read, asked = std::move(call)](const Job& job) -> Checked<Step> {
    auto response = read.look({asked, job.view, &job.schemas});
    if (response) return Step{.response = *std::move(response)};
    if (!job.is_latest) return Step{.needs_latest = true};
    return std::unexpected(std::move(response.error()));
  };
}

Checked<Call> read_call(const Route& route, const http::Request& request, std::uint64_t store_bytes_max) {
  const http::Target target = http::target_of(request);
  Checked<Call> call = read_path(route, target.path);
  if (!call) return call;
  if (auto allowed = check_permission(request.grant, route.action, call->subject); !allowed)
    return std::unexpected(allowed.error());
  call->parameters = read_parameters(target.query);
  if (call->parameters.format == TextFormat::unknown && route.has_text) {
    return reject(Code::bad_request, "format must be serialized for Protobuf, resolved for Avro, or absent");
  }
  const std::size_t body_bytes = request.body().size();
  call->body = request.message.slice(request.message.size() - body_bytes, body_bytes);
  call->grant = request.grant;
  call->store_bytes_max = store_bytes_max;
  return call;
}

}  // namespace

FrontEnd::FrontEnd(service::Service& service, const asio::any_io_executor& executor, const Options& options)
    : service_(service),
      store_bytes_max_(options.store_bytes_max),
      runner_(service, executor, options.timeout),
      admission_(executor, admitted_bodies_bytes_max) {
  for (const Route& route : routes()) steps_.push_back(http::step_of(route.method, route.path));
}

bool FrontEnd::has(std::string_view path) const { return is_registry_path(path); }

Subscription FrontEnd::answer(const http::Request& request, asio::any_io_executor /*executor*/,
                              OnResponse done) {
  const std::string_view path = http::target_of(request).path;
  const Route* route = find_route(request.method, path);
  if (route == nullptr) return done(refuse_unknown_call(path)), nullptr;
  steps_[static_cast<std::size_t>(route - routes().data())].begin();
  OnResult respond = [on_response = std::move(done),
                      is_of_v1 = path == decode_path](Checked<std::string> result) {
    on_response(response_for(std::move(result), is_of_v1));
  };

  Checked<Call> call = read_call(*route, request, store_bytes_max_);
  if (!call) return respond(std::unexpected(call.error())), nullptr;
  if (const auto* constant = std::get_if<std::string_view>(&route->handler))
    return respond(std::string(*constant)), nullptr;
  if (service_.store() == nullptr)
    return respond(reject_as(Code::unavailable, service::not_joined_yet())), nullptr;
  if (const auto* describe = std::get_if<Route::Describe>(&route->handler))
    return respond((*describe)(service_)), nullptr;

  const auto* read = std::get_if<Route::Read>(&route->handler);
  if (read != nullptr && !(route->has_text && call->parameters.format != TextFormat::stored)) {
    read_store(*service_.store(), route->may_be_stale ? Freshness::stale : Freshness::latest, *read,
               std::make_shared<const Call>(*std::move(call)), std::move(respond));
    return nullptr;
  }
  Task task = read != nullptr ? formatting_task(*read, *std::move(call))
                              : std::get<Route::MakeTask>(route->handler)(*std::move(call));
  return runner_.start(std::move(task), route->may_be_stale, request, std::move(respond));
}

// The member's own copy suffices: a schema is in the replicated log before any message that a serializer writes with it.
Subscription FrontEnd::with_decoder(const std::string& topic,
                                    const std::shared_ptr<const access::Grant>& grant, Work work,
                                    http::SchemaDecoding::OnDone done) {
  OnResult respond = [on_done = std::move(done)](const Checked<std::string>& result) {
    if (result) return on_done(std::nullopt);
    on_done(refusal(result.error().cause.value_or(ErrorCode::retry), result.error().message));
  };
  if (auto allowed = check_permission(grant, Action::read, {}); !allowed)
    return respond(std::unexpected(allowed.error())), nullptr;
  if (service_.store() == nullptr)
    return respond(reject_as(Code::unavailable, service::not_joined_yet())), nullptr;
  Task task = [topic, search = std::move(work)](const Job& job) -> Checked<Step> {
    TopicDecoder decoder(job, topic);
    search(std::bind_front(&TopicDecoder::json_of, &decoder));
    return Step{.response = ""};
  };
  // The runner needs a request only for its body and for the audit line of a write.
  return runner_.start(std::move(task), /*may_be_stale=*/true, http::Request(), std::move(respond));
}

std::string FrontEnd::route_of(const http::Request& request) const {
  const Route* route = find_route(request.method, http::target_of(request).path);
  return route == nullptr ? std::string() : std::string(route->path);
}

void FrontEnd::reword(const http::Request& request, http::Refusal& refusal) const {
  if (http::target_of(request).path == decode_path) return;
  refusal.type = registry_type;
  refusal.body = json_of_rejection(reject_as(code_of_status(refusal.status), refusal.why).error());
}

}  // namespace bellwether::registry
