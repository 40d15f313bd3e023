// A door in a closed cluster for the programs of one user on this machine: it adds TLS and the login, and passes everything else on
// as it is. A browser sees no unknown authority then.
#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdio>
#include <exception>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/random_name.hpp"
#include "client/connection_login.hpp"
#include "client/http_client.hpp"
#include "client/request.hpp"
#include "ctl/access/connection_drain.hpp"
#include "ctl/access/user_of_connection.hpp"
#include "ctl/commands.hpp"
#include "protocol/codec.hpp"
#include "settings/address.hpp"
#include "transport/address.hpp"
#include "transport/close_on_exec.hpp"
#include "transport/coroutine.hpp"
#include "transport/credentials.hpp"
#include "transport/dial.hpp"
#include "transport/socket_options.hpp"
#include "transport/stream.hpp"

namespace bellwether::ctl {
namespace {

using asio::ip::tcp;
using transport::as_result;
using transport::Stream;

constexpr std::size_t relayed_at_once = 64 * 1024;
constexpr std::chrono::milliseconds lingers{
    2000};  // for a client that still sends when it has its last answer
constexpr std::chrono::milliseconds accepts_again_after{100};
constexpr std::chrono::seconds members_asked_every{5};

bool leads_to(const std::string& member, std::uint16_t own_port) {
  const auto address = transport::parse_address(member);
  return address && address->port == own_port && settings::is_loopback(address->host);
}

class Relay : public std::enable_shared_from_this<Relay> {
 public:
  Relay(tcp::socket client, const Options& options, client::Members& members)
      : client_(std::move(client)), member_(client_.get_executor()), options_(options), members_(members) {
    transport::set_stream_options(client_.socket());
  }

  asio::awaitable<void> run() {
    std::string why = "no member is named";
    // Other connections change the order meanwhile.
    const std::vector<std::string> candidates = members_.candidates();
    for (const std::string& address : candidates) {
      if (leads_to(address, options_.port)) continue;
      std::string target = address;
      why = co_await reach(std::move(target));
      if (why.empty()) break;
      members_.doubt(address);
    }
    if (!why.empty()) {
      co_await refuse(std::move(why));
      co_return co_await drop_rest();
    }
    auto answers = [self = shared_from_this()] { return self->relay_answers(); };
    transport::start_coroutine(client_.get_executor(), std::move(answers), [](const std::exception_ptr&) {});
    co_await relay_requests();
  }

 private:
  // Returns why this member cannot be used, or an empty text.
  asio::awaitable<std::string> reach(std::string address) {
    // The client's bytes cannot be sent twice. So a request of the proxy's own waits until the member accepts
    // the JWT, in case the member defers the login or the file is renewed late.
    if (transport::Credentials::for_next_login()->has_jwt()) {
      Packet question = LeaderRequest{};
      const Result<Packet> answer =
          co_await client::ask_member(address, std::move(question), options_.timeout);
      const bool is_unchecked = !answer && (answer.error().code == client::login_pending ||
                                            answer.error().code == std::errc::timed_out);
      if (is_unchecked) co_return answer.error().what;
    }
    transport::Dial dial(client_.get_executor());
    const transport::Deadline deadline(client_.get_executor(), options_.timeout, [this, &dial] {
      std::error_code ignored;
      dial.cancel();
      member_.close(ignored);
    });
    std::string target = address;
    transport::Dial::Outcome connected = co_await dial.connect(std::move(target));
    if (!connected) co_return address + ": " + connected.error().message();
    member_ = Stream(*std::move(connected));
    transport::set_link_options(member_.socket());
    Result<std::string> login = co_await login_.begin(member_);
    if (!login) co_return address + ": " + login.error().what;
    const std::error_code error = co_await member_.write_all(*std::move(login));
    co_return error ? address + ": " + error.message() : std::string();
  }

  asio::awaitable<void> refuse(std::string why) {
    std::fprintf(stderr, "bellwetherctl: %s\n", why.c_str());
    why = "bellwetherctl proxy reaches no member: " + why + "\n";
    std::string answer =
        "HTTP/1.1 502 Bad Gateway\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n"
        "Content-Length: " +
        std::to_string(why.size()) + "\r\n\r\n" + why;
    co_await client_.write_all(std::move(answer));
    co_await client_.end_output();
  }

  // A connection that is closed with unread input is reset, and the reset can overtake the last answer. So what the client still
  // sends is read and dropped for a while.
  asio::awaitable<void> drop_rest() {
    const transport::Deadline deadline(client_, lingers);
    std::string piece = co_await next_of(client_);
    while (!piece.empty()) piece = co_await next_of(client_);
  }

