// ctl/jobs/locks.hpp: which keys are locked, and by whom.
// Threads: one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ctl/options.hpp"

namespace bellwether::ctl {

struct LockedKey {
  std::string key;
  std::string holder;  // in words, safe to show
  std::string session;
};

// Those that begin with `prefix`, as far as the token may read them. Returns nullopt after the reason was said.
std::optional<std::vector<LockedKey>> read_locks(const Options& options, const std::string& prefix);

}  // namespace bellwether::ctl
