// state/skipped_revisions.hpp: the revisions that the store's last SkipRevisions has left out (docs/internals/store.md, KV18).
// A client can have such a revision only from the source of an import.
// Threads: no state.
#pragma once

#include <string_view>

#include "base/parse_integer.hpp"
#include "state/store.hpp"

namespace bellwether::state {

// The skip writes this key at its new revision, and the value is the revision before it, in decimal digits.
constexpr std::string_view skipped_revisions_key{"\0skipped-revisions", 18};

// The revisions between these two have never existed.
struct SkippedRevisions {
  Revision after = 0;
  Revision before = 0;

  bool has(Revision revision) const { return after < revision && revision < before; }
};

inline SkippedRevisions skipped_revisions_in(const Store& store) {
  const KeyRecord* record = store.keys().present(skipped_revisions_key);
  if (record == nullptr) return {};
  return {.after = leading_integer<Revision>(record->value), .before = record->modified};
}

}  // namespace bellwether::state
