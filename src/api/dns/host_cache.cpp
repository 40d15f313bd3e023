#include "api/dns/host_cache.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <utility>

#include "api/dns/limits.hpp"
#include "api/dns/message.hpp"

namespace bellwether::dns {
namespace {

bool is_wire_loopback(const std::string& address) {
  return address.size() == 4 ? address.front() == 127
                             : address == wire_address(asio::ip::address_v6::loopback());
}

}  // namespace

std::shared_ptr<const HostCache::Entry> HostCache::get(const std::string& name, Time now) {
  auto found = entries_.find(name);
  if (found == entries_.end()) {
    auto added = std::make_shared<Entry>(Entry{name});
    if (entries_.size() == cached_hosts_max && !evict_oldest()) return added;
    found = entries_.emplace(name, added).first;
    oldest_first_.push_back(std::move(added));
  }
  Entry& entry = *found->second;
  if (!entry.is_pending && entry.asked_at + refreshed_after <= now) {
    entry.is_pending = true;
    entry.is_awaited = entry.asked_at + outdated_after <= now;
    entry.asked_at = now;
    pools_.at(entry.speed).add(name);
  }
  if (std::exchange(query_time_, now) != now) started_by_query_ = 0;
  if (started_by_query_ < lookups_per_query_max && pools_.at(entry.speed).take(name)) {
    ++started_by_query_;
    start_lookup(name);
  }
  return found->second;
}

// A pending entry stays, so the size of the cache also bounds the queue.
bool HostCache::evict_oldest() {
  const std::shared_ptr<Entry> oldest = std::move(oldest_first_.front());
  oldest_first_.pop_front();
  if (oldest->is_pending) {
    oldest_first_.push_back(oldest);
    return false;
  }
  entries_.erase(oldest->name);
  return true;
}

void HostCache::start_lookup(const std::string& name) {
  look_up_(name, [this, entry = entries_.at(name), started_at = clock_()](const auto& answer) {
    on_answer(*entry, started_at, answer);
  });
}

void HostCache::on_answer(Entry& entry, Time started_at, const transport::LookUps::Answer& answer) {
  pools_.at(entry.speed).release(entry.name);
  // A lookup that got no thread says nothing about its name.
  if (answer.error != asio::error::try_again)
    entry.speed = clock_() - started_at < slow_lookup_from ? Speed::fast : Speed::slow;
  entry.is_pending = entry.is_awaited = false;
  entry.has_failed = answer.error && answer.error != asio::error::host_not_found;
  if (!entry.has_failed) entry.addresses.clear();
  for (const asio::ip::address& address : answer.addresses) {
    // A record has no place for the interface of a link-local address.
    const bool needs_interface = address.is_v6() && address.to_v6().is_link_local();
    if (!needs_interface && entry.addresses.size() < host_addresses_max)
      entry.addresses.push_back(wire_address(address));
  }
  for (auto& [speed, pool] : pools_) {
    if (const auto name = pool.take_next()) start_lookup(*name);
  }
}

std::vector<std::string> ResponseHosts::addresses_of(const Host& host) {
  std::vector<std::string> addresses;
  if (entries_.size() < response_hosts_max || entries_.contains(host.name)) {
    const auto& entry = entries_[host.name] = cache_.get(host.name, now_);
    // While the resolver is down, the link to a member knows better where the member is.
    if (!entry->has_failed || host.last_reached.empty()) addresses = entry->addresses;
  }
  const bool is_self = host.owner == Host::Owner::self;
  const std::string fallback = is_self ? wire_address(own_address_) : host.last_reached;
  // Debian's /etc/hosts gives a machine's own name the address 127.0.1.1, which is wrong for clients elsewhere.
  if (is_self && !is_wire_loopback(fallback)) std::erase_if(addresses, is_wire_loopback);
  if (addresses.empty() && !fallback.empty()) addresses.push_back(fallback);
  return addresses;
}

bool ResponseHosts::should_wait(bool is_bare_alias, HostCache::Time now) const {
  const auto is_unknown = [](const auto& named) {
    return named.second->addresses.empty() && !named.second->has_failed;
  };
  const auto timeout =
      is_bare_alias && std::ranges::all_of(entries_, is_unknown) ? lookup_within : refresh_within;
  return now < now_ + timeout && std::ranges::any_of(entries_, [&](const auto& named) {
           return named.second->is_awaited && now < named.second->asked_at + timeout;
         });
}

}  // namespace bellwether::dns
