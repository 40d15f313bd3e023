// node/joining/bootstrap.hpp: the beginning of a new cluster (consensus.md G3): a random name and key, and a log
// whose first entry makes this node the first member.
// Threads: the caller's, which waits until the log is on the disk.
#pragma once

#include "base/result.hpp"
#include "node/options/options.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

// Writes the log first and then the identity, so that a crash in between leaves a directory that is no member's yet.
Result<storage::Identity> found_cluster(storage::DataDirectory& directory, const Options& options);

}  // namespace bellwether::node
