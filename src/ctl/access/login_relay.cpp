#include "ctl/access/login_relay.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "ctl/access/jwt_view.hpp"
#include "ctl/complete.hpp"
#include "transport/coroutine.hpp"
#include "transport/dial.hpp"
#include "transport/http_response.hpp"
#include "transport/log_in.hpp"
#include "transport/stream.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::size_t relayed_bytes_max = 128UL * 1024;
// A member may wait twice for the provider, and then for its keys. Giving up sooner could lose a new refresh token.
constexpr std::chrono::seconds relayed_within{25};
constexpr std::chrono::milliseconds next_member_after{2'000};

// The handshake recognises the cluster as usual, but no login follows it.
asio::awaitable<Result<transport::HttpResponse>> post_without_login(
    std::string address, std::string body, std::shared_ptr<const transport::Credentials> trust,
    std::chrono::milliseconds connected_within) {
  const asio::any_io_executor executor = co_await asio::this_coro::executor;
  transport::Dial dial(executor);
  transport::Stream stream(executor);
  bool is_late = false;
  const auto give_up = [&] {
    std::error_code ignored;
    is_late = true;
    dial.cancel();
    stream.close(ignored);
  };
  const auto failed = [&](const std::string& why) {
    return failure(std::errc::io_error, address + ": " + (is_late ? "it does not respond in time" : why));
  };
  std::optional<transport::Deadline> deadline(std::in_place, executor, connected_within, give_up);
  transport::Dial::Outcome connected = co_await dial.connect(address);
  if (!connected) co_return failed(connected.error().message());
  stream = transport::Stream(*std::move(connected));
  const Result<std::string> recognised = co_await transport::log_in(stream, trust);
  if (!recognised) co_return failed(recognised.error().what);
  deadline.emplace(executor, relayed_within, give_up);
  std::string request =
      "POST /v1/login HTTP/1.1\r\nHost: " + address +
      "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
      body;
  co_await stream.write_all(std::move(request));
  transport::HttpResponseParser parser;
  std::string buffer(relayed_bytes_max, '\0');
  while (parser.needs_input() && parser.response().body.size() < relayed_bytes_max) {
    const auto [error, size] = co_await stream.async_read_some(asio::buffer(buffer), transport::as_result);
    if (error) break;
    parser.add({buffer.data(), size});
  }
  if (!parser.is_complete()) co_return failed("it sends no complete response");
  co_return std::move(parser.response());
}

void take_tokens(const nlohmann::json& body, SavedLogin& login) {
  // Without a new refresh token, the old one stays valid (RFC 6749, section 6).
  login.refresh_token = body.value("refresh_token", login.refresh_token);
  if (!body.contains("id_token")) return;
  login.id_token = body.value("id_token", "");
  login.name = printable(body.value("name", ""));
  login.received_ms = wall_clock_ms();
  login.lifetime_ms = lifetime_ms_of(login.id_token, login.received_ms);
}

}  // namespace

Result<nlohmann::json> relay_to_provider(SavedLogin& login, nlohmann::json fields,
                                         std::chrono::milliseconds timeout) {
  fields["client"] = "terminal";
  Error why;
  for (auto member = login.members.begin(); member != login.members.end(); ++member) {
    asio::io_context io(1);
    const auto within = member + 1 == login.members.end() ? timeout : std::min(timeout, next_member_after);
    const auto response =
        complete(io, post_without_login(*member, fields.dump(), login.credentials(), within));
    if (!response) {
      if (why.what.empty()) why = response.error();
      continue;
    }
    auto body = nlohmann::json::parse(response->body, nullptr, false);
    if (!body.is_object()) body = nlohmann::json::object();
    if (response->status == 200) {
      take_tokens(body, login);
      std::iter_swap(login.members.begin(), member);
      return body;
    }
    const std::string message = printable(body.value("message", transport::status_text_of(*response)));
    if (response->status == 403) return failure(std::errc::permission_denied, message);
    why = {std::make_error_code(std::errc::io_error), *member + ": " + message};
  }
  return std::unexpected(why);
}

}  // namespace bellwether::ctl
