// api/etcd/txn_answer.hpp: the answers to etcd's transactions, for requests that have passed the checks of txn.hpp.
// Threads: no state.
#pragma once

#include "api/etcd/reply.hpp"
#include "base/cost.hpp"
#include "protocol/outcome.hpp"
#include "state/store.hpp"

namespace etcdserverpb {
class TxnRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

// Returns the cost of all compares and ranges. Both branches count, because nobody knows yet which one runs.
Cost cost_of_reading(const etcdserverpb::TxnRequest& request, const state::Store& store);
// Runs a transaction that only reads.
Answer answer(const etcdserverpb::TxnRequest& request, const state::Store& store, const Stamp& stamp);
// Tells what became of a transaction that has gone through the log. Ranges at earlier revisions are read from `before`, which is null
// if there are none.
Answer answer(const etcdserverpb::TxnRequest& request, const Outcome& outcome, const state::Store* before,
              const Stamp& stamp);

}  // namespace bellwether::etcd
