#include "api/native/topics/topic_call.hpp"

#include <variant>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "base/wall_clock.hpp"
#include "service/audit.hpp"

namespace bellwether::http {

std::uint64_t now_ms_at(service::Service& service) {
  return service.logs() != nullptr ? service.logs()->now_ms() : wall_clock_ms();
}

asio::awaitable<Response> TopicCall::serve(Request request, Exchange& exchange, Step first) {
  service::Service& service = exchange.service();
  if (service.logs() == nullptr) co_return response_of(Refusal{503, service::not_joined_yet()});
  const auto call = std::make_shared<TopicCall>(std::move(request), service);
  Exchange::Question question = [&call, &first](service::Service::OnAnswered done) {
    call->on_finished_ = std::move(done);
    first(call);
  };
  co_await exchange.ask(std::move(question));
  co_return std::move(call->response_);
}

bool TopicCall::asks_for(std::string_view flag) const { return has_flag(target_of(request_).query, flag); }

service::OnReply<Done> TopicCall::then(Step next) {
  return [self = shared_from_this(), next = std::move(next)](const auto& answer) {
    self->resume();
    !answer ? self->refuse(answer.error()) : next(self);
  };
}

void TopicCall::confirm(Step next) {
  is_local() ? next(shared_from_this()) : service_.logs()->confirm(then(std::move(next)));
}

void TopicCall::audit(const std::string& what) const {
  if (!what.empty()) service_.audit(service::audit_line(grant().get(), request_.client, "HTTP", what));
}

void TopicCall::change(const ChangeTopicRequest& change, service::OnReply<Done> done) {
  service_.logs()->change(change, grant(),
                          [self = shared_from_this(), change, done = std::move(done)](const auto& response) {
                            self->audit(service::audit_of(change, response));
                            done(response);
                          });
}

void TopicCall::answer(std::string json) { finish({200, "application/json", std::move(json), {}}); }

void TopicCall::answer(const Cost& cost, std::function<std::string()> make_json) {
  service_.workers().run(cost, std::move(make_json),
                         [self = shared_from_this()](std::string json) { self->answer(std::move(json)); });
}

// For these calls the node says `refused` only where a right is missing.
void TopicCall::refuse(const ErrorAnswer& error) {
  refuse(Refusal{error.code == ErrorCode::refused ? 403 : status_of(error.code), error});
}

const state::Topic* TopicCall::find_or_refuse(const std::string& name) {
  const state::Topic* topic = topics().find(name);
  if (topic == nullptr) refuse(service_.logs()->no_such_topic(name, grant()));
  return topic;
}

void TopicCall::finish(Response response) {
  response_ = std::move(response);
  std::exchange(on_finished_, nullptr)(Done{});
}

}  // namespace bellwether::http
