#include "api/native/topics/timer_routes.hpp"

#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "api/native/append_call.hpp"
#include "api/native/topics/timer_records.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/base64.hpp"
#include "base/utf8.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/timer_topics.hpp"

namespace bellwether::http {
namespace {

bool has_enabled_timers(const service::TopicService& topics, const std::string& name) {
  const state::Topic* topic = topics.logs().find(name);
  return topic != nullptr && is_timer_topic(name, topic->configs);
}

std::string json_of_timers(const std::string& id, const Appended& appended) {
  JsonWriter out;
  out.open_object();
  is_utf8(id) ? out.text(appended.count == 1 ? "id" : "id_prefix", id) : out.word("id_base64", to_base64(id));
  return out.number("count", appended.count).close_object().take_line();
}

asio::awaitable<Response> append_to_timers(AppendCall call, Request request, Exchange& exchange) {
  const std::uint64_t now_ms = now_ms_at(exchange.service());
  std::optional<ReadAppend> read = read_small_append(request, call, now_ms);
  if (!read) read = co_await read_large_append(std::move(request), call, now_ms, exchange);
  if (const auto* refusal = std::get_if<Refusal>(&*read)) co_return response_of(*refusal);
  auto& append = std::get<AppendRequest>(*read);
  const std::string topic = append.to.log;
  const std::string id = id_of_timers(append);
  service::TopicService* topics = exchange.service().logs();
  if (topics == nullptr) co_return response_of(Refusal{503, service::not_joined_yet()});

  // Timers may have just been enabled through another member. An append would create an ordinary topic otherwise.
  if (!has_enabled_timers(*topics, topic)) {
    Exchange::Question confirm = [topics](service::Service::OnAnswered done) {
      topics->confirm(service::to_packet(std::move(done)));
    };
    const Packet confirmed = co_await exchange.ask(std::move(confirm));
    if (std::holds_alternative<ErrorAnswer>(confirmed)) co_return response_of(confirmed);
    topics = exchange.service().logs();
    if (topics == nullptr || !has_enabled_timers(*topics, topic))
      co_return response_of(refuse(404, ErrorCode::no_log,
                                   timers_are_off(topic.substr(0, topic.size() - timers_suffix.size()))));
  }
  Exchange::Question question = [&exchange, &append, topics](service::Service::OnAnswered done) {
    topics->append(std::move(append), exchange.grant(), service::to_packet(std::move(done)));
  };
  const Packet answer = co_await exchange.ask(std::move(question));
  const auto* appended = std::get_if<Appended>(&answer);
  if (appended == nullptr) co_return response_of(answer);
  Response response{200, "application/json", json_of_timers(id, *appended), {}};
  if (appended->violations != 0)
    response.headers.push_back({"Bellwether-Warning", warning_of(appended->violations)});
  co_return response;
}

}  // namespace

asio::awaitable<Response> set_timers(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_to_timers(AppendCall::timers, std::move(request), exchange);
}

asio::awaitable<Response> cancel_timer(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_to_timers(AppendCall::cancellation, std::move(request), exchange);
}

}  // namespace bellwether::http
