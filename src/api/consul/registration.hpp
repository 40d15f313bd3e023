// api/consul/registration.hpp: services and checks as clients register them.
// Source:  https://developer.hashicorp.com/consul/api-docs/agent/service and .../agent/check
// Errors:  a response with 400, in Consul's words where it has some.
// Threads: no state.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/catalog/hosts.hpp"
#include "api/catalog/registry.hpp"
#include "api/catalog/service.hpp"
#include "api/http/response.hpp"

namespace bellwether::consul {

using ServiceRegistration = catalog::Registry::Definition;
std::variant<ServiceRegistration, http::Response> read_service(std::string_view body);

struct CheckRegistration {
  std::string service_id;  // empty: a check of the member itself
  catalog::Registry::NewCheck check;
};
std::variant<CheckRegistration, http::Response> read_check(std::string_view body);

// These two read the bodies of /v1/catalog/register and /deregister.
std::variant<catalog::Registry::External, http::Response> read_external(const std::string& datacenter,
                                                                        std::string_view body);
struct Deregistration {
  NodeId node = nobody;
  std::string service_id;
  std::string check_id;
};
std::variant<Deregistration, http::Response> read_deregistration(const std::string& datacenter,
                                                                 std::string_view body);

// Returns true for a name such as node-7, which belongs to a present or future member.
bool is_name_of_member(std::string_view name);
// Reads the body of PUT /v1/hosts/NAME, which host_json() writes. The result lacks the name.
std::variant<catalog::HostState, http::Response> read_host(std::string_view body);

// Returns lan_ipv4 and lan_ipv6, as far as the stored TaggedAddresses of a service or a node have them.
std::vector<std::string> lan_addresses_in(std::string_view json);

// {"Status":"passing","Output":"…"}
std::variant<catalog::Finding, http::Response> read_report(std::string_view body);

}  // namespace bellwether::consul
