// state/transaction.hpp: runs one transaction on the keys of the store (docs/internals/store.md, KV4).
#pragma once

#include <vector>

#include "protocol/command.hpp"
#include "protocol/outcome.hpp"
#include "state/history.hpp"
#include "state/key_tree.hpp"
#include "state/sessions.hpp"

namespace bellwether::state {

// Gives the transaction's changes the revision `next`, and appends their events to `events`. A transaction that fails or changes
// nothing has no events. The outcome's revision depends on that, so the caller sets it. Keys can be locked only for `sessions`.
Outcome run(const command::Transaction& transaction, Revision next, const Sessions& sessions, KeyTree& keys,
            std::vector<Event>& events);

// Returns true if the transaction's outcome may contain records.
bool tells_records(const command::Transaction& transaction);
// Returns the records that the transaction reported when it succeeded on these keys. `next` is the revision that it had then.
std::vector<ToldRecord> records_of(const command::Transaction& transaction, KeyTree keys, Revision next);

}  // namespace bellwether::state