  asio::awaitable<void> relay_requests() {
    std::string piece = co_await next_of(client_);
    speaks_packets_ = piece.starts_with('{');
    std::error_code error;
    while (!piece.empty() && !error) {
      if (login_.has_jwt()) drain_.see_from_client(piece);
      error = co_await member_.write_all(std::move(piece));
      piece = co_await next_of(client_);
    }
    co_await member_.end_output();
    if (error) co_await drop_rest();
  }

  asio::awaitable<void> relay_answers() {
    std::string piece = co_await next_of(member_);
    // A login that is refused is answered by a packet, whatever follows it.
    const bool is_refusal = !speaks_packets_ && piece.starts_with("{\"type\":\"error\"");
    if (is_refusal) {
      const auto answer = decode(piece.substr(0, piece.find('\n')), {});
      const auto* error = answer ? std::get_if<ErrorAnswer>(&answer->packet) : nullptr;
      std::string why = error == nullptr ? "the login was refused" : error->message;
      co_await refuse(std::move(why));
      piece.clear();
    }
    while (!piece.empty()) {
      piece = drain_.pass_to_client(std::move(piece));
      const std::error_code error = co_await client_.write_all(std::move(piece));
      if (error) break;
      piece = co_await next_of(member_);
    }
    co_await client_.end_output();
    asio::steady_timer linger(client_.get_executor(), lingers);
    co_await linger.async_wait(as_result);
    std::error_code ignored;
    client_.close(ignored);
    member_.close(ignored);
  }

  // Returns an empty text at the end.
  static asio::awaitable<std::string> next_of(Stream& stream) {
    std::string piece(relayed_at_once, '\0');
    const auto space = asio::buffer(piece);
    const auto [error, size] = co_await stream.async_read_some(space, as_result);
    piece.resize(error ? 0 : size);
    co_return piece;
  }

  Stream client_;
  Stream member_;
  const Options& options_;
  client::Members& members_;
  bool speaks_packets_ = false;
  client::ConnectionLogin login_;
  ConnectionDrain drain_{[this] { return login_.is_outdated(); }};
};

// As a side effect of any call, the client learns all members, and puts those last that do not respond.
asio::awaitable<void> follow_members(std::shared_ptr<client::HttpClient> http) {
  const client::Cancellation never;
  const client::HttpCall call{.target = "/v1/status/leader"};
  while (true) {
    client::HttpTerms terms;
    (void)co_await http->call(call, std::move(terms));
    co_await client::pause_for(members_asked_every, never);
  }
}

asio::awaitable<void> serve(tcp::acceptor& acceptor, const Options& options, client::Members& members) {
  while (true) {
    tcp::socket client(acceptor.get_executor());
    const auto [error] = co_await acceptor.async_accept(client, as_result);
    if (error) {  // no file descriptors are left
      asio::steady_timer pause(acceptor.get_executor(), accepts_again_after);
      co_await pause.async_wait(as_result);
      continue;
    }
    transport::set_close_on_exec(client);
    std::error_code unknown;
    if (!is_of_own_user(client.remote_endpoint(unknown), client.local_endpoint(unknown))) continue;
    auto relay = std::make_shared<Relay>(std::move(client), options, members);
    auto run = [relay] { return relay->run(); };
    transport::start_coroutine(acceptor.get_executor(), std::move(run), [](const std::exception_ptr&) {});
  }
}

}  // namespace

int run_proxy(const Options& options) {
  if (!transport::Credentials::in_use())
    return not_done(
        "the proxy logs in for others: give it --token FILE or --secret FILE, or run bellwetherctl login");
  for (const std::string& member : options.members)
    if (leads_to(member, options.port))
      return not_done("the proxy itself would listen at " + member +
                      ": name a member by --clusterip, or another port by --port");
  client::Members members(options.members);
  asio::io_context io(1);
  tcp::acceptor acceptor(io);
  const tcp::endpoint own(asio::ip::address_v4::loopback(), options.port);
  std::error_code error = transport::open_close_on_exec(acceptor, own.protocol());
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(own, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (error)
    return not_done("port " + std::to_string(options.port) + " cannot be used: " + error.message() +
                    "; choose another one by --port");
  const std::string port = std::to_string(acceptor.local_endpoint(error).port());
  const int shown =
      print("http://127.0.0.1:" + port + "/ leads to the cluster, for this user's programs only\n");
  if (shown != 0) return shown;
  auto http = std::make_shared<client::HttpClient>(io.get_executor(), members, random_number());
  transport::start_coroutine(io.get_executor(), follow_members(std::move(http)),
                             [](const std::exception_ptr&) {});
  transport::start_coroutine(io.get_executor(), serve(acceptor, options, members),
                             [](const std::exception_ptr&) {});
  io.run();
  return 0;
}

}  // namespace bellwether::ctl
