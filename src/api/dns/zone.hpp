// api/dns/zone.hpp: an index of the catalog by DNS names, so that a query decodes no record of the store.
// Threads: built on any thread, and constant from then on.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/consul/nodes.hpp"
#include "state/store.hpp"

namespace bellwether::dns {

// A host is where a node or an instance can be reached. All addresses are in wire format, or empty.
struct Host {
  enum class Owner { registration, member, self };

  std::string ipv4 = {};
  std::string ipv6 = {};
  // The name, in lower case, supplies the addresses of the families that are missing above.
  std::string name = {};
  Owner owner = Owner::registration;
  // A member was last reached at this address, which stands in while its name does not resolve.
  std::string last_reached = {};

  // Returns true if the host is answered with a CNAME. A member is not, as an agent of Consul is not.
  bool is_alias() const { return owner == Owner::registration && ipv4.empty() && ipv6.empty(); }
  friend auto operator<=>(const Host&, const Host&) = default;
};

// An endpoint is a healthy instance, or a node.
struct Endpoint {
  // The target of SRV, NS and CNAME records is in wire format.
  std::string target;
  // These index Zone::hosts(). They differ for a service with tagged addresses, which its target does not have.
  std::size_t host = 0;
  std::size_t target_host = 0;
  std::uint16_t port = 0;
  std::uint16_t weight = 1;
  // Endpoints with the same target and port have the same number, which is below Zone::size().
  std::size_t target_number = 0;
};

// This map has the IP:PORT at which each member was last reached.
using ReachedMembers = std::map<NodeId, std::string>;

class Zone {
 public:
  struct Found {
    std::vector<const Endpoint*> endpoints;
    // A name also exists if only names below it have endpoints (RFC 8020).
    bool exists = false;
  };

  Zone(const state::Store& store, const consul::Nodes& members, std::string domain,
       const ReachedMembers& reached = {});

  const std::string& domain() const { return domain_; }
  const std::vector<std::string>& domain_labels() const { return domain_labels_; }
  const std::string& datacenter() const { return datacenter_; }
  std::size_t size() const { return endpoints_.size(); }
  // No two hosts are equal.
  const std::vector<Host>& hosts() const { return hosts_; }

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
  const std::string datacenter_;
  std::vector<Host> hosts_;
  std::vector<Endpoint> endpoints_;
  std::map<std::string, Names> tags_by_service_;
  Names nodes_;
  Names members_;
  std::map<std::string, std::string> pointers_;
};

}  // namespace bellwether::dns
