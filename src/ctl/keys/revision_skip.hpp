// ctl/keys/revision_skip.hpp: moves the store's revision beyond that of an import's source (docs/internals/store.md, KV18).
// Threads: one.
#pragma once

#include "base/result.hpp"
#include "ctl/keys/key_lines.hpp"
#include "ctl/options.hpp"

namespace bellwether::ctl {

// Does nothing if the store has reached the revision that the file names. A dry run only says what it would do.
Result<void> skip_revisions_of(const KeyFile& file, const Options& options);

}  // namespace bellwether::ctl
