#include "api/dns/recent_clients.hpp"

#include <algorithm>

#include "api/dns/limits.hpp"
#include "base/join.hpp"
#include "transport/network.hpp"

namespace bellwether::dns {

void RecentClients::add(const asio::ip::address& client, Time now) {
  seen_at_[transport::plain(client)] = now;
  if (seen_at_.size() <= named_clients_max) return;
  const auto oldest = std::ranges::min_element(seen_at_, {}, [](const auto& seen) { return seen.second; });
  evicted_seen_at_ = oldest->second;
  seen_at_.erase(oldest);
}

std::string RecentClients::text(Time now) const {
  const Time since = now - std::chrono::hours(1);
  std::string list;
  for (const auto& [client, seen_at] : seen_at_) {
    if (seen_at >= since) add_to_list(list, client.to_string());
  }
  return evicted_seen_at_ >= since ? list + " and others" : list;
}

}  // namespace bellwether::dns
