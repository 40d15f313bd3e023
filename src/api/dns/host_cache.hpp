// api/dns/host_cache.hpp: the addresses of the zone's host names, from the system's resolver. getaddrinfo() tells no
// TTL, so a name that is in use is looked up again each second. A failed lookup keeps the previous addresses.
// Source:  RFC 8767 (serving stale data).
// Threads: the I/O thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/dns/zone.hpp"
#include "transport/coroutine.hpp"
#include "transport/look_up.hpp"

namespace bellwether::dns {

class HostCache {
 public:
  using Time = transport::Clock::time_point;
  // Begins a lookup, whose callback runs in a later turn of the event loop, while the cache still exists.
  using LookUp = std::function<void(const std::string& name, transport::LookUps::Done)>;

  struct Entry {
    std::string name;
    std::vector<std::string> addresses = {};
    Time asked_at = Time::min();
    bool is_pending = false;
    // Queries wait for the pending lookup, because the addresses are missing or outdated.
    bool is_awaited = false;
    bool has_failed = false;
  };

  explicit HostCache(LookUp look_up) : look_up_(std::move(look_up)) {}

  // Returns what is known of the name, and begins a lookup if one is due.
  std::shared_ptr<const Entry> get(const std::string& name, Time now);

 private:
  bool evict_oldest();
  void start_lookups();
  void on_answer(Entry& entry, const transport::LookUps::Answer& answer);

  const LookUp look_up_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::deque<std::shared_ptr<Entry>> oldest_first_;
  std::deque<std::shared_ptr<Entry>> queued_;
  std::size_t running_ = 0;
};

// The lookups of one response, and how long the response should wait for them.
class ResponseHosts {
 public:
  // The query was sent to `own_address`.
  ResponseHosts(HostCache& cache, asio::ip::address own_address, HostCache::Time now)
      : cache_(cache), own_address_(std::move(own_address)), now_(now) {}

  std::vector<std::string> addresses_of(const Host& host);
  // Returns true while an awaited lookup has neither ended nor taken too long. A response that is only a CNAME
  // is useless to most clients, so it waits longer.
  bool should_wait(bool is_bare_alias, HostCache::Time now) const;

 private:
  HostCache& cache_;
  const asio::ip::address own_address_;
  const HostCache::Time now_;
  std::map<std::string, std::shared_ptr<const HostCache::Entry>> entries_;
};

}  // namespace bellwether::dns
