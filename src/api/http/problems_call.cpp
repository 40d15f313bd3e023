#include "api/http/problems_call.hpp"

#include "api/http/calls.hpp"
#include "api/http/query_names.hpp"
#include "api/http/topics/topic_call.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {
namespace {

void respond_with_problems(const TopicCall::Ptr& call) {
  const auto parameter = [&](const char* name) {
    return decoded(query_value(target_of(call->request()).query, name).value_or(""));
  };
  service::ProblemQuery query{call->grant(), parameter("topic"), parameter("group")};
  if (const std::string text = parameter("after"); !text.empty()) {
    const auto after = settings::read_duration(text);
    if (!after) return call->refuse(refuse(400, ErrorCode::bad_packet, "after: " + after.error().what));
    query.after = std::chrono::duration_cast<std::chrono::milliseconds>(*after);
  }
  const auto problems = call->service().problems();
  if (!problems) return call->refuse(service::not_joined_yet());
  problems->list(std::move(query), [call](std::string json) { call->answer(std::move(json)); });
}

}  // namespace

asio::awaitable<Response> list_problems(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, respond_with_problems);
}

}  // namespace bellwether::http
