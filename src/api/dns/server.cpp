#include "api/dns/server.hpp"

#include <algorithm>
#include <utility>

#include "api/dns/answer.hpp"
#include "api/dns/tcp_session.hpp"
#include "api/dns/udp_port.hpp"
#include "base/random_name.hpp"

namespace bellwether::dns {

Server::Server(service::Service& service, const asio::any_io_executor& executor, Settings settings)
    : executor_(executor),
      settings_(std::move(settings)),
      cache_(service, executor, settings_.domain),
      random_(random_number()) {}

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<TcpSession>(shared_from_this(), std::move(stream), std::move(memory));
}

std::error_code Server::open_udp(const asio::ip::address& address, std::uint16_t port) {
  return serve_udp(shared_from_this(), executor_, {address, port});
}

bool Server::serves(const asio::ip::address& client) const {
  return std::ranges::any_of(settings_.clients, [&](const auto& network) { return network.has(client); });
}

asio::awaitable<std::string> Server::respond(std::string_view message, asio::ip::address client,
                                             Transport transport) {
  name_.begin();
  const std::optional<Query> query = read_query(message);
  if (!query) co_return std::string();
  Response response(*query, transport, static_cast<std::uint32_t>(settings_.ttl.count()));
  if (!serves(client)) co_return response.finish(Rcode::refused);
  if (query->error != Rcode::noerror) co_return response.finish(query->error);
  if (!cache_.refresh()) co_await cache_.wait();
  if (transport == Transport::tcp) {
    transport::Turns::Turn turn(executor_, tcp_turns_);
    if (!turn.take()) co_await turn.wait();
  }
  name_.begin();
  const Zone* zone = cache_.zone();
  co_return response.finish(zone == nullptr ? Rcode::servfail : answer(*zone, *query, random_, response));
}

}  // namespace bellwether::dns
