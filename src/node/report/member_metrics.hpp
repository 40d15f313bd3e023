// node/report/member_metrics.hpp: what a member is and sees at the moment of a scrape.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>

#include "metrics/exposition.hpp"
#include "protocol/packets.hpp"
#include "state/kafka_transactions.hpp"
#include "state/store.hpp"

namespace bellwether::node {

struct Holdings {  // what its log has, and what it holds in memory for disks that do not keep up
  std::uint64_t log_bytes = 0;
  std::uint64_t unsynced_bytes = 0;
  std::uint64_t undecided_bytes = 0;
};

void add_store(metrics::Exposition& exposition, const state::Store& store, std::size_t watches);
void add_transactions(metrics::Exposition& exposition, const state::Transactions& transactions);
void add_member(metrics::Exposition& exposition, const StatusAnswer& status, const Holdings& holdings);
// Names the members for whose sake producers and consumers are slowed down. Either may be `nobody`.
void add_limited_clients(metrics::Exposition& exposition, NodeId producers_for, NodeId consumers_for);

}  // namespace bellwether::node
