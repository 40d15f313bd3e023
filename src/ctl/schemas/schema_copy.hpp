// ctl/schemas/schema_copy.hpp: writes one registry's contents into another, with their ids and version numbers (SR15).
// It compares before each write, so a second copy of the same contents changes nothing.
// Threads: one.
#pragma once

#include <cstddef>

#include "ctl/schemas/registry_contents.hpp"

namespace bellwether::ctl {

struct CopyCounts {
  std::size_t versions = 0;
  std::size_t deletions = 0;
  std::size_t levels = 0;
  // The destination had these versions already.
  std::size_t unchanged = 0;

  friend bool operator==(const CopyCounts&, const CopyCounts&) = default;
};

struct CopyOutcome {
  CopyCounts counts;
  // An error has stopped the copy. The counts say what was done before it.
  Result<void> end;
};

// `into_cluster` is a real run that also asks which of the versions that are there already cannot be parsed. Only
// Bellwether answers that.
enum class CopyRun { real, into_cluster, dry };

CopyOutcome copy_schemas(const RegistryContents& contents, const RegistryApi& destination, CopyRun run,
                         const CopyProgress& progress, CopyRemarks& remarks);

}  // namespace bellwether::ctl
