// api/catalog/catalog.hpp: the services and their checks as they stand in the store. They are ordinary records under the cluster's
// own keys, which clients neither see nor write (protocol/key_range.hpp), so the store's transactions, history and watches
// serve the catalogue as well.
//
//   key                                              value
//   \0 service \0 NAME \0 MEMBER \0 ID               the service with the definitions of its checks; its Origin as the flags
//   \0 service \0 NAME \0 MEMBER \0 ID \0 CHECK      the last finding of that check
//   \0 service-id \0 ID \0 MEMBER                    NAME; with an Origin, a hash of the address and port as the flags
//   \0 check-id \0 CHECK \0 MEMBER                   NAME \0 ID
//   \0 service \0 \0 MEMBER                          none: the leader has marked the member as failed
//   \0 spelling \0 name \0 NAME \0 MEMBER \0 ID      none: this instance's name has capital letters
//   \0 left \0 ID \0 MEMBER                          none: the member had this service, and others still have it
//   \0 rival \0 MEMBER                               the address of an agent that was refused this name
//   \0 external-node \0 MEMBER                       a checksum of the node's record without its checks
//   \0 external-service \0 MEMBER \0 ID              NAME, in the place of service-id
//   \0 external-check \0 MEMBER \0 CHECK             NAME \0 ID, in the place of check-id
//
// The finding of a check that clients report is held by a session with the check's TTL. The session deletes the finding at its
// end, and a missing finding means critical. So nobody has to watch the time (docs/internals/services.md, SV4).
//
// The checks of a member itself belong to a service without name and id. For an external node (SV7) that
// service also has the address and the metadata, and MEMBER is external_id_of() its name.
// Threads: any, as for a Store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/catalog/service.hpp"
#include "base/cost.hpp"
#include "protocol/catalog_names.hpp"
#include "protocol/ids.hpp"
#include "protocol/key_range.hpp"
#include "protocol/session.hpp"
#include "state/store.hpp"

namespace bellwether::catalog {

// This is a hash of a client's IP address (origin.hpp).
enum class Origin : std::uint64_t { none };

// Returns a hash of the name, whatever its case, above the id of any member.
NodeId external_id_of(std::string_view node_name);
bool is_external(NodeId node);
inline std::string name_of_member(NodeId member) { return "node-" + std::to_string(number(member)); }
// In an agent's private catalog this id takes the place of a member's (docs/internals/agent.md, AG1).
constexpr NodeId own_host_id{std::uint64_t{1} << 62};
// An external node is the host of an agent if it has a TTL check with this id (AG9).
constexpr std::string_view host_check_id = "serfHealth";

// Where a service is registered.
struct Place {
  std::string name;
  NodeId member = nobody;
  std::string id;

  friend bool operator==(const Place&, const Place&) = default;
};

// The last finding of a check, with what its record says.
struct CheckState {
  Finding finding;
  SessionId session = {};  // of a check that clients report
  Revision created = 0;
  Revision modified = 0;
};

struct Instance {
  NodeId member = nobody;
  Service service;
  std::vector<CheckState> states;  // of the service's checks, in the same order
  Revision created = 0;
  Revision modified = 0;  // of the service itself, not of its checks
  Origin origin = Origin::none;

