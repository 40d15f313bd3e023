// api/dns/recent_clients.hpp: the addresses that sent a query most recently, for an operator who chooses --dns-from.
// Threads: values.
#pragma once

#include <asio/ip/address.hpp>
#include <chrono>
#include <map>
#include <string>

namespace bellwether::dns {

class RecentClients {
 public:
  using Time = std::chrono::steady_clock::time_point;

  void add(const asio::ip::address& client, Time now);
  // Lists the clients of the last hour, or returns an empty string.
  std::string text(Time now) const;

 private:
  std::map<asio::ip::address, Time> seen_at_;
  // The last client that had to make way was seen at this time.
  Time evicted_seen_at_ = Time::min();
};

}  // namespace bellwether::dns
