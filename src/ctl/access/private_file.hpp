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

// Gives the name to a new file that only the caller can read, whatever had that name before.
Result<void> replace_private_file(const std::filesystem::path& path, std::string_view text);

// Replaces an existing regular file, also behind a link. The file keeps its owner and mode, because root may change a
// file that a node has to read.
Result<void> rewrite_private_file(const std::filesystem::path& named, std::string_view text);

// Returns the name under which both functions write the text before they rename it.
std::filesystem::path staging_path(std::filesystem::path path);

}  // namespace bellwether::ctl
