// ctl/disk/ownership.hpp: files that root has written for a node that runs as another user.
// Threads: one.
#pragma once

#include <string>

#include "settings/data_owner.hpp"

namespace bellwether::ctl {

// Gives everything in the directory to the owner. Returns false if that was not possible.
bool give_contents_to(const settings::FileOwner& owner, std::string directory);
// Gives a directory that was made just now to the owner of the one in which it is.
bool give_to_owner_of_parent(const std::string& directory);
// Returns a line that names the user who has to run the node, or an empty text if that is the current user.
std::string line_about_user(const std::string& directory);

}  // namespace bellwether::ctl
