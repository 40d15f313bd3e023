#include "client/routes.hpp"

#include <algorithm>
#include <asio/this_coro.hpp>
#include <chrono>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <utility>

#include "client/http_connection.hpp"
#include "transport/same_address.hpp"

namespace bellwether::client {
namespace {

constexpr std::chrono::milliseconds peers_within{1000};

// A member learns another one's outside address when the two connect, so the routes may change with the reachable members.
std::string source_of_routes(const std::string& dialled, const std::vector<MemberStatus>& listed) {
  std::string source = dialled;
  for (const MemberStatus& member : listed)
    source.append(member.reachable ? " +" : " -").append(member.address);
  return source;
}

// A member that refuses the dialled host would do so again, so the advertised addresses count as its response.
asio::awaitable<std::vector<std::string>> ask_for_peers(std::string address,
                                                        std::vector<MemberStatus> listed) {
  const auto executor = co_await asio::this_coro::executor;
  HttpConnection connection(executor, std::move(address));
  const Result<void> opened = co_await connection.open(peers_within);
  if (!opened) co_return std::vector<std::string>();
  const HttpCall call{.target = "/v1/status/peers"};
  const Result<HttpAnswer> response = co_await connection.ask(call, peers_within);
  if (!response || response->status >= 500) co_return std::vector<std::string>();
  if (response->status == 200) co_return addresses_of_peers(response->body);
  std::vector<std::string> advertised(listed.size());
  std::ranges::transform(listed, advertised.begin(), &MemberStatus::address);
  co_return advertised;
}

}  // namespace

bool is_advertised(const std::string& address, const std::vector<MemberStatus>& listed) {
  return std::ranges::any_of(listed, [&](const MemberStatus& member) {
    return transport::is_same_address(member.address, address);
  });
}

bool is_of_cluster(const StatusAnswer& status, const std::string& cluster) {
  return status.cluster == cluster || std::ranges::count(status.former, cluster) > 0;
}

std::vector<std::string> addresses_of_peers(const std::string& body) {
  const auto json = nlohmann::json::parse(body, nullptr, false);
  const auto is_text = [](const nlohmann::json& each) { return each.is_string(); };
  if (!json.is_array() || !std::all_of(json.begin(), json.end(), is_text)) return {};
  return json.get<std::vector<std::string>>();
}

asio::awaitable<void> learn_routes(Members* members, std::string dialled, std::vector<MemberStatus> listed) {
  // The route to a single member was only a guess, since a load balancer may now lead to the others, too.
  if (listed.size() > 1 && members->routes().by_advertised.size() == 1) members->use({});
  if (listed.empty() || is_advertised(dialled, listed)) co_return;
  Members::Routes routes;
  routes.source = source_of_routes(dialled, listed);
  if (routes.source == members->routes().source) co_return;
  std::vector<std::string> peers(1, dialled);
  if (listed.size() > 1) peers = co_await ask_for_peers(dialled, listed);
  // Both lists are in the order of the ids.
  if (peers.size() != listed.size()) co_return;
  // A member that has just started may lack a route that another member has told.
  for (std::size_t at = 0; at < peers.size(); ++at) {
    const std::string& advertised = listed[at].address;
    const std::string route = peers[at] == advertised ? members->route_to(advertised) : peers[at];
    routes.by_advertised[advertised] = route;
    routes.are_proven = routes.are_proven || transport::is_same_address(route, dialled);
  }
  members->use(std::move(routes));
}

}  // namespace bellwether::client
