#include "api/catalog/probe.hpp"

#include <array>
#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <chrono>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "api/catalog/check_tls.hpp"
#include "api/catalog/http_target.hpp"
#include "api/grpc/health_call.hpp"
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

milliseconds left_until(transport::Clock::time_point until) {
  return std::max(milliseconds(1), std::chrono::ceil<milliseconds>(until - transport::Clock::now()));
}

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
asio::awaitable<Connected> connect(std::string address, Vantage vantage, transport::Clock::time_point until) {
  const auto where = transport::parse_address(address);
  if (!where) co_return address + " is not HOST:PORT";
  std::optional<std::vector<asio::ip::address>> clients;
  if (vantage.reach == transport::Reach::own || vantage.reach == transport::Reach::local)
    clients = co_await transport::addresses_of(vantage.client, left_until(until));
  const auto found = co_await transport::addresses_of(where->host, left_until(until));
  if (!found) co_return "the look-up of " + where->host + " has timed out";
  if (found->empty()) co_return "there is no host " + where->host;
  std::string why;
  std::vector<asio::ip::address> allowed;
  for (const asio::ip::address& one : *found) {
    why = why_not(one, vantage, clients.value_or(std::vector<asio::ip::address>()));
    if (why.empty()) allowed.push_back(one);
  }
  if (allowed.empty()) co_return why;
  if (allowed.size() == 1) address = transport::to_string({allowed.front().to_string(), where->port});
  const auto executor = co_await asio::this_coro::executor;
  transport::Dial dial(executor);
  const transport::Deadline deadline(executor, left_until(until), [&dial] { dial.cancel(); });
  auto dialling = dial.connect(*where, std::move(allowed));
  auto dialled = co_await std::move(dialling);
  if (dialled) co_return *std::move(dialled);
  const bool is_late = dialled.error() == asio::error::operation_aborted;
  co_return address + (is_late ? " does not answer" : ": " + dialled.error().message());
}

// One run of a check. Its redirects share its timeout.
class Probe {
 public:
  Probe(const asio::any_io_executor& executor, Check check, Vantage vantage, service::WorkService& workers)
      : check_(std::move(check)),
        vantage_(std::move(vantage)),
        workers_(workers),
        until_(transport::Clock::now() + milliseconds(check_.timeout_ms)),
        stream_(executor),
        deadline_(executor, left_until(until_), [this] {
          std::error_code ignored;
          stream_.socket().shutdown(asio::socket_base::shutdown_both, ignored);
        }) {}

  asio::awaitable<Finding> by_tcp();
  asio::awaitable<Finding> by_http();
  asio::awaitable<Finding> by_grpc();

 private:
  // Returns why there is no connection, or an empty text.
  asio::awaitable<std::string> open(std::string address, bool uses_tls);
  // Returns an empty text at the end of the connection, and after the timeout.
  asio::awaitable<std::string> read();
  asio::awaitable<transport::HttpResponse> send_request();
  bool is_late() const { return transport::Clock::now() >= until_; }
  std::string timeout_or(const std::string& why) const {
    return is_late() ? "no answer within the check's timeout" : why;
  }

  Check check_;
  const Vantage vantage_;
  service::WorkService& workers_;
  const transport::Clock::time_point until_;
  transport::Stream stream_;
  const transport::Deadline deadline_;
};

asio::awaitable<std::string> Probe::open(std::string address, bool uses_tls) {
  Connected connected = co_await connect(address, vantage_, until_);
  if (const auto* why = std::get_if<std::string>(&connected)) co_return *why;
  if (is_late()) co_return address + " does not answer";
  stream_ = transport::Stream(std::get<asio::ip::tcp::socket>(std::move(connected)));
  if (!uses_tls) co_return std::string();
  std::string host = transport::parse_address(address)->host;
  const std::string why = co_await start_tls(stream_, check_, std::move(host), workers_);
  co_return why.empty() ? why : address + ": " + timeout_or(why);
}

