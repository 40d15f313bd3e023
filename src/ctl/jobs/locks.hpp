// ctl/jobs/locks.hpp: which keys are locked, and by whom.
// Threads: one.
#pragma once

#include <string>
#include <vector>

#include "base/result.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

struct LockedKey {
  std::string key;
  std::string holder;  // in words, safe to show
  std::string session;
};

// Returns the locked keys that begin with `prefix`, as far as the token may read them.
Result<std::vector<LockedKey>> read_locks(const Options& options, const std::string& prefix);
// Returns the locks and elections of etcd's clients. `session` is the holder's lease, in hexadecimal as etcdctl prints it.
Result<std::vector<LockedKey>> read_etcd_locks(const Options& options, const std::string& prefix);

}  // namespace bellwether::ctl
