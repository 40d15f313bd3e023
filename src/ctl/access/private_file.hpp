// ctl/access/private_file.hpp: writes the files that hold secrets and logins, so that a crash leaves no partial file.
// Errors:  the message names the file, and never repeats its text.
// Threads: no state.
#pragma once

#include <filesystem>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::ctl {

// Creates a file that only its owner can read. Errors: file_exists leaves the existing file unchanged.
Result<void> create_private_file(const std::filesystem::path& path, std::string_view text);

// Replaces the file, or the target of a link, by way of staging_path(). A file that the caller can read keeps its owner
// and mode, because root may change a file that a node has to read. Any other becomes private to the caller.
Result<void> replace_private_file(const std::filesystem::path& named, std::string_view text);
std::filesystem::path staging_path(const std::filesystem::path& named);

}  // namespace bellwether::ctl
