// api/dns/lookup_pool.hpp: limits how many host names are looked up at once, and queues the others. A silent name server
// holds each lookup in its domain for many seconds. So domains take turns, and none gets over three quarters of the pool.
// Threads: one.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <string>

namespace bellwether::dns {

class LookupPool {
 public:
  explicit LookupPool(std::size_t size) : size_(size) {}

  // Queues a name that is neither queued nor running.
  void add(const std::string& name);
  // Returns true if the name was queued and may run now.
  bool take(const std::string& name);
  // Returns the name whose turn it is to run, if any may.
  std::optional<std::string> take_next();
  void release(const std::string& name);

 private:
  struct Domain {
    std::size_t running = 0;
    std::list<std::string> queue;
  };

  std::size_t size_;
  std::size_t running_ = 0;
  std::map<std::string, Domain> domains_;
  std::map<std::string, std::list<std::string>::iterator> queued_;
  std::string last_domain_;
};

}  // namespace bellwether::dns
