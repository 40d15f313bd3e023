#include "api/catalog/probe.hpp"

#include <array>
#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "api/catalog/http_target.hpp"
#include "base/wall_clock.hpp"
#include "transport/address.hpp"
#include "transport/coroutine.hpp"
#include "transport/dial.hpp"
#include "transport/http_response.hpp"
#include "transport/replicas.hpp"

namespace bellwether::catalog {
namespace {

using std::chrono::milliseconds;
using Connected = std::variant<asio::ip::tcp::socket, std::string>;  // a text says why not

constexpr std::size_t shown_body_bytes_max = 4 * 1024;

Finding finding(Health health, std::string output) { return {health, std::move(output), wall_clock_ms()}; }

// Returns why the check must not connect to this address, or an empty text. A client's name may stand for several addresses.
std::string why_not(const asio::ip::address& target, const Vantage& vantage,
                    const std::vector<asio::ip::address>& clients) {
  const bool means_this_machine = target.is_loopback() || target.is_unspecified();
  if (!vantage.absent_member.empty() && means_this_machine)
    return "only " + vantage.absent_member + " can reach " + target.to_string() + ", and it does not answer";
  std::string why = transport::why_out_of_reach(target, vantage.reach, {});
  for (const asio::ip::address& client : clients) {
    if (why.empty()) break;
    why = transport::why_out_of_reach(target, vantage.reach, client);
  }
  return why;
}

// The addresses are judged first, and dialled as numbers: the name may lead elsewhere a moment later.
asio::awaitable<Connected> connect(std::string address, Vantage vantage, milliseconds within) {
  const auto until = transport::Clock::now() + within;
  const auto left = [&] {
    return std::max(milliseconds(1), std::chrono::ceil<milliseconds>(until - transport::Clock::now()));
  };
  const auto where = transport::parse_address(address);
  if (!where) co_return address + " is no HOST:PORT";
  const auto clients = co_await transport::addresses_of(vantage.client, left());
  const auto found = co_await transport::addresses_of(where->host, left());
  if (!found) co_return "the look-up of " + where->host + " has not ended in time";
  if (found->empty()) co_return "there is no host " + where->host;
  const auto executor = co_await asio::this_coro::executor;
  std::string why;
  for (const asio::ip::address& one : *found) {
    why = why_not(one, vantage, clients.value_or(std::vector<asio::ip::address>()));
    if (!why.empty()) continue;
    const std::string number = transport::to_string({one.to_string(), where->port});
    transport::Dial dial(executor);
    const transport::Deadline deadline(executor, left(), [&dial] { dial.cancel(); });
    auto dialled = co_await dial.connect(number);
    if (dialled) co_return *std::move(dialled);
    const bool is_late = dialled.error() == asio::error::operation_aborted;
    why = number + (is_late ? " does not answer" : ": " + dialled.error().message());
  }
  co_return why;
}

asio::awaitable<Finding> ask(asio::ip::tcp::socket socket, Check check, milliseconds within) {
  const std::string what = "HTTP " + check.method + " " + check.target + ": ";
  const transport::Deadline deadline(socket, within);
  const std::string request = http_request_of(check);
  const auto [write_error, written] =
      co_await asio::async_write(socket, asio::buffer(request), transport::as_result);
  transport::HttpResponseParser parser(check.method != "HEAD");
  const transport::HttpResponse& response = parser.response();
  std::array<char, 4096> piece{};
  std::error_code error = write_error;
  while (parser.needs_input() && response.body.size() < shown_body_bytes_max && !error) {
    const auto [read_error, size] =
        co_await socket.async_read_some(asio::buffer(piece), transport::as_result);
    parser.add({piece.data(), size});
    error = read_error;
  }
  const int status = response.status;
  if (status == 0) {
    const bool is_late = !socket.is_open();
    co_return finding(Health::critical,
                      what + (is_late ? "no answer within the check's timeout" : "no answer of HTTP"));
  }
  constexpr int too_many_requests = 429;
  const Health health = status / 100 == 2             ? Health::passing
                        : status == too_many_requests ? Health::warning
                                                      : Health::critical;
  co_return finding(health, what + status_text_of(response).substr(0, shown_body_bytes_max) +
                                " Output: " + response.body.substr(0, shown_body_bytes_max));
}

}  // namespace

asio::awaitable<Finding> probe(Check check, Vantage vantage) {
  const auto until = transport::Clock::now() + milliseconds(check.timeout_ms);
  std::string address = check.target;
  if (check.kind == Check::Kind::http) {
    auto target = http_target_in(check.target);
    if (!target) co_return finding(Health::critical, target.error());
    address = std::move(target->address);
  }
  const std::string shown = address;
  Connected connected =
      co_await connect(std::move(address), std::move(vantage), milliseconds(check.timeout_ms));
  if (const auto* why = std::get_if<std::string>(&connected)) co_return finding(Health::critical, *why);
  if (check.kind == Check::Kind::tcp)
    co_return finding(Health::passing, "TCP connect " + shown + ": Success");
  const auto left = std::chrono::ceil<milliseconds>(until - transport::Clock::now());
  auto socket = std::get<asio::ip::tcp::socket>(std::move(connected));
  co_return co_await ask(std::move(socket), std::move(check), std::max(left, milliseconds(1)));
}

}  // namespace bellwether::catalog
