// api/dns/host_cache.hpp: the addresses of the zone's host names, from the system's resolver. getaddrinfo() tells no
// TTL, so a name that is in use is looked up again each second. A failed lookup keeps the previous addresses.
// New, fast and slow names have separate pools of lookups, so that slow names do not delay the others.
// Source:  RFC 8767 (serving stale data).
// Threads: the I/O thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/dns/limits.hpp"
#include "api/dns/lookup_pool.hpp"
#include "api/dns/zone.hpp"
#include "transport/coroutine.hpp"
#include "transport/look_up.hpp"

namespace bellwether::dns {

class HostCache {
 public:
  using Time = transport::Clock::time_point;
  // Begins a lookup, whose callback runs in a later turn of the event loop, while the cache still exists.
  using LookUp = std::function<void(const std::string& name, transport::LookUps::Done)>;

  // How long the last lookup of a name has taken.
  enum class Speed { unknown, fast, slow };

  struct Entry {
    std::string name;
    std::vector<std::string> addresses = {};
    Time asked_at = Time::min();
    bool is_pending = false;
    // Queries wait for the pending lookup, because the addresses are missing or outdated.
    bool is_awaited = false;
    bool has_failed = false;
    Speed speed = Speed::unknown;
  };

  explicit HostCache(LookUp look_up, std::function<Time()> clock = transport::Clock::now)
      : look_up_(std::move(look_up)), clock_(std::move(clock)) {}

  // Returns what is known of the name, and begins a lookup if one is due. All calls for one query have the same `now`.
  std::shared_ptr<const Entry> get(const std::string& name, Time now);

 private:
  bool evict_oldest();
  void start_lookup(const std::string& name);
  void on_answer(Entry& entry, Time started_at, const transport::LookUps::Answer& answer);

  const LookUp look_up_;
  const std::function<Time()> clock_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
  std::deque<std::shared_ptr<Entry>> oldest_first_;
  std::map<Speed, LookupPool> pools_{{Speed::unknown, LookupPool(first_lookups_max)},
                                     {Speed::fast, LookupPool(fast_lookups_max)},
                                     {Speed::slow, LookupPool(slow_lookups_max)}};
  Time query_time_ = Time::min();
  std::size_t started_by_query_ = 0;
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
