// ctl/disk/ownership.hpp: files that root has written for a node that runs as another user.
// Threads: one.
#pragma once

#include <string>

namespace bellwether::ctl {

// Gives everything in the directory to the directory's owner. Returns false if that was not possible.
bool give_all_to_owner(std::string directory);
// Gives a directory that was made just now to the owner of the one in which it is.
bool give_to_owner_of_parent(const std::string& directory);

}  // namespace bellwether::ctl
