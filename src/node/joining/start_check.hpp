// node/joining/start_check.hpp: the reasons not to start that other nodes can tell:
// - a member is at the address that this node would advertise;
// - a new node finds members of several clusters at --clusterip;
// - the members are on other machines, and cannot reach this node;
// - the leader runs a release below the floor.
// Threads: none, no state.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "node/options/options.hpp"

namespace bellwether::node {

// Returns the addresses of --clusterip, but not its default.
std::vector<std::string> given_clusterip(const Options& options);

// Returns the addresses to ask before the node starts; most starts have none. `members` has the addresses of the other members,
// and is nullopt if the node is no member yet.
std::vector<std::string> addresses_to_ask(const Options& options,
                                          const std::optional<std::vector<std::string>>& members);

// Returns why the node must not start, or nullopt. Has to be asked before this node answers anybody, so that none of the
// findings is this node itself.
std::optional<std::string> why_not_to_start(const Options& options,
                                            const std::vector<Inquiry::Finding>& findings);

// Returns why a new node must not join: the members that it was told to join belong to several clusters. Returns nullopt if
// they do not.
std::optional<std::string> why_not_to_join(const std::vector<Inquiry::Finding>& findings);

// Returns why a starting node must exit if a program below the floor leads `cluster`, or else nullopt (KV17). `promised`
// is the highest ballot that the starting node has promised.
std::optional<std::string> why_not_to_follow(const std::string& cluster, Ballot promised,
                                             const std::vector<Inquiry::Finding>& findings);

// Returns true if only processes on this machine reach the address that the node advertises. `listens_on` is the IP
// address of --bind, which is 127.0.1.1 for a machine's own name on Debian.
bool is_reached_from_here_only(const Options& options, const std::string& listens_on);

// Returns a warning if more or fewer machines reach the node than its operator may expect, or else an empty text.
std::string listening_warning(const Options& options, const std::string& listens_on);

// Returns the addresses that tell on which machines the other `members` of a restarted member are.
std::vector<std::string> likely_addresses(const Options& options, std::vector<std::string> members);

// Returns the addresses of the cluster's members: those that the node was told or remembers, and those that the members name.
std::vector<std::string> addresses_of_members(std::vector<std::string> known,
                                              const std::vector<Inquiry::Finding>& findings);

// Returns what the user can do if members on other machines cannot reach this node. `elsewhere` has at least one such address.
std::string out_of_reach(const Options& options, const std::string& listens_on,
                         const std::vector<std::string>& elsewhere);

}  // namespace bellwether::node
