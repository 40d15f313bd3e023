// bucket/download.hpp: reads a chain as a backup, without storing it (docs/internals/bucket.md, OS9).
// Threads: the caller's, and one for each request in flight.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "backup/reader.hpp"
#include "bucket/folder.hpp"

namespace bellwether::bucket {

using OpenStore = std::function<std::unique_ptr<ObjectStore>()>;

// Downloads and verifies a chain, which is whole and ends with a restore point. An object that turns out to be missing
// or damaged is added to `lost`. The reader keeps a copy of `open_store`, and downloads again whatever it is asked for.
Result<backup::Reader> open_chain(const OpenStore& open_store, const Folder& folder,
                                  const Listing::Objects& chain, const backup::Progress& progress,
                                  std::set<ObjectId>& lost);

struct Origin {
  // The cluster was restored or recovered from this one. The name is empty if none is known.
  std::string former;
  std::uint64_t epoch = 0;
};

// Reads only the objects around the chain's first state, and returns what they tell. Errors are ignored.
Origin origin_of(ObjectStore& store, const Folder& folder, const Listing::Objects& chain);

}  // namespace bellwether::bucket
