#include "api/dns/zone_cache.hpp"

#include "api/consul/member_health.hpp"
#include "api/dns/limits.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::dns {

bool ZoneCache::refresh() {
  using service::StoreService;
  StoreService* store = service_.store();
  if (store == nullptr || service_.sync_state() == service::SyncState::behind) {
    // The zone may be very old when the member has caught up, so the next query waits for a new one.
    current_at_ = {};
    return true;
  }
  const auto now = transport::Clock::now();
  if (!is_building_) {
    store->ask(
        StoreService::Freshness::present, service::own_work, access::Right::token, StoreService::glance,
        [](const state::Store& present) { return present; },
        [this, now](const auto& present) { follow(*present, now); });
  }
  return zone_ && now - current_at_ < zone_lag_max;
}

asio::awaitable<void> ZoneCache::wait() {
  if (is_building_) co_await built_.async_wait(transport::as_result);
}

void ZoneCache::follow(const state::Store& store, transport::Clock::time_point now) {
  Source source{store.index_of(catalog::range_of_all()), {}, {}};
  // A small zone follows the catalog at once. A large one would keep a worker busy while services change.
  const bool is_recent = zone_ && now - current_at_ < zone_lag_max / 2;
  if (is_recent && (is_large_ || source.catalog_index == source_.catalog_index)) return;

  const consul::Nodes members(service_);
  const consul::MemberHealth health(store, members, false);
  for (const MemberStatus& member : members.all()) {
    source.members.emplace_back(member.id, member.address, health.of(member.id));
    source.reached[member.id] = service_.logs()->state_of(member.id).reached_at;
  }
  if (zone_ && source == source_) {
    current_at_ = now;
    return;
  }

  source_ = std::move(source);
  is_building_ = true;
  auto build = [store, members, domain = domain_, reached = source_.reached] {
    return std::make_unique<const Zone>(store, members, domain, reached);
  };
  auto install = [this, was_large = is_large_](std::unique_ptr<const Zone> zone) {
    zone_.swap(zone);
    current_at_ = transport::Clock::now();
    is_building_ = false;
    built_.cancel();
    // Freeing a large zone takes milliseconds, too.
    if (was_large)
      service_.workers().put_aside([old = std::move(zone)]() mutable { return old.reset(), true; },
                                   [](bool) {});
  };
  // Sorting the names takes about as long as reading them.
  const Cost reading = catalog::size_of(store, catalog::range_of_all());
  service_.workers().run(reading + reading, std::move(build), install);
  is_large_ = is_building_;
}

}  // namespace bellwether::dns
