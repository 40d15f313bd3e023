// api/dns/zone_cache.hpp: keeps a zone in step with this member's catalog. Only queries cause a rebuild, so
// a node that nobody asks pays nothing.
// Threads: the I/O thread. A worker builds a large zone (docs/internals/calm.md, CA1).
#pragma once

#include <asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "api/dns/zone.hpp"
#include "service/service.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::dns {

class ZoneCache {
 public:
  // The cache outlives the node's workers.
  ZoneCache(service::Service& service, const asio::any_io_executor& executor, std::string domain)
      : service_(service),
        domain_(std::move(domain)),
        built_(executor, transport::Clock::time_point::max()) {}

  // Begins a rebuild if one is needed. Returns false if the zone is too old to use until then: call wait().
  bool refresh();
  asio::awaitable<void> wait();
  // Returns null if the last refresh() found this member too far behind to answer.
  const Zone* zone() const { return current_at_ == transport::Clock::time_point() ? nullptr : zone_.get(); }

 private:
  // Two zones from equal sources are equal.
  struct Source {
    Revision catalog_index = 0;
    std::vector<std::tuple<NodeId, std::string, catalog::Health>> members;
    ReachedMembers reached;

    friend bool operator==(const Source&, const Source&) = default;
  };

  void follow(const state::Store& store, transport::Clock::time_point now);

  service::Service& service_;
  const std::string domain_;
  // This timer never expires. Cancelling it wakes all coroutines that wait.
  asio::steady_timer built_;
  std::unique_ptr<const Zone> zone_;
  Source source_;
  // The zone was built, or last found equal to the catalog, at this time.
  transport::Clock::time_point current_at_;
  bool is_large_ = false;
  bool is_building_ = false;
};

}  // namespace bellwether::dns
