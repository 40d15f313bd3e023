// ctl/schemas/registry_contents.hpp: reads everything that a copy takes from a registry, without changing it (SR15).
// Bounds:  1 GiB in memory.
// Threads: one.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "ctl/schemas/registry_api.hpp"

namespace bellwether::ctl {

// These lines are safe for a terminal.
struct CopyRemarks {
  std::vector<std::string> warnings;
  // Each of these names something that is not copied, or whose copy is unusable, and makes the command fail.
  std::vector<std::string> problems;

  // Takes the outcome of the work on one item. A refusal becomes a problem, and any other error is returned.
  Result<void> absorb_refusal(const std::string& item, Result<void> outcome);
};

struct RegistryContents {
  // Each version follows those that it references.
  std::vector<SubjectVersion> versions;
  // Every subject has an entry. The global config has the empty name.
  std::map<std::string, RegistryConfig> configs;
};

// Gets the finished share of the work, from 0 to 1, and returns false to stop it.
using CopyProgress = std::function<bool(double)>;

// Leaves out contexts and the versions with a rule set, and names them in `remarks`. No subject keeps the prefix `:.:`.
Result<RegistryContents> read_registry(const RegistryApi& source, const CopyProgress& progress,
                                       CopyRemarks& remarks);

// Keeps the given order as far as the references allow. In a cycle, one version precedes a version that it references.
std::vector<SubjectVersion> with_references_first(std::vector<SubjectVersion> versions);

}  // namespace bellwether::ctl