asio::awaitable<std::string> Probe::read() {
  std::array<char, 4096> chunk{};
  const auto [error, size] = co_await stream_.async_read_some(asio::buffer(chunk), transport::as_result);
  co_return std::string(chunk.data(), is_late() ? 0 : size);
}

asio::awaitable<transport::HttpResponse> Probe::send_request() {
  std::string request = http_request_of(check_);
  co_await stream_.write_all(std::move(request));
  transport::HttpResponseParser parser(check_.method != "HEAD");
  while (parser.needs_input() && parser.response().body.size() < shown_body_bytes_max) {
    const std::string chunk = co_await read();
    if (chunk.empty()) break;
    parser.add(chunk);
  }
  co_return std::move(parser.response());
}

asio::awaitable<Finding> Probe::by_tcp() {
  const std::string why = co_await open(check_.target, check_.tcp_uses_tls);
  if (!why.empty()) co_return finding(Health::critical, why);
  const std::string protocol = check_.tcp_uses_tls ? "TCP+TLS" : "TCP";
  co_return finding(Health::passing, protocol + " connect " + check_.target + ": Success");
}

asio::awaitable<Finding> Probe::by_http() {
  const std::string what = "HTTP " + check_.method + " " + check_.target + ": ";
  for (int redirects = 0; redirects <= redirects_max; ++redirects) {
    const std::string context = redirects == 0 ? "" : what + "after a redirect, ";
    const auto target = http_target_in(check_.target);
    if (!target)
      co_return finding(Health::critical, context + target.error().substr(0, shown_body_bytes_max));
    const std::string address = to_string(target->address);
    const std::string why = co_await open(address, target->uses_tls);
    if (!why.empty()) co_return finding(Health::critical, context + why.substr(0, shown_body_bytes_max));
    const transport::HttpResponse response = co_await send_request();
    const int status = response.status;
    if (status == 0) co_return finding(Health::critical, what + timeout_or("no HTTP response"));
    const std::string location = header_of(response, "Location");
    const bool is_redirect = (status >= 301 && status <= 303) || status == 307 || status == 308;
    if (is_redirect && !location.empty() && !check_.disables_redirects) {
      check_ = redirected(std::move(check_), status, location);
      continue;
    }
    constexpr int too_many_requests = 429;
    const Health health = status / 100 == 2             ? Health::passing
                          : status == too_many_requests ? Health::warning
                                                        : Health::critical;
    co_return finding(health, what + status_text_of(response).substr(0, shown_body_bytes_max) +
                                  " Output: " + response.body.substr(0, shown_body_bytes_max));
  }
  co_return finding(Health::critical, what + "stopped after " + std::to_string(redirects_max) + " redirects");
}

asio::awaitable<Finding> Probe::by_grpc() {
  const std::string address = check_.target.substr(0, check_.target.find('/'));
  const std::string service = check_.target.substr(std::min(address.size() + 1, check_.target.size()));
  const std::string why = co_await open(address, check_.grpc_uses_tls);
  if (!why.empty()) co_return finding(Health::critical, why);
  grpc::HealthCall call(check_.tls_server_name.empty() ? address : check_.tls_server_name, service,
                        check_.grpc_uses_tls);
  while (!call.is_over()) {
    std::string output = call.take_output();
    co_await stream_.write_all(std::move(output));
    const std::string chunk = co_await read();
    call.add(chunk);
  }
  const std::string what = "gRPC check " + check_.target + ": ";
  if (call.problem().empty()) co_return finding(Health::passing, what + "success");
  co_return finding(Health::critical, what + timeout_or(call.problem()).substr(0, shown_body_bytes_max));
}

}  // namespace

asio::awaitable<Finding> probe(Check check, Vantage vantage, service::WorkService& workers) {
  const Check::Kind kind = check.kind;
  const auto executor = co_await asio::this_coro::executor;
  Probe run(executor, std::move(check), std::move(vantage), workers);
  if (kind == Check::Kind::http) co_return co_await run.by_http();
  if (kind == Check::Kind::grpc) co_return co_await run.by_grpc();
  co_return co_await run.by_tcp();
}

}  // namespace bellwether::catalog
