// simulate/checks/transaction_checks.hpp: holds the decided log, the responses and the committed reads against what
// the transactional clients have meant (docs/internals/transactions.md).
// Errors: what does not hold throws Violation.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "world/cluster.hpp"

namespace bellwether::simulation {

// The workers form this consumer group, and their input is the topic `messages`.
constexpr std::string_view group_of_workers = "copiers";
Offset committed_input_of(const state::Store& store);

// This is a transaction as its client sees it.
struct Intent {
  txn::Producer producer;
  Ticks began = 0;
  // No other transaction uses the same transactional id.
  bool has_own_id = false;
  std::map<Tag, PartitionId> batches = {};
  // A worker has made the batches of the input offsets [input_first, input_end).
  Offset input_first = 0;
  Offset input_end = 0;
  bool asks_to_commit = false;
};
// The key is the tag of the first batch. The other batches have the following tags.
using Intents = std::map<Tag, Intent>;

class TransactionChecks {
 public:
  TransactionChecks(Cluster& cluster, const Intents& intents, Ticks timeout)
      : cluster_(cluster), intents_(intents), timeout_(timeout), state_(cluster.shape.producer_limits) {}

  // Checks the entries that were decided since the last call. The other functions begin with this one.
  void follow();
  // `client` names the process that has sent the request.
  void on_response(const Machine& machine, Tag client, Tag intent, const txn::Request& request,
                   const replication::TransactionDone& done);
  // Checks what the member would give to consumers now.
  void check_member(const Machine& machine, Random& random);
  bool is_anything_open();

 private:
  struct Fate {
    // This is the entry of the batch's marker, or 0.
    Index ended_at = 0;
    bool is_committed = false;
  };

  void follow(Index index, const Entry& entry, const Batch& batch);
  void check_commit(Index index, Tag name, const std::vector<Tag>& tags);
  void check_timeout(Index index, std::uint64_t producer) const;
  void check_offsets(const Machine& machine) const;
  void check_ends(const Machine& machine, const state::Partition& partition) const;
  void check_committed_read(const Machine& machine, const state::Partition& partition, Random& random) const;
  // Returns null for a marker, and for a batch outside of transactions.
  const Fate* fate_of(const StoredBatch& batch) const;

  Cluster& cluster_;
  const Intents& intents_;
  Ticks timeout_;
  // A recovery adopts these entries as they are. A deposed leader may have appended a commit among them, without
  // the batches that its successor has taken (TX16).
  Index adopted_ = cluster_.history().last();
  // This state has run every decided entry, without any snapshot or open batch.
  state::State state_;
  // These are the offsets and tags of the batches that wait for a marker, by producer id and partition.
  std::map<std::pair<std::uint64_t, PartitionId>, std::map<Offset, Tag>> unmarked_;
  std::map<std::pair<PartitionId, Offset>, Fate> fates_;
  std::set<Tag> committed_;
  // From each of these entries on, so many inputs have a committed output.
  std::map<Index, Offset> outputs_{{0, 0}};
  std::map<std::pair<std::uint64_t, std::uint16_t>, Tag> owners_;
};

}  // namespace bellwether::simulation
