// storage/directory/verdict_files.hpp: the files in which a node keeps what it has decided about other clusters (consensus.md
// F7). Each file names the node's own cluster, and does not count in another one.
#pragma once

namespace bellwether::storage::verdict_files {

constexpr const char* refused = "refused";
constexpr const char* served = "served";
constexpr const char* rivals = "rivals";

}  // namespace bellwether::storage::verdict_files
