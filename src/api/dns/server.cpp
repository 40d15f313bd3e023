#include "api/dns/server.hpp"

#include <algorithm>
#include <utility>

#include "api/dns/answer.hpp"
#include "api/dns/tcp_session.hpp"
#include "base/random_name.hpp"

namespace bellwether::dns {

Server::Server(service::Service& service, const asio::any_io_executor& executor, Settings settings)
    : service_(service),
      executor_(executor),
      settings_(std::move(settings)),
      cache_(service, executor, settings_.domain),
      hosts_(std::bind_front(&transport::LookUps::start, &transport::LookUps::of(executor))),
      random_(random_number()) {}

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<TcpSession>(shared_from_this(), std::move(stream), std::move(memory));
}

std::error_code Server::open_udp(const asio::ip::address& address, std::uint16_t port,
                                 const OnBound& on_bound) {
  return serve_udp(shared_from_this(), executor_, {address, port}, on_bound);
}

bool Server::serves(const asio::ip::address& client) const {
  return std::ranges::any_of(settings_.clients, [&](const auto& network) { return network.has(client); });
}

bool Server::admit(const asio::ip::address& client) {
  const bool is_served = serves(client);
  if (!is_served || settings_.ends_when_secured)
    (is_served ? served_ : refused_).add(client, transport::Clock::now());
  return is_served;
}

std::vector<std::string> Server::notes() const {
  std::vector<std::string> lines;
  if (const std::string clients = served_.text(transport::Clock::now()); !clients.empty()) {
    lines.push_back(
        "without --allow-open, this node will answer no DNS unless --dns-from names the clients; queries of "
        "the last hour came from " +
        clients);
  }
  if (const std::string clients = refused_.text(transport::Clock::now()); !clients.empty())
    lines.push_back("within the last hour, this node refused DNS clients that --dns-from does not name: " +
                    clients);
  return lines;
}

asio::awaitable<std::optional<std::string>> Server::respond(Request request, bool may_wait) {
  name_.begin();
  const std::optional<Query> query = read_query(request.message);
  if (!query) co_return std::string();
  if (const Rcode error = request.is_admitted || admit(request.client) ? query->error : Rcode::refused;
      error != Rcode::noerror)
    co_return counted({error, Response(*query, request.transport).finish(error)});
  if (service_.sync_state() == service::SyncState::unknown && can_wait()) {
    if (!may_wait) co_return std::nullopt;
    co_await wait_for_leader();
  }
  if (may_wait) {
    co_await wait_for_zone_and_turn();
  } else if (!cache_.refresh()) {
    co_await cache_.wait();
  }

  ResponseHosts hosts(hosts_, request.destination, transport::Clock::now());
  // A second attempt repeats the random choices, so that it needs the names that the first one has looked up.
  Random same_choices = random_;
  Answer first = answer_from_zone(*query, request.transport, hosts, random_);
  std::function<bool()> awaits_lookup = [&] {
    return hosts.should_wait(first.is_bare_alias, transport::Clock::now());
  };
  if (!awaits_lookup() || !can_wait()) co_return counted(std::move(first));
  if (!may_wait) co_return std::nullopt;
  // A waiting query should not hold the memory of a response.
  std::string().swap(first.message);
  co_await wait_while(std::move(awaits_lookup));
  co_await wait_for_zone_and_turn();
  co_return counted(answer_from_zone(*query, request.transport, hosts, same_choices));
}

// Resolvers ask another member after REFUSED, whereas dnsmasq passes a SERVFAIL on to its client.
Server::Answer Server::answer_from_zone(const Query& query, Transport transport, ResponseHosts& hosts,
                                        Random& random) {
  name_.begin();
  Response response(query, transport, static_cast<std::uint32_t>(settings_.ttl.count()));
  const Zone* zone = cache_.zone();
  const auto addresses_of = [&hosts](const Host& host) { return hosts.addresses_of(host); };
  const Rcode code = zone == nullptr ? Rcode::refused : answer(*zone, query, addresses_of, random, response);
  return {code, response.finish(code), response.ends_with_alias()};
}

std::string Server::counted(Answer answer) {
  ++response_counts_[answer.code];
  return std::move(answer.message);
}

// Most lookups and elections take a millisecond or two, so the pauses begin short.
asio::awaitable<void> Server::wait_while(std::function<bool()> condition) {
  using namespace std::chrono_literals;
  asio::steady_timer timer(executor_);
  ++waiting_;
  for (auto pause = 1ms; condition(); pause = std::min(2 * pause, 50ms)) {
    timer.expires_after(pause);
    co_await timer.async_wait(transport::as_result);
  }
  --waiting_;
}

// This member cannot tell whether a majority goes on without it. If one does, the delay lets its responses win.
asio::awaitable<void> Server::wait_for_leader() {
  return wait_while([this, end = transport::Clock::now() + leaderless_delay] {
    return service_.sync_state() == service::SyncState::unknown && transport::Clock::now() < end;
  });
}

asio::awaitable<void> Server::wait_for_zone_and_turn() {
  name_.begin();
  ++waiting_;
  if (!cache_.refresh()) co_await cache_.wait();
  transport::Turns::Turn turn(executor_, turns_);
  if (!turn.take()) co_await turn.wait();
  --waiting_;
}

}  // namespace bellwether::dns