  Place place() const { return {service.name, member, service.id}; }
  // Returns the worst health among the checks, or passing if there is none.
  Health health() const;
  // Maintenance is no such check: it says nothing about whether the service works.
  bool has_own_check() const;
  // Returns the check's place in both lists, or nullopt.
  std::optional<std::size_t> place_of_check(std::string_view id) const;
  // Returns the place of the check that an agent renews, or nullopt if this is not the record of a host.
  std::optional<std::size_t> place_of_host_check() const;
  void put_check(Check check, CheckState state);  // in the place of the one with the same id
  void remove_check(std::size_t at);
};

// Returns the range in which all instances of a service stand, with their checks.
KeyRange range_of_name(std::string_view name);
KeyRange range_of_all();
// Returns the range with the checks of the members themselves, and with the marks of those that have failed.
KeyRange range_of_members();
// Returns the part of that range that belongs to one member or external node.
KeyRange range_of_node(NodeId node);
// Returns the nodes on which the instances in the range of one name depend. Only instances with an origin are
// decoded.
std::vector<NodeId> nodes_in(const state::Store& store, const KeyRange& range);
// Returns the ranges of the name in all its spellings with capital and small letters, up to `spellings_max` beside the asked one.
constexpr std::size_t spellings_max = 16;
std::vector<KeyRange> ranges_of_any_spelling(const state::Store& store, std::string_view name);
// Returns the range that changes when the name gets or loses a spelling.
KeyRange range_of_spellings(std::string_view name);
KeyRange range_of(const Place& place);
std::string key_of(const Place& place);
// Returns true for the key of a service with the definitions of its checks, and false for a finding or an index.
bool is_key_of_definition(std::string_view key);

// Returns the work of reading and telling the instances in one of these ranges.
Cost size_of(const state::Store& store, const KeyRange& range);
// Calls `visit` with the instances in such a range, by name, member and id. If `visit` returns false, this function takes the visited
// instances off `rest` and returns true.
bool take_instances(const state::Store& store, KeyRange& rest, const std::function<bool(Instance&)>& visit);
std::optional<Instance> find(const state::Store& store, const Place& place);
// Ids are unique at a member only. Returns all places in the cluster.
std::vector<Place> places_of_service(const state::Store& store, std::string_view id);
std::vector<Place> places_of_check(const state::Store& store, std::string_view id);
// The two functions above leave out external nodes, and these three are for them.
std::optional<Place> place_of_external_service(const state::Store& store, NodeId node, std::string_view id);
std::optional<Place> place_of_external_check(const state::Store& store, NodeId node, std::string_view id);
std::vector<Place> places_at_external_node(const state::Store& store, NodeId node, std::size_t count_max);
// Returns the range with one key for each external node, which changes with its address and metadata.
KeyRange range_of_external_nodes();
KeyRange range_of_external_node(NodeId node);
std::size_t count_services_at_external_node(const state::Store& store, NodeId node);
// The checks of the members themselves do not count.
std::size_t count_services(const state::Store& store);

bool has_service(const state::Store& store, NodeId member, std::string_view id);
// Returns whether the member had a service with this id, as far as the store remembers.
bool had_service(const state::Store& store, NodeId member, std::string_view id);
// Returns Origin::none if there is no such instance. The instance is not decoded.
Origin stored_origin(const state::Store& store, const Place& place);
// Returns true if the member's former instance with this id is known to have had another address or port.
bool had_other_endpoint(const state::Store& store, NodeId member, const Place& place);
std::string key_of_leaving(NodeId member, std::string_view id);
KeyRange range_of_leavings(std::string_view id);

std::string key_of_rival(NodeId host);

std::string key_of_failure(NodeId member);
bool is_marked_failed(const state::Store& store, NodeId member);
std::vector<NodeId> members_marked_failed(const state::Store& store);

// Reads the nameless instances of nodes on demand, because there may be thousands of external nodes.
class NodeRecords {
 public:
  NodeRecords(state::Store store, bool with_output) : store_(std::move(store)), with_output_(with_output) {}

  // Returns an empty instance if the node has none. The result is valid until a call for another node.
  const Instance& of(NodeId node) const;

 private:
  state::Store store_;
  bool with_output_;
  mutable std::map<NodeId, Instance> cached_;
};

// The records that stand for an instance.
struct Record {
  std::string value;
  SessionId holder = {};
  std::uint64_t flags = 0;

  friend bool operator==(const Record&, const Record&) = default;
};
std::map<std::string, Record> records_of(const Instance& instance);

}  // namespace bellwether::catalog
