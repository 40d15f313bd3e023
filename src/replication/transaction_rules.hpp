// replication/transaction_rules.hpp: what the leader makes of a producer's request, by the state at the end
// of its log (docs/internals/transactions.md, TX3 to TX6).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/kafka_transaction.hpp"
#include "replication/append_terms.hpp"
#include "state/tables.hpp"

namespace bellwether::replication {

struct Ruling {
  txn::Status status = txn::Status::ok;
  // With `ok` the client goes on as this producer.
  txn::Producer producer = {};
  // The leader appends these operations in one entry. A refusal or a retry has none.
  std::vector<txn::Operation> operations = {};
};

class TransactionRules {
 public:
  // A transaction that opens now gets these two times.
  TransactionRules(const state::Tables& tail, std::uint64_t clock_ms, std::uint64_t wall_ms)
      : tail_(tail), table_(tail.transactions()), clock_ms_(clock_ms), wall_ms_(wall_ms) {}

  Ruling judge(const txn::Request& request) const;
  // Judges a transactional batch, except for its sequence number.
  Ruling judge(const Group& batch, const AppendTerms& terms) const;
  // Returns true if the batch would be the epoch's first in its partition, but does not begin with 0 (TX4).
  bool skips_first_batch(const Group& batch, const AppendTerms& terms) const;
  // Returns true if the batch has the sequence numbers of a remembered batch of an ended transaction (TX19).
  bool repeats_ended_batch(const Group& batch) const;
  // Returns the abort of a transaction that has timed out or is older than a recovery, or no operations.
  Ruling next_expiry(std::uint64_t vouched_clock_ms) const;

 private:
  using Id = state::TransactionalId;

  // Returns true if the batch's producer has ended an earlier transaction without raising its epoch.
  bool has_ended_in_epoch(const AppendTerms& terms) const;
  bool is_former(const txn::Producer& producer) const;
  txn::Status check(const Id* id, const txn::Producer& producer) const;
  txn::Producer next_producer(const Id* id) const;
  Ruling init(const txn::Request& request, const Id* id) const;
  Ruling add(const Id& id, std::vector<PartitionId> partitions, bool is_version_2,
             std::string_view bearer) const;
  Ruling stage(const txn::Request& request, const Id& id) const;
  Ruling end(const txn::Request& request, const Id& id) const;
  Ruling close(const Id& id, txn::EndCause cause, bool raises_epoch) const;

  const state::Tables& tail_;
  const state::Transactions& table_;
  std::uint64_t clock_ms_;
  std::uint64_t wall_ms_;
};

}  // namespace bellwether::replication
