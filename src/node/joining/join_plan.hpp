// node/joining/join_plan.hpp: whom a node that is no member asks to admit it, and as what.
// Threads: none, no state.
#pragma once

#include <optional>
#include <string>

#include "node/joining/joiner.hpp"
#include "node/options/options.hpp"
#include "protocol/packets.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

struct JoinPlan {
  Join request;
  Joiner::Search search;
};

// A node that had a cluster joins that cluster and no other. Beside the addresses of --clusterip it asks the members that it
// remembers. `identity` is set if the node left its cluster or was removed from it, and `rejoin` if a rejoin has begun. A new
// node has neither, and no node has both.
JoinPlan plan_to_join(const Options& options, const std::string& token,
                      const std::optional<storage::Identity>& identity,
                      const std::optional<storage::Rejoin>& rejoin);

// Describes the members for which a node waits that has left its cluster.
std::string whom_it_waits_for(const storage::Identity& identity);
std::string names_of(const storage::Contacts& contacts);

}  // namespace bellwether::node
