// api/dns/zone.hpp: an index of the catalog by DNS names, so that a query decodes no record of the store.
// Threads: built on any thread, and constant from then on.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/consul/nodes.hpp"
#include "state/store.hpp"

namespace bellwether::dns {

// An endpoint is a healthy instance, or a node.
struct Endpoint {
  // The address has 4 or 16 bytes. It is empty if the target is a registered host name.
  std::string address;
  // The target of SRV, NS and CNAME records is in wire format.
  std::string target;
  std::uint16_t port = 0;
  std::uint16_t weight = 1;
  // Endpoints with equal values have the same address, or the same target and port. Both are below
  // Zone::size(), so a bitmap finds duplicates.
  std::size_t address_number = 0;
  std::size_t target_number = 0;
};

class Zone {
 public:
  struct Found {
    std::vector<const Endpoint*> endpoints;
    // A name also exists if only names below it have endpoints (RFC 8020).
    bool exists = false;
  };

  Zone(const state::Store& store, const consul::Nodes& members, std::string domain);

  const std::string& domain() const { return domain_; }
  const std::vector<std::string>& domain_labels() const { return domain_labels_; }
  std::size_t size() const { return endpoints_.size(); }

  // All names are in lower case. An empty tag selects all healthy instances.
  Found service(const std::string& name, std::string_view tag) const;
  Found node(std::string_view name) const { return find(nodes_, name); }
  Found live_members() const { return find(members_, {}); }
  // Returns the target for a name such as 1.0.0.10.in-addr.arpa, or null.
  const std::string* pointer(const std::string& name) const;

 private:
  class Builder;
  // The keys are sorted, and written backwards, so that the names below a name are neighbors.
  using Names = std::vector<std::pair<std::string, std::size_t>>;

  Found find(const Names& names, std::string_view name) const;

  const std::string domain_;
  const std::vector<std::string> domain_labels_;
  std::vector<Endpoint> endpoints_;
  std::map<std::string, Names> tags_by_service_;
  Names nodes_;
  Names members_;
  std::map<std::string, std::string> pointers_;
};

}  // namespace bellwether::dns
