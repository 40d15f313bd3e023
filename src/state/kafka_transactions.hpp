// state/kafka_transactions.hpp: the transactional ids, the open transactions and their partitions
// (docs/internals/transactions.md). The store has their staged offsets (consumer_groups.hpp).
// Bounds:  TransactionLimits.
// Threads: none, no lock. A copy costs nothing, and may go to another thread. Any change invalidates pointers into the table.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/entry.hpp"
#include "state/batch_numbers.hpp"
#include "state/eviction.hpp"
#include "state/partition_holds.hpp"
#include "state/producers.hpp"
#include "state/topics.hpp"
#include "state/tree.hpp"

namespace bellwether::state {

struct TransactionalId {
  enum class LastEnd : std::uint8_t { none, commit, abort };

  std::string name;
  txn::Producer current = {};
  // This producer may retry the request that has raised the epoch (TX3, TX5).
  txn::Producer previous = {};
  bool previous_has_committed = false;
  std::uint32_t timeout_ms = 0;
  bool is_open = false;
  // These three fields begin anew with each epoch. The entries are 0 until then (TX6).
  LastEnd last_end = LastEnd::none;
  Index ended_at = 0;
  Index staged_at = 0;
  // The count of ended transactions stops at 2, which tells the two kinds of ids apart (TX13).
  std::uint8_t ends = 0;
  // The id that was changed last has the greatest turn.
  std::uint64_t turn = 0;
};

struct OpenTransaction {
  std::string id;
  txn::Producer producer = {};
  Index opened_at = 0;
  // The transaction times out when Transactions::clock_ms() reaches the deadline. The wall clock is only shown.
  std::uint64_t deadline_ms = 0;
  std::uint64_t opened_wall_ms = 0;
  bool is_version_2 = false;
  bool has_offsets = false;
  // The transaction is aborted when this token is revoked (TX20).
  std::string bearer = {};
};

// This partition belongs to an open transaction. Its topic may have been deleted since it was added.
struct AddedPartition {
  std::uint64_t producer = 0;
  PartitionId partition{};
  // The transaction's records lie within [first, end).
  Offset first = 0;
  Offset end = 0;

  bool has_records() const { return end > 0; }
};

class Transactions {
 public:
  // An operation changes these other tables, too. `index` is that of its entry.
  struct Scope {
    Index index;
    Topics& topics;
    BatchNumbers& numbers;
    bool evicts_fairly = false;
  };

  explicit Transactions(const TransactionLimits& limits = {}) : limits_(limits) {}

  // These two functions return false for input that no leader would have appended here.
  bool apply(const txn::Operation& operation, const Scope& scope);
  // Applies a transactional batch, a marker or an item of an abort list.
  bool place(const Group& group, const Scope& scope);

  // These functions return null if there is no such item.
  const TransactionalId* find(std::string_view id) const { return ids_.find(id); }
  const OpenTransaction* find_open(std::uint64_t producer) const { return open_.find(producer); }
  const AddedPartition* find_added(std::uint64_t producer, PartitionId partition) const;
  const OpenTransaction* first_to_expire() const;

  // The partitions ascend by id, and stay valid while markers are placed.
  std::span<const AddedPartition> partitions_of(std::uint64_t producer) const;
  std::size_t partition_count_of(std::uint64_t producer) const { return partitions_of(producer).size(); }
  // These functions call `visit` until it returns false: by name, by producer id, and by first offset.
  void visit_ids(const std::function<bool(const TransactionalId&)>& visit) const;
  void visit_open(const std::function<bool(const OpenTransaction&)>& visit) const;
  void visit_holders(PartitionId partition,
                     const std::function<bool(std::uint64_t producer, Offset first)>& visit) const;

  const TransactionLimits& limits() const { return limits_; }
  std::size_t id_count() const { return ids_.size(); }
  // These two functions count only ids in repeated use. The others are meant to fill their table and to be evicted (TX13).
  std::size_t repeated_id_count() const { return ids_.summary()[1].count; }
  const Evictions& evictions() const { return evictions_; }
  std::size_t open_count() const { return open_.size(); }
  std::size_t open_partition_count() const { return added_.summary(); }
  // Returns when the oldest open transaction began. At least one transaction must be open.
  std::uint64_t oldest_wall_ms() const { return open_.summary().opened_wall_ms; }
  std::uint64_t last_producer_id() const { return last_producer_id_; }
  std::uint64_t clock_ms() const { return clock_ms_; }
  bool was_ever_used() const { return last_producer_id_ != 0; }

  // kafka_transactions_encoding.cpp has the format. decode() fills an empty table, and Partition::held_from.
  void encode(FieldWriter& out) const;
  bool decode(FieldReader& in, Topics& topics);

 private:
  static constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();

  struct IdOrder {
    using Item = TransactionalId;
    using Key = std::string_view;
    struct OfKind {
      std::size_t count = 0;
      // Ids with an open transaction are never forgotten, so their turns do not count.
      std::uint64_t oldest_turn = never;
    };
    using Summary = std::array<OfKind, 2>;
    static Key key_of(const Item& id) { return id.name; }
    static Summary summary_of(const Item& id);
    static Summary join(const Summary& left, const Summary& right);
  };

  struct OpenOrder {
    using Item = OpenTransaction;
    using Key = std::uint64_t;
    // The summary has the earliest of each time.
    struct Summary {
      std::uint64_t deadline_ms = never;
      std::uint64_t opened_wall_ms = never;
    };
    static Key key_of(const Item& open) { return open.producer.id; }
    static Summary summary_of(const Item& open) { return {open.deadline_ms, open.opened_wall_ms}; }
    static Summary join(const Summary& left, const Summary& right) {
      return {std::min(left.deadline_ms, right.deadline_ms),
              std::min(left.opened_wall_ms, right.opened_wall_ms)};
    }
  };

  // A transaction's partitions share one array, because its end goes through all of them in one step (TX17).
  struct ByProducer {
    struct Item {
      std::uint64_t producer = 0;
      SharedValue<std::vector<AddedPartition>> partitions{std::vector<AddedPartition>()};
    };
    using Key = std::uint64_t;
    using Summary = std::size_t;
    static Key key_of(const Item& item) { return item.producer; }
    static Summary summary_of(const Item& item) { return item.partitions->size(); }
    static Summary join(Summary left, Summary right) { return left + right; }
  };

  bool run(const txn::SetEpoch& set, const Scope& scope);
  bool run(const txn::Add& add, const Scope& scope);
  bool run(const txn::Stage& stage, const Scope& scope);
  bool run(const txn::End& end, const Scope& scope);
  bool run(const txn::Clock& clock, const Scope& scope);
  void store(TransactionalId id, const Scope& scope);
  EvictionSamples sample_ids(std::size_t kind) const;
  void store_added(const AddedPartition& added);
  void hold(const AddedPartition& added, Partition& partition);
  bool release(const AddedPartition& added, Partition* partition);

  TransactionLimits limits_;
  std::uint64_t last_producer_id_ = 0;
  std::uint64_t clock_ms_ = 0;
  std::uint64_t turns_ = 0;
  Evictions evictions_;
  Tree<IdOrder> ids_;
  Tree<OpenOrder> open_;
  Tree<ByProducer> added_;
  // These partitions have records and no marker yet.
  PartitionHolds holds_;
};

}  // namespace bellwether::state
