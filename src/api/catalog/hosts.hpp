// api/catalog/hosts.hpp: the hosts of agents in the cluster's catalog. A host is an external node with one TTL check
// (docs/internals/agent.md, AG9 and AG10).
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/registry.hpp"

namespace bellwether::catalog {

constexpr std::size_t host_services_max = 1'000;
// This limit applies to the JSON with all services and checks of one host.
constexpr std::size_t host_bytes_max = 8UL * 1024 * 1024;
// The leader adds a quarter (SE6), so a host fails 15 s after its last renewal.
constexpr std::uint64_t host_ttl_ms = 12'000;

// This is all that an agent says about its host.
struct HostState {
  std::string name;
  std::string address;
  // Each instance has its checks and their findings. The one without a name has the checks of the host itself.
  std::vector<Instance> instances;
  // The agent has kept the host alive from this address until its machine lost it.
  std::string former_address = {};
};

struct Host {
  NodeId id = nobody;
  std::string name;
  // The agent at this address has announced the host.
  std::string address;
  // This is no_session while the host is critical.
  SessionId session = {};

  bool is_alive() const { return session != no_session; }
};

// Returns nullopt if there is no such node, or if no agent has announced it.
std::optional<Host> find_host(const state::Store& store, NodeId node);
void visit_hosts(const state::Store& store, const std::function<void(const Host&)>& visit);
// Returns the address of another agent that has recently been refused the name of this living host, or an
// empty string.
std::string rival_of(const state::Store& store, const Host& host);
// Returns the check that the agent at this address renews.
Check host_check(const std::string& address);
// A host's node ID depends only on its name, so that it survives the loss of the agent's directory.
std::string uuid_of_host(std::string_view name);

// Returns why the host cannot be stored, or an empty string.
std::string why_not_storable(const std::vector<Instance>& instances);
// Returns the error `id_in_use` if the agent at another address keeps this host alive. An empty address matches any.
std::optional<ErrorAnswer> refuse_other_address(const Host& host, std::string_view address);

// Returns the instances as the catalog should have them. The record of the node is the first.
std::vector<Instance> instances_of(HostState state);
// Returns the places of all instances that the catalog has for the node. The record of the node is the first.
std::vector<Place> places_of_host(const state::Store& store, NodeId node);
// Returns a number that changes with each write to the node's records, except those that keep the host alive.
std::uint64_t fingerprint_of_host(const state::Store& store, NodeId node);
// Plans the next small step from `found`, the instances at those places, to `wanted`, which instances_of() has
// returned. The plan is nullopt if the two are equal.
Registry::Planned plan_host(const state::Store& store, std::vector<Instance> found,
                            const std::vector<Instance>& wanted, const std::string& former_address);
// A full store takes only deletions. So this step removes the instances that would mislead clients: those that are gone,
// have failed or have moved. The plan is nullopt if none is left.
Registry::Planned plan_host_in_full_store(std::vector<Instance> found, const std::vector<Instance>& wanted);

}  // namespace bellwether::catalog
