// bucket/download.hpp: turns a chain into a backup directory (docs/internals/bucket.md, OS9).
// Threads: the caller's, and one for each request in flight.
#pragma once

#include <filesystem>
#include <memory>

#include "backup/reader.hpp"
#include "bucket/folder.hpp"

namespace bellwether::bucket {

using OpenStore = std::function<std::unique_ptr<ObjectStore>()>;

// `chain` is whole, and ends with a restore point. `directory` is new. An object that turns out to be missing or
// damaged is added to `lost`.
Result<backup::Reader> download(const OpenStore& open_store, const Folder& folder,
                                const Listing::Objects& chain, const std::filesystem::path& directory,
                                const backup::Progress& progress, std::set<ObjectId>& lost);

}  // namespace bellwether::bucket
