// state/tables.hpp: the replicated state without the key-value store: members, producers, keys of appends, and topics with their
// offsets. A node has two copies: one as of the last decided entry, and one as of the last entry of its log.
// Threads: none, no lock. Copying costs as much as the tables of producers and keys.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/ids.hpp"
#include "state/batch_numbers.hpp"
#include "state/floor.hpp"
#include "state/kafka_transactions.hpp"
#include "state/keys.hpp"
#include "state/members.hpp"
#include "state/producers.hpp"
#include "state/topics.hpp"

namespace bellwether::state {

constexpr std::uint64_t producers_per_epoch = std::uint64_t{1} << 40;
constexpr std::uint64_t epoch_max = (std::uint64_t{1} << 13) - 1;  // so that every producer id is below 2^53
// At this level an epoch is the time of its restore or forced recovery (state/epochs.hpp).
constexpr std::uint32_t dated_epochs_level = 7;
// A member that returns after more recoveries than this is not recognized.
constexpr std::size_t former_clusters_max = 16;

// Stored logs replay at the levels that they were written at (docs/internals/levels.md).
// A replicated log of this level may have commands.
constexpr std::uint32_t store_level = 2;
// This level allows named topics, record batches and consumer groups.
constexpr std::uint32_t logs_level = 3;
// This level allows topic configs. Its state has the topics' origins and the gaps of recoveries.
constexpr std::uint32_t configs_level = 4;
// At this level members keep an archive, and topics may be compacted (docs/internals/retention.md).
constexpr std::uint32_t retention_level = 5;
// The same level allows Kafka's transactions (docs/internals/transactions.md).
constexpr std::uint32_t transactions_level = retention_level;
// At this level transactions know their token and the order of their offsets, and trims note empty ranges (TX20 to TX22).
constexpr std::uint32_t transaction_details_level = 6;
// At the same level, a full table of consumer groups or transactional ids evicts from the largest application (LG17).
constexpr std::uint32_t fair_eviction_level = transaction_details_level;
// At this level the store remembers where compacted deletions were, and a compaction has a cause (KV16).
constexpr std::uint32_t deletion_map_level = 7;
// At this level the name of a login can be revoked, and such a revocation can be lifted (LI10).
constexpr std::uint32_t login_revocations_level = 8;
// At this level the entry of a forced recovery says how many offsets each partition skips (LG13).
constexpr std::uint32_t offset_skips_level = 9;
// At this level a share group's window may count only unfinished records, and is stored with long runs.
constexpr std::uint32_t sparse_windows_level = 11;
// At this level an idempotency key is remembered with a digest of its messages (P3).
constexpr std::uint32_t key_digests_level = 12;
// At the same level, restores and forced recoveries leave a gap in the topic `messages`, too (LG13).
constexpr std::uint32_t messages_gaps_level = key_digests_level;
static_assert(messages_gaps_level == ResetCluster::messages_skip_level);
// At the same level the store forgets the configs that a `take` gave a group, when that group goes (QU23).
constexpr std::uint32_t kept_jobs_level = key_digests_level;

// Returns the id of the producer that the entry at `index` registers. The epoch must not be dated (P1).
ProducerId producer_id(std::uint64_t epoch, Index index);

class Tables {
 public:
  Tables() = default;
  explicit Tables(ProducerLimits limits)
      : producers_(limits),
        keys_(limits.keys_max),
        batch_numbers_(limits.pairs_max),
        transactions_(limits.transactions) {}

  void apply(Index index, const Entry& entry);  // index == applied() + 1
  // Applies the entry. Returns false if it belongs to another history, for example if it has a batch of an unknown producer or a
  // duplicate key. The entry may then be partly applied, so the caller must discard these tables.
  [[nodiscard]] bool follow(Index index, const Entry& entry);

  // These functions apply batches and operations while their entry, applied() + 1, is still being built. place_group() returns the
  // offset of the batch's first message. The caller calls close_batch() once the entry exists.
  Offset place_group(const Group& group);
  void place_operation(const txn::Operation& operation);
  void close_batch() { ++applied_; }

  Index applied() const { return applied_; }
  Offset next_offset() const { return logs_.messages().next; }
  const Topics& logs() const { return logs_; }
  const BatchNumbers& batch_numbers() const { return batch_numbers_; }
  const Transactions& transactions() const { return transactions_; }
  // Counts the leaders since the log has logs_level, and skips ahead at each forced recovery (docs/internals/kafka.md, KA2).
  std::uint64_t leaderships() const { return leaderships_; }
  const Members& members() const { return members_; }
  const Producers& producers() const { return producers_; }
  const Keys& keys() const { return keys_; }
  std::uint32_t level() const { return level_; }  // see RaiseLevel
  bool has_store() const { return level_ >= store_level; }
  bool has_logs() const { return level_ >= logs_level; }
  bool has_configs() const { return level_ >= configs_level; }
  bool has_retention() const { return level_ >= retention_level; }
  bool has_transaction_details() const { return level_ >= transaction_details_level; }
  bool has_deletion_map() const { return level_ >= deletion_map_level; }
  bool has_key_digests() const { return level_ >= key_digests_level; }
  // Returns true if no client has left a trace here, and the cluster was never recovered. The store has its own traces.
  bool is_unused() const;
  // Returns the entry of the last restore or forced recovery since configs_level, or 0.
  Index recovered_at() const { return recovered_at_; }
  const std::string& cluster() const { return cluster_; }
  // The epoch is 0 at first, and rises with each restore or forced recovery.
  std::uint64_t epoch() const { return epoch_; }
  // All producer ids below this one belong to former clusters.
  std::uint64_t first_producer_id() const;
  // Returns the id of the producer or the topic that the entry at `index` of this epoch creates (P1).
  ProducerId id_at(Index index) const;
  // Returns where the partition ended before the reset. No message may have followed the reset yet.
  Offset end_before_reset(const Partition& partition) const;
  // Returns the cluster's name before each recovery, newest last. At most former_clusters_max names are kept.
  const std::vector<std::string>& former() const { return former_; }

  // state_encoding.hpp has the format. decode() fills empty tables, and returns false if the encoding is invalid.
  // From logs_level on, the batch numbers and the transactions come between the front and the back.
  void encode_front(FieldWriter& out) const;
  void encode_back(FieldWriter& out) const;
  bool decode(FieldReader& in);

 private:
  bool place(const Group& group);
  bool place(const txn::Operation& operation);
  bool place_with_operations(const Batch& batch);
  bool follow_topics(Index index, const Entry& entry);
  void reset(const ResetCluster& reset);
  bool decode_former(FieldReader& in);

  Index applied_ = 0;
  Topics logs_;
  std::uint64_t leaderships_ = 0;
  std::uint64_t epoch_ = 0;
  Index recovered_at_ = 0;
  std::string cluster_;
  std::vector<std::string> former_;
  Members members_;
  Producers producers_;
  Keys keys_{ProducerLimits{}.keys_max};
  BatchNumbers batch_numbers_{ProducerLimits{}.pairs_max};
  Transactions transactions_;
  std::uint32_t level_ = 1;
};

}  // namespace bellwether::state
