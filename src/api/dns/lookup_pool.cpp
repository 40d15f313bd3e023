#include "api/dns/lookup_pool.hpp"

#include <algorithm>

namespace bellwether::dns {
namespace {

std::string parent_domain(const std::string& name) {
  return name.substr(std::min(name.find('.'), name.size()));
}

}  // namespace

void LookupPool::add(const std::string& name) {
  std::list<std::string>& queue = domains_[parent_domain(name)].queue;
  queued_.emplace(name, queue.insert(queue.end(), name));
}

bool LookupPool::take(const std::string& name) {
  const auto found = queued_.find(name);
  if (found == queued_.end() || running_ == size_) return false;
  Domain& domain = domains_.at(parent_domain(name));
  if (domain.running == size_ - size_ / 4) return false;
  ++running_;
  ++domain.running;
  domain.queue.erase(found->second);
  queued_.erase(found);
  return true;
}

// Each domain that is passed over has a running lookup, so the size of the pool bounds the search.
std::optional<std::string> LookupPool::take_next() {
  if (queued_.empty() || running_ == size_) return std::nullopt;
  auto domain = domains_.upper_bound(last_domain_);
  for (std::size_t left = domains_.size(); left > 0; --left, ++domain) {
    if (domain == domains_.end()) domain = domains_.begin();
    if (domain->second.queue.empty()) continue;
    std::string name = domain->second.queue.front();
    if (!take(name)) continue;
    last_domain_ = domain->first;
    return name;
  }
  return std::nullopt;
}

void LookupPool::release(const std::string& name) {
  const std::string parent = parent_domain(name);
  Domain& domain = domains_.at(parent);
  --running_;
  if (--domain.running == 0 && domain.queue.empty()) domains_.erase(parent);
}

}  // namespace bellwether::dns
