// api/etcd/past.hpp: the keys of a range as they were at an earlier revision, which must be one that the store can tell. The first change
// of a key behind that revision has the record of that time.
// Cost:    one pass through the events behind the revision, unless the range has not changed since.
// Threads: no state.
#pragma once

#include <cstdint>
#include <vector>

#include "base/cost.hpp"
#include "protocol/ids.hpp"
#include "protocol/key_range.hpp"
#include "state/store.hpp"

namespace bellwether::etcd {

// Returns the cost of each function below, with that of showing the records which it brings back.
Cost cost_of_past(const state::Store& store, Revision revision, const KeyRange& range);

// Makes the keys of `revision` of those of the revision `later`, within the range.
void take_back(const state::Store& store, Revision revision, Revision later, const KeyRange& range,
               state::KeyTree& keys);
// Outside of the range the result has the present keys.
state::KeyTree keys_at(const state::Store& store, Revision revision, const KeyRange& range);
std::uint64_t count_at(const state::Store& store, Revision revision, const KeyRange& range);
// Returns the records that were put at exactly that revision, in the order of their keys.
std::vector<KeyRecordPtr> put_at(const state::Store& store, Revision revision, const KeyRange& range);

}  // namespace bellwether::etcd
