#include "api/native/problems_call.hpp"

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/percent.hpp"
#include "base/printable.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {
namespace {

std::string decoded_parameter(const TopicCall::Ptr& call, const char* name) {
  return percent_decoded(query_value(target_of(call->request()).query, name).value_or(""));
}

void respond_with_problems(const TopicCall::Ptr& call) {
  service::ProblemQuery query{call->grant(), decoded_parameter(call, "topic"),
                              decoded_parameter(call, "group")};
  query.scope = decoded_parameter(call, "scope");
  if (!query.scope.empty() && query.scope != "cluster" && query.scope != "applications")
    return call->refuse(refuse(400, ErrorCode::bad_packet, "scope is cluster or applications"));
  if (const std::string text = decoded_parameter(call, "after"); !text.empty()) {
    const auto after = settings::read_duration(text);
    if (!after) return call->refuse(refuse(400, ErrorCode::bad_packet, "after: " + after.error().what));
    query.after = std::chrono::duration_cast<std::chrono::milliseconds>(*after);
  }
  const auto problems = call->service().problems();
  if (!problems) return call->refuse(service::not_joined_yet());
  problems->list(std::move(query), [call](std::string json) { call->answer(std::move(json)); });
}

void begin_to_change_silence(const TopicCall::Ptr& call) {
  service::SilenceChange change{.kind = decoded_parameter(call, "kind"),
                                .subject = decoded_parameter(call, "subject"),
                                .reason = decoded_parameter(call, "reason"),
                                .removes = call->request().method == Method::remove};
  for (const auto& [name, ms] : {std::pair("for", &change.for_ms), std::pair("pause", &change.pause_ms)}) {
    if (!query_value(target_of(call->request()).query, name)) continue;
    const auto length = settings::read_duration(decoded_parameter(call, name));
    if (!length || *length < std::chrono::seconds(1))
      return call->refuse(
          refuse(400, ErrorCode::bad_packet, std::string(name) + " is a duration of at least 1s"));
    *ms = static_cast<std::uint64_t>(*length / std::chrono::milliseconds(1));
  }
  const auto problems = call->service().problems();
  if (!problems) return call->refuse(service::not_joined_yet());
  problems->silence(change, call->grant(), call->then([change](const TopicCall::Ptr& same) {
    same->audit((change.removes ? "removed the silence of " : "silenced ") + change.kind + " " +
                printable(change.subject));
    same->answer("{}\n");
  }));
}

}  // namespace

asio::awaitable<Response> change_silence(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_change_silence);
}

asio::awaitable<Response> list_problems(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, respond_with_problems);
}

}  // namespace bellwether::http
