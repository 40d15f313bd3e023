// node/joining/start_check.hpp: the reasons not to start that other nodes can tell:
// - a member is at the address that this node would advertise;
// - this node's directory belongs to one cluster, and --clusterip names a member of another;
// - the members are on other machines, and cannot reach this node.
// Threads: none, no state.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "node/options/options.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

// Returns the addresses to ask before the node starts; most starts have none. `identity` is set if the node is a member
// already.
std::vector<std::string> addresses_to_ask(const Options& options,
                                          const std::optional<storage::Identity>& identity);

// Returns why the node must not start, or nullopt. Has to be asked before this node answers anybody, so that none of the
// findings is this node itself. `former` has the earlier names of this node's cluster. Members of those clusters are no
// reason, and neither are members of a cluster that was recovered from this one: RecoveredElsewhere deals with them.
std::optional<std::string> why_not_to_start(const Options& options,
                                            const std::optional<storage::Identity>& identity,
                                            const std::vector<std::string>& former,
                                            const std::vector<Inquiry::Finding>& findings);

// Returns why a new node must not join: the members that it was told to join belong to several clusters. Returns nullopt if
// they do not.
std::optional<std::string> why_not_to_join(const std::vector<Inquiry::Finding>& findings);

// Returns true if only processes on this machine reach the address that the node advertises.
bool is_reached_from_here_only(const Options& options);

// Returns the addresses of the cluster's members: those that the node was told or remembers, and those that the members name.
std::vector<std::string> addresses_of_members(std::vector<std::string> known,
                                              const std::vector<Inquiry::Finding>& findings);

// Returns what the user can do if members on other machines cannot reach this node. `elsewhere` has at least one such address.
std::string out_of_reach(const Options& options, const std::vector<std::string>& elsewhere);

}  // namespace bellwether::node
