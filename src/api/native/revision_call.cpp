#include "api/native/revision_call.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "api/native/topics/topic_call.hpp"
#include "base/parse_integer.hpp"
#include "service/store_service.hpp"
#include "state/epochs.hpp"

namespace bellwether::http {
namespace {

void begin_to_raise_revision(const TopicCall::Ptr& call) {
  // A restore continues the revisions by the clock, and waits ten seconds at most until that has passed them.
  constexpr std::uint64_t lead_ms = 10'000;
  const Revision most =
      state::revision_rate.first_in(std::max(now_ms_at(call->service()), state::first_dated_epoch) + lead_ms);
  const auto to = parse_integer<Revision>(query_value(target_of(call->request()).query, "to").value_or(""));
  if (!to || *to > most)
    return call->refuse(
        refuse(400, ErrorCode::bad_packet, "to is a revision of at most " + std::to_string(most)));
  auto ran = [call, to = *to](const auto& outcome) {
    call->resume();
    if (!outcome) return call->refuse(outcome.error());
    call->audit("raised the revision of the key-value store to at least " + std::to_string(to));
    call->answer(R"({"revision":)" + std::to_string(outcome->revision) + "}\n");
  };
  call->service().store()->run(command::SkipRevisions{*to}, call->grant(), std::move(ran),
                               {.trace = call->request().trace});
}

}  // namespace

asio::awaitable<Response> raise_revision(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_raise_revision);
}

}  // namespace bellwether::http
