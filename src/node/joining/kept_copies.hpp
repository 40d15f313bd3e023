// node/joining/kept_copies.hpp: the logs that are kept from earlier memberships of this node. Each time that the node leaves
// its cluster, one more is kept, until the node has the same messages again.
// Threads: the caller's.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "state/tables.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::node {

struct KeptCopies {
  std::vector<std::filesystem::path> folders;
  std::uint64_t bytes = 0;
};

// Returns the copies that a node with this data directory DIR has left behind: DIR.left-ID, or DIR/aside-ID-N if DIR is a
// mounted volume.
KeptCopies copies_of(const std::filesystem::path& directory);

// Returns how much space the files below a folder take on the disk.
std::uint64_t bytes_on_disk(const std::filesystem::path& folder);

// Returns how much space the copies take and the command that deletes them, or an empty text if there are none.
std::string in_words(const KeptCopies& copies);

// A member lacks messages before `end` under this id that the cluster has not deleted, because its own retention flags or
// those of its leader have dropped them (RT11).
struct Lacking {
  PartitionId id{};
  Offset end = 0;
  std::string topic;
};

// `dropped` is the member's cut.
std::vector<Lacking> lacking_messages(const state::Tables& decided, const state::NextOffsets& dropped);

struct Disposed {
  std::vector<std::filesystem::path> deleted;
  // This text names the remaining copies of the member's cluster, with the reasons and what to do. It is empty without any.
  std::string problem;
  // This text does the same for the copies of other clusters.
  std::string foreign;
};

// Deletes the copies that earlier members of `member`'s cluster have left, unless they may have messages that `member` lacks.
// A restored or recovered cluster has another id, and may lack what its former members had.
Disposed delete_redundant_copies(const std::filesystem::path& directory, const storage::Identity& member,
                                 const std::vector<Lacking>& lacking);

}  // namespace bellwether::node
