// api/etcd/range.hpp: which of the keys of a range an answer shows, and in which order.
// Errors:  a revision that is compacted or still to come; an answer that is too large.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "api/etcd/errors.hpp"
#include "api/etcd/reply.hpp"
#include "base/cost.hpp"
#include "protocol/key_record.hpp"
#include "state/store.hpp"

namespace etcdserverpb {
class RangeRequest;
class RangeResponse;
}  // namespace etcdserverpb

namespace bellwether::etcd {

// Says what is wrong with the request itself.
std::optional<Status> check(const etcdserverpb::RangeRequest& request);
// Says whether the store can tell what there was at the revision that the request names.
std::optional<Status> check_revision(std::int64_t revision, const state::Store& store);
// Returns that revision. The store can tell it.
Revision revision_or_present(std::int64_t revision, const state::Store& store);

// Returns the cost of the answer to a request that has passed check().
Cost cost_of(const etcdserverpb::RangeRequest& request, const state::Store& store);
Answer answer(const etcdserverpb::RangeRequest& request, const state::Store& store, const Stamp& stamp);

// ---- ranges within a transaction

// Fills in everything but the header. `keys`: those of the revision that is asked for. `bytes_left`: of the whole answer.
std::optional<Status> answer(const etcdserverpb::RangeRequest& request, const state::KeyTree& keys,
                             etcdserverpb::RangeResponse& response, std::size_t& bytes_left);
// The same for `records`, which are all keys of the range, in their order.
std::optional<Status> show(const etcdserverpb::RangeRequest& request, std::vector<const KeyRecord*> records,
                           etcdserverpb::RangeResponse& response, std::size_t& bytes_left);

// Returns how many of the keys it has to look at.
std::uint64_t looked_at(const etcdserverpb::RangeRequest& request, const state::KeyTree& keys);

}  // namespace bellwether::etcd
