#include "client/members.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::client {
namespace {

bool contains(const std::vector<std::string>& list, const std::string& address) {
  return std::find(list.begin(), list.end(), address) != list.end();
}

}  // namespace

Members::Members(std::vector<std::string> seeds) : seeds_(std::move(seeds)) {
  for (const std::string& seed : seeds_) learn(seed);
}

void Members::add(const std::string& address) {
  if (!contains(by_hope_, address)) by_hope_.push_back(address);
}

void Members::learn(const std::string& address) {
  for (const std::string& usable : with_routes({address})) add(usable);
}

void Members::learn_all(const std::vector<std::string>& addresses) {
  const std::vector<std::string> usable = with_routes(addresses);
  std::erase_if(by_hope_,
                [&](const std::string& known) { return !contains(usable, known) && !is_seed(known); });
  for (const std::string& address : usable) add(address);
}

void Members::learn_leader(const std::string& address) {
  learn(address);
  const auto leader = std::find(by_hope_.begin(), by_hope_.end(), route_to(address));
  std::rotate(by_hope_.begin(), leader, leader + 1);
}

bool Members::is_seed(const std::string& address) const { return contains(seeds_, address); }

void Members::use(Routes routes) {
  *routes_ = std::move(routes);
  for (const auto& [advertised, route] : routes_->by_advertised) {
    if (route == advertised) continue;
    if (routes_->are_proven && !is_seed(advertised)) std::erase(by_hope_, advertised);
    add(route);
  }
}

std::string Members::route_to(const std::string& advertised) const {
  const auto found = routes_->by_advertised.find(advertised);
  return found == routes_->by_advertised.end() ? advertised : found->second;
}

std::vector<std::string> Members::with_routes(const std::vector<std::string>& addresses) const {
  std::vector<std::string> usable;
  usable.reserve(2 * addresses.size());
  for (const std::string& address : addresses) usable.push_back(route_to(address));
  if (!routes_->are_proven) usable.insert(usable.end(), addresses.begin(), addresses.end());
  return usable;
}

void Members::doubt(const std::string& address) {
  const auto doubtful = std::find(by_hope_.begin(), by_hope_.end(), address);
  if (doubtful != by_hope_.end()) std::rotate(doubtful, doubtful + 1, by_hope_.end());
}

}  // namespace bellwether::client
