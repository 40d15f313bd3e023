// base/version.hpp: the version and the commit that a program was built from.
#pragma once

namespace bellwether {

// Returns a text like "0.1.0 (commit 6acea481)", or only the version if the sources were not in a git checkout.
// The preset `quick` adds "quick build" inside the parentheses.
// cmake/version.cmake writes the definition, and the target `version` compiles it.
const char* version_with_commit();

}  // namespace bellwether
