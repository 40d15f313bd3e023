// node/joining/join_messages.hpp: what a node without data says first, so that nobody joins or starts a cluster unawares.
// Threads: none, no state.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "node/joining/joiner.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "node/options/options.hpp"

namespace bellwether::node {

// Returns a text that names the cluster which the node joins, or else the addresses at which the node looks for one.
// `findings` are the members that have answered.
std::string introduction(const Options& options, const std::filesystem::path& directory,
                         const Joiner::Search& search, const std::vector<Inquiry::Finding>& findings);

// Returns why a new node ends that has found no member. `tried` lists each address with what happened there. `is_service` is
// true if the node's flags are lines of a file, so that the advice says what to write there.
std::string nobody_to_join(const Joiner::Search& search, const std::string& tried, bool is_service);

std::string describe_claim(const Options& options, const Successor& claimant);

// The next two functions return the texts for the advice of start_table.hpp. `founded_in` is empty if the node has no data.
std::string claimant_is_not_named(const Options& options, const Successor& claimant,
                                  const std::filesystem::path& founded_in);
std::string claim_needs_operator(const Options& options, const Successor& claimant,
                                 const std::string& cluster, const std::filesystem::path& directory);

}  // namespace bellwether::node
