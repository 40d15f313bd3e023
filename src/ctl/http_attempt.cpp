#include "ctl/http_attempt.hpp"

#include <utility>

#include "client/http_client.hpp"
#include "client/http_connection.hpp"
#include "ctl/complete.hpp"

namespace bellwether::ctl {
namespace {

// Returns false in `was_sent` if the member cannot have seen the request.
Result<client::HttpAnswer> send_request(const std::string& address, const client::HttpCall& call,
                                        std::chrono::milliseconds within, bool& was_sent) {
  asio::io_context io(1);
  client::HttpConnection connection(io.get_executor(), address);
  const Result<void> opened = complete(io, connection.open(within));
  was_sent = opened.has_value();
  if (!opened) return tl::unexpected(opened.error());
  io.restart();
  return complete(io, connection.ask(call, within));
}

// A member that refuses the login, or has too many connections, says so before it reads a request.
bool is_turned_away(const Error& error) {
  return error.code == std::errc::operation_not_permitted ||
         error.code == std::errc::resource_unavailable_try_again;
}

}  // namespace

HttpAttempt attempt_at(const std::vector<std::string>& members, std::size_t at, const client::HttpCall& call,
                       std::chrono::milliseconds within, Retry retry) {
  const bool may_retry = retry == Retry::writes_too || call.method == "GET";
  bool was_sent = false;
  // The kernel accepts connections for a member that hangs. Such a member is passed over before it gets the only copy of a write.
  if (!may_retry && at + 1 < members.size()) {
    auto alive = send_request(members[at], {.target = "/v1/status/leader"}, within, was_sent);
    if (!alive) return {std::move(alive)};
  }
  auto answer = send_request(members[at], call, within, was_sent);
  if (answer) {
    const client::HttpVerdict verdict = client::verdict_on(*answer);
    return {std::move(answer), verdict == client::HttpVerdict::served ||
                                   (verdict == client::HttpVerdict::in_doubt && !may_retry)};
  }
  if (may_retry || !was_sent || is_turned_away(answer.error())) return {std::move(answer)};
  answer.error().what += ". The change may have been made or not: check before you retry";
  return {std::move(answer), true};
}

}  // namespace bellwether::ctl
