// node/joining/rejoining.hpp: what a start does if the directory does not tell any more what its node has promised. That node
// id must never vote again (consensus.md S4). So the node refuses to start and names --rejoin, or begins a rejoin.
// Errors:  of the file system.
// Threads: one.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

// Returns true for damaged or missing data, which other members can replace. Returns false for a file of another version, or
// one that this process may not read.
bool is_damage(const Error& error);

// Returns what was found, and what the user can do about it.
std::string with_way_out(const Error& damage, const std::filesystem::path& directory);
std::string recover_command(const std::filesystem::path& directory);

// Checks a log without an identity. Returns an error if a node has used the log, and none if a start was cut short before its
// node could do anything.
Result<void> check_log_of_nobody(const storage::DataDirectory& directory);

// Reads the whole log, also the parts that a start skips. Calls `progress` now and then with the share that is done.
Result<void> check_whole_log(const storage::DataDirectory& directory,
                             const std::function<void(double)>& progress);

// Begins a rejoin, with which every later start of this directory goes on. `old` is nullopt if the identity cannot be read.
Result<storage::Rejoin> begin_rejoin(storage::DataDirectory& directory,
                                     const std::optional<storage::Identity>& old, const std::string& token);

// The same for a node whose cluster was recovered as another one (consensus.md F3), where the node's old id means nothing.
Result<storage::Rejoin> begin_rejoin_into(storage::DataDirectory& directory, const storage::Identity& old,
                                          const Successor& successor, const std::string& token);

}  // namespace bellwether::node
