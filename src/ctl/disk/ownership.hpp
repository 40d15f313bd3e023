// ctl/disk/ownership.hpp: files that root has written for a node that runs as another user.
// Threads: one.
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "settings/data_owner.hpp"
#include "storage/directory/data_directory.hpp"

namespace bellwether::ctl {

// Gives everything in the directory to the owner. Returns false if that was not possible.
bool give_contents_to(const settings::FileOwner& owner, std::string directory);
// Gives a directory that was made just now to the owner of the one in which it is.
bool give_to_owner_of_parent(const std::string& directory);
// Returns a line that names the user who has to run the node, or an empty text if that is the current user.
std::string line_about_user(const std::string& directory);

// Locks a stopped node's directory for `change`, and leaves all files to the directory's owner. Returns the exit status.
int change_directory(const std::filesystem::path& path,
                     const std::function<int(storage::DataDirectory&)>& change);

}  // namespace bellwether::ctl
