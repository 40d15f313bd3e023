#include "node/report/link_watch.hpp"

#include <utility>
#include <vector>

#include "node/report/log.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {

LinkWatch::LinkWatch(asio::io_context& io, std::string own_address, const TextsByMember& addresses,
                     const TextsByMember& refusals)
    : own_address_(std::move(own_address)),
      addresses_(addresses),
      refusals_(refusals),
      ticker_(io, std::chrono::seconds(1), [this] { look(); }) {}

void LinkWatch::look() {
  const auto now = OneWayLinks::Clock::now();
  const std::set<NodeId> logged = std::exchange(unreachable_, {});
  std::vector<LeaderInfo> blocked;
  for (const auto& [id, address] : addresses_) {
    if (links_.is_not_dialled_by(id, now)) blocked.push_back({id, address});
    if (!links_.cannot_connect_to(id, now) || refusals_.contains(id)) continue;
    unreachable_.insert(id);
    if (logged.contains(id)) continue;
    log::warn(name_of(id) + " is running, but this node cannot connect to its address " + address +
              ". Open that port in the firewall, or correct that node's --advertise");
  }
  const std::string text =
      blocked.empty() ? "" : names_of(blocked) + " cannot connect to this node's address " + own_address_;
  if (std::exchange(blocked_inbound_, text) == text || text.empty()) return;
  log::warn(text +
            ", although the other direction works. Open that port in the firewall, or correct --advertise");
}

}  // namespace bellwether::node
