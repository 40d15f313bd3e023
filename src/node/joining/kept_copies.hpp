// node/joining/kept_copies.hpp: the logs that are kept from earlier memberships of this node. Each time that the node leaves
// its cluster, one more is kept, and only a person deletes them.
// Threads: the caller's.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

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

}  // namespace bellwether::node
