// api/consul/service_json.hpp: services and checks in the four forms in which Consul's calls show them.
// Source:  https://developer.hashicorp.com/consul/api-docs/catalog and .../api-docs/health
// Threads: no state.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/consul/nodes.hpp"

namespace bellwether::consul {

std::string_view name_of(catalog::Health health);
std::optional<catalog::Health> health_named(std::string_view name);

// Returns the service as the calls about health and about a node show it.
std::string service_json(const catalog::Instance& instance);
// The same with its datacenter, as an agent lists it.
std::string agent_service_json(const catalog::Instance& instance, const Nodes& nodes);
// With the fields of its node, as the catalogue lists it.
std::string catalog_json(const catalog::Instance& instance, const Nodes& nodes);
std::string check_json(const catalog::Instance& instance, std::size_t check);
// The check `serfHealth`, which tells whether a member is alive.
// Returns the same for a check of the instance's node, whose own record may lack the node's name.
std::string check_json(const catalog::Instance& owner, std::size_t at, const std::string& node_name);
// Returns the body of PUT /v1/hosts/NAME. The instance without a name has the checks of the host itself.
std::string host_json(const std::string& address, const std::vector<catalog::Instance>& instances);
std::string member_check_json(NodeId member, catalog::Health health);

}  // namespace bellwether::consul
