#include "ctl/log_calls.hpp"

#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "client/describe.hpp"
#include "client/http_client.hpp"
#include "protocol/log_change.hpp"

namespace bellwether::ctl {
namespace {

Result<std::string> json_or_refusal(const std::string& address, const client::HttpAnswer& answer) {
  const auto body = nlohmann::json::parse(answer.body, nullptr, false);
  if (!body.is_object())
    return failure(std::errc::protocol_error,
                   address + " answers with the status " + std::to_string(answer.status) + " and no JSON");
  if (answer.status == 200) return answer.body;
  const bool is_old =
      answer.status == 404 && body.value("message", "").starts_with("there is nothing at /v1/");
  if (is_old) return failure(std::errc::not_supported, client::describe_older_release(address));
  const std::string hint = body.value("hint", "");
  const bool may_heal = answer.status >= 500 || answer.status == 429;
  return failure(may_heal ? std::errc::resource_unavailable_try_again : std::errc::operation_not_permitted,
                 printable(body.value("message", "") + (hint.empty() ? "" : " (" + hint + ")")));
}

}  // namespace

std::string log_name_in(const Options& options) {
  return options.log.name.empty() ? std::string(messages_log_name) : options.log.name;
}

Result<std::string> ask_about_logs(const std::vector<std::string>& members, const client::HttpCall& call,
                                   std::chrono::milliseconds within, Retry retry) {
  Result<std::string> json = failure(std::errc::invalid_argument, "no member is named");
  for (std::size_t at = 0; at < members.size(); ++at) {
    const auto [answer, is_final] = attempt_at(members, at, call, within, retry);
    json = answer ? json_or_refusal(members[at], *answer) : tl::unexpected(answer.error());
    if (json || json.error().code == std::errc::operation_not_permitted) break;
    // A member of an older release, or a server that is no member, has not carried out the call.
    const bool is_in_doubt =
        is_final && (!answer || client::verdict_on(*answer) == client::HttpVerdict::in_doubt);
    if (is_in_doubt) break;
  }
  return json;
}

}  // namespace bellwether::ctl
