#include "api/native/topics/job_routes.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "api/native/topics/job_query.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/plain_json.hpp"
#include "service/topic_service.hpp"

namespace bellwether::http {
namespace {

std::string lines_of_jobs(const JobsAnswer& answer) {
  std::string text;
  MessageLines lines;
  auto job = answer.jobs.begin();
  for_each_log_message(answer.messages, [&](const Stamp& stamp, const TopicMessage& message) {
    if (job == answer.jobs.end()) return;
    lines.add_of_part(text, stamp, message);
    JsonWriter out;
    out.open_object();
    if (!answer.topic.empty()) out.text("topic", answer.topic);
    out.number("attempt", job->attempt).number("lock_ms", answer.lock_ms);
    // These fields take the place of the line's closing brace.
    text.resize(text.rfind('}'));
    text.append(",").append(out.text("receipt", job->receipt).close_object().take_line(), 1);
    ++job;
  });
  return text;
}

Response response_to_receipts(const JobsAnswer& answer, JobsRequest::Action action) {
  JsonWriter out;
  out.open_object();
  if (answer.refused.empty()) {
    if (action == JobsRequest::Action::renew) out.number("lock_ms", answer.lock_ms);
    return {200, "application/json", out.close_object().take_line(), {}};
  }
  Response response = response_of(refuse(409, ErrorCode::lock_lost, answer.why_refused));
  out.word("code", to_string(ErrorCode::lock_lost)).text("message", answer.why_refused).open_list("refused");
  for (const std::string& receipt : answer.refused) out.item(std::string_view(receipt));
  response.body = out.close_list().close_object().take_line();
  return response;
}

Response response_to_error(const ErrorAnswer& error, const JobsRequest& call, Exchange& exchange) {
  const service::TopicService* topics = exchange.service().logs();
  if (error.code == ErrorCode::no_log && topics != nullptr) {
    const auto is_missing = [topics](const std::string& name) {
      return topics->logs().find(name) == nullptr;
    };
    const auto later = std::ranges::find_if(call.later_topics, is_missing);
    const std::string& missing =
        is_missing(call.topic) || later == call.later_topics.end() ? call.topic : *later;
    return response_of(Refusal{404, topics->no_such_topic(missing, exchange.grant())});
  }
  return response_of(Refusal{error.code == ErrorCode::refused ? 403 : status_of(error.code), error});
}

}  // namespace

asio::awaitable<Response> call_jobs(Request request, Manner& /*manner*/, Exchange& exchange) {
  const auto call = read_job_call(request);
  if (!call) co_return response_of(call.error());
  service::Service& service = exchange.service();
  // A member that stops first responds to its takes, because their jobs would stay locked otherwise (QU21).
  const auto ticket = service.forwarded_writes().admit();
  if (!ticket && call->action == JobsRequest::Action::take)
    co_return response_of(refuse(503, ErrorCode::leaving, "this member is stopping", "ask another member"));
  Subscription in_flight;
  Exchange::Question question = [&](service::Service::OnAnswered done) {
    in_flight = service.call_jobs(*call, request.grant, service::to_packet(std::move(done)));
  };
  // A job that is locked for a worker which has gone would wait for the lock to expire, and lose an attempt.
  auto asking = call->wait_ms > 0 ? exchange.ask_while_connected(std::move(question))
                                  : exchange.ask(std::move(question));
  Packet response = co_await std::move(asking);
  if (const auto* error = std::get_if<ErrorAnswer>(&response))
    co_return response_to_error(*error, *call, exchange);
  JobsAnswer answer = std::get<JobsAnswer>(std::move(response));
  if (call->action != JobsRequest::Action::take) co_return response_to_receipts(answer, call->action);

  Cost cost{.records = answer.jobs.size()};
  for (const Bytes& piece : answer.messages.body) cost.bytes += piece.size();
  const auto lines = std::make_shared<std::string>();
  question = [&](service::Service::OnAnswered done) {
    service.workers().run(cost, std::bind_front(lines_of_jobs, std::move(answer)),
                          [lines, done = std::move(done)](std::string text) {
                            *lines = std::move(text);
                            done(Done{});
                          });
  };
  co_await exchange.ask(std::move(question));
  Response taken{200, "application/x-ndjson", std::move(*lines), {}};
  co_return taken;
}

}  // namespace bellwether::http
