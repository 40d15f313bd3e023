// node/joining/refusal_messages.hpp: what a member says when it stops for another cluster. The steps are those of
// start_table::steps_of(), and each one says which writes it gives up.
// Threads: any; no state.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "node/joining/recovered_elsewhere.hpp"
#include "node/joining/start_table.hpp"

namespace bellwether::node {

struct RefusingMember {
  std::string cluster;
  std::vector<std::string> former;
  Index entries = 0;
  std::filesystem::path directory;
};

// Returns the text for a node that --rejoin takes into a successor.
std::string follows_successor(const std::string& cluster, const Successor& successor);
std::string stopped_by_successors(const RefusingMember& own, const std::vector<Successor>& successors);

// `status` is that of the other cluster's member. It is null if only the stored refusal stops the node.
std::string two_clusters(start_table::Advice advice, const RefusingMember& own, const Successor& other,
                         const StatusAnswer* status);

}  // namespace bellwether::node
