// storage/files/private_directory.hpp: the directory of a node or of a backup, which holds data that other users must not read.
// Errors:  of the system; `what` says what was tried with which path.
// Threads: any.
#pragma once

#include <filesystem>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::storage {

// The root of a new ext4 volume has this entry, and counts as empty all the same.
constexpr std::string_view lost_and_found_name = "lost+found";

// Creates the directory with the mode 0700 unless it exists, and its missing parents with the usual mode. Every new name is synced, or
// a power cut could take the whole path away.
Result<void> make_private_directory(const std::filesystem::path& path);

}  // namespace bellwether::storage
