// storage/file_removal.hpp: removes a file without holding up the syncs of the log.
//
// A file system that discards freed blocks keeps the disk busy meanwhile. So a large file is shortened in steps, once
// it has no name and nobody else has it open (docs/internals/decisions.md, "The disk").
// Threads: any.
#pragma once

#include <filesystem>

#include "base/result.hpp"

namespace bellwether::storage {

// This may take a quarter of a second longer than unlink(2).
Result<void> remove_file_in_steps(const std::filesystem::path& path);

}  // namespace bellwether::storage
