// api/registry/imports.hpp: finds all the schemas that one refers to, directly or through others.
// Errors:  a missing version, or more than SR12 allows. The search stops at the first excess.
// Threads: no state.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

struct StoredImport {
  std::string name;
  std::string_view text;
};

// Each name occurs once, after those that its schema refers to. If a name stands for several versions, the schema's own
// reference wins, or else the first in the order of the names. So the order of the references has no effect.
Checked<std::vector<StoredImport>> imports_of(const View& view, const SchemaText& schema);

// Checks the size of a text together with its imports.
Checked<void> check_text_bytes(std::size_t bytes, const std::vector<StoredImport>& imports);

}  // namespace bellwether::registry
