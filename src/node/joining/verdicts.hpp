// node/joining/verdicts.hpp: stores what a node has decided about other clusters, so that a restart does not decide again by
// whoever happens to respond (consensus.md F7).
// Errors:  a file that is missing, damaged, or of another cluster or member counts as empty.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "node/joining/start_table.hpp"

namespace bellwether::node {

struct StoredRefusal {
  // The other cluster is either a successor or foreign.
  bool is_by_successor = false;
  // The address of a foreign cluster's member is spelled as in --clusterip.
  Successor cause;

  friend bool operator==(const StoredRefusal&, const StoredRefusal&) = default;
};

struct Verdicts {
  std::optional<StoredRefusal> refusal = {};
  // The node has served with this --clusterip as its cluster's only member.
  std::vector<std::string> served_with = {};

  friend bool operator==(const Verdicts&, const Verdicts&) = default;
};

// Returns the verdicts after a decision. `cause` is the other cluster if the decision is a refusal.
Verdicts verdicts_after(Verdicts verdicts, start_table::Verdict verdict, const Successor& cause,
                        const std::vector<std::string>& clusterip);

Verdicts read_verdicts(const std::filesystem::path& directory, const std::string& cluster, NodeId id);
// Writes only the files that change, and deletes those that are empty or outdated.
Result<void> write_verdicts(const std::filesystem::path& directory, const std::string& cluster, NodeId id,
                            const Verdicts& verdicts);

}  // namespace bellwether::node
