// state/consumer_groups.hpp: the consumer groups with their committed offsets and assignments (docs/internals/logs.md, LG9 to LG11). A
// change here has no revision and no history, and wakes no watch, so only a read of the `latest` store is sure to show it.
// Bounds:  GroupLimits. Beyond them, groups without members are evicted (LG17). No clock is used.
// Threads: none, no lock. Copying costs nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/command.hpp"
#include "protocol/outcome.hpp"
#include "protocol/topic_ids.hpp"
#include "state/eviction.hpp"
#include "state/tree.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

// A commit that races with the deletion of a topic may leave an offset for a partition that is gone. Partition ids are never reused,
// so code that shows committed offsets omits those whose partition it does not find.
struct CommittedOffset {
  PartitionId part{};
  Offset next = 0;
  // The pointer is null if the consumer has committed empty metadata.
  std::shared_ptr<const std::string> shared_metadata;
  // The time of the last commit is only for display. It is not encoded, so it is 0 after a checkpoint was loaded.
  std::uint64_t committed_ms = 0;
  // An offset that was sent later has a greater number. The number is 0 unless the group is ordered.
  std::uint64_t order = 0;

  std::string_view text() const {
    return shared_metadata ? std::string_view(*shared_metadata) : std::string_view();
  }
};
using Place = CommittedOffset;

// An assignment is the result of the group's last rebalance (KA7).
struct GroupAssignment {
  std::uint32_t generation = 0;
  std::uint32_t members = 0;
  // This is Kafka's protocol type, such as "consumer".
  std::string protocol_type;
  // These bytes list the members and their partitions. Only the coordinator can decode them.
  std::string encoded_members;
};

class ConsumerGroup {
 public:
  explicit ConsumerGroup(std::string_view name) : name_(name) {}

  const std::string& name() const { return name_; }
  // Each committed offset of a share group is a start, and its metadata is a ShareWindow (QU3).
  bool is_share() const { return is_share_; }
  std::string_view configs() const { return configs_ ? std::string_view(*configs_) : std::string_view(); }
  // Returns null if Kafka's group coordinator has never stored an assignment for the group.
  const std::shared_ptr<const GroupAssignment>& assignment() const { return assignment_; }
  std::uint32_t generation() const { return assignment_ ? assignment_->generation : 0; }
  std::uint32_t members() const { return assignment_ ? assignment_->members : 0; }
  // The group that was changed last has the greatest number.
  std::uint64_t change_number() const { return changed_; }

  // Returns null if the group has no committed offset in the partition.
  const CommittedOffset* find(PartitionId partition) const { return offsets_.find(partition); }
  std::size_t offset_count() const { return offsets_.size(); }
  // Returns how many offsets open transactions have staged, and for which partitions, ascending (TX7).
  std::size_t staged_count() const { return staged_.size(); }
  std::vector<PartitionId> staged_partitions() const;
  // Returns the size of the name, the configs, the offsets' metadata and the assignment, which counts against GroupLimits::bytes_max.
  std::uint64_t bytes() const;
  // Calls `visit` with each committed offset, in the order of the partition ids.
  template <typename Visit>
  void visit_places(const Visit& visit) const {
    offsets_.visit(
        {}, [](const auto&) { return true; },
        [&](const CommittedOffset& committed) {
          visit(committed);
          return true;
        });
  }

 private:
  friend class ConsumerGroups;

  struct Order {
    using Item = CommittedOffset;
    using Key = PartitionId;
    struct Summary {
      std::uint64_t metadata_bytes = 0;
    };
    static Key key_of(const Item& committed) { return committed.part; }
    static Summary summary_of(const Item& committed) { return {committed.text().size()}; }
    static Summary join(const Summary& left, const Summary& right) {
      return {left.metadata_bytes + right.metadata_bytes};
    }
  };

  struct StagedOrder : Order {
    struct Item {
      std::uint64_t producer = 0;
      CommittedOffset committed;
    };
    using Key = std::pair<std::uint64_t, PartitionId>;
    static Key key_of(const Item& staged) { return {staged.producer, staged.committed.part}; }
    static Summary summary_of(const Item& staged) { return Order::summary_of(staged.committed); }
  };

  std::uint64_t next_order() const { return is_ordered_ ? changed_ + 1 : 0; }
  // Returns false for a row that only holds the configs of a name (QU2).
  bool exists() const { return assignment_ || offset_count() + staged_count() > 0; }
  bool is_worth_keeping() const { return offset_count() > 0 || configs_; }
  void void_locks();

  std::string name_;
  bool is_share_ = false;
  std::shared_ptr<const std::string> configs_;
  // A transaction has staged offsets since level 6, so all later offsets have their order (TX21).
  bool is_ordered_ = false;
  // The group that was changed last has the greatest number.
  std::uint64_t changed_ = 0;
  // This is the epoch of the latest coordinator that has changed this group.
  std::uint32_t epoch_ = 0;
  std::shared_ptr<const GroupAssignment> assignment_;
  Tree<Order> offsets_;
  Tree<StagedOrder> staged_;
};
using Reader = ConsumerGroup;

struct GroupLimits {
  std::uint64_t readers_max = 10'000;
  std::uint64_t places_max = 100'000;
  std::uint64_t bytes_max = 64 * 1024 * 1024;
};
using ReaderLimits = GroupLimits;

class ConsumerGroups {
 public:
  // A command returns nullopt if it succeeds. Otherwise it returns the reason, and has changed nothing.
  using Failure = std::optional<FailedOperation>;

  ConsumerGroups() = default;
  explicit ConsumerGroups(const GroupLimits& limits) : limits_(limits) {}

  // Sets CommittedOffset::committed_ms for the commits that follow.
  void set_time(std::uint64_t time_ms) { time_ms_ = time_ms; }
  // From now on, eviction picks a group of the largest application instead of the least recently changed group (LG17).
  void evict_fairly() { evicts_fairly_ = true; }
  // From now on, a deleted group leaves no configs behind if it has only those that a `take` gives (QU23).
  void forget_default_configs() { forgets_default_configs_ = true; }
  const Evictions& evictions() const { return evictions_; }

  Failure run(const command::CommitOffsets& command);
  Failure run(const command::DeleteOffsets& command);
  Failure run(const command::DeleteGroup& command);
  Failure run(const command::StoreAssignment& command);
  Failure run(const command::ForgetPartitions& command);
  Failure run(const command::ConfigureGroup& command);
  // Keeps the offsets beside the committed ones until the producer's transaction ends (TX7). Without a generation
  // this works even if the group has members.
  Failure stage(std::uint64_t producer, const command::CommitOffsets& command, bool is_ordered = false);
  // Commits or drops all offsets that the producer has staged. They count for the limits already, so this cannot fail.
  void settle(std::uint64_t producer, bool commits);
  std::uint64_t staged_by(std::uint64_t producer) const;

  // Returns null if there is no such group. The pointer is valid until this copy changes.
  const ConsumerGroup* find(std::string_view name) const;
  // A name may have configs without a group. Such names count for size() and the limits, too.
  std::string_view configs_of(std::string_view name) const;
  std::size_t size() const { return tree_.size(); }
  std::uint64_t offset_count() const { return tree_.summary().offsets; }
  std::uint64_t bytes() const { return tree_.summary().bytes; }
  // Returns true if this much can be added without evicting a group.
  bool has_room_for(std::uint64_t groups, std::uint64_t offsets, std::uint64_t bytes) const;

  // Calls `visit` with each group, in the order of their names.
  template <typename Visit>
  void visit(const Visit& visit) const {
    visit_rows([&](const ConsumerGroup& group) {
      if (group.exists()) visit(group);
    });
  }
  // This function also visits the names that have only configs.
  template <typename Visit>
  void visit_rows(const Visit& visit) const {
    tree_.visit(
        {}, [](const auto&) { return true; },
        [&](const GroupPtr& group) {
          visit(*group);
          return true;
        });
  }
  // Calls `visit` with the groups that have members, from the name `first` on, until it returns false. Returns true if it never did.
  template <typename Visit>
  bool visit_with_members(std::string_view first, const Visit& visit) const {
    return tree_.visit(
        {.first = &first, .end = nullptr}, [](const Order::Summary& summary) { return summary.has_members; },
        [&](const GroupPtr& group) { return group->members() == 0 || visit(*group); });
  }

  // The groups come at the very end of the encoded store, and take no bytes if there are none (consumer_groups.cpp).
  void encode(FieldWriter& out) const;
  // Fills an empty table. Returns false if the encoding is invalid.
  bool decode(FieldReader& in);

 private:
  using GroupPtr = std::shared_ptr<const ConsumerGroup>;
  struct Order {
    using Item = GroupPtr;
    using Key = std::string_view;
    struct Summary {
      std::uint64_t groups = 0;
      std::uint64_t offsets = 0;
      std::uint64_t bytes = 0;
      std::uint64_t last_change = 0;
      bool has_members = false;
      // Only a group without members and without staged offsets can be evicted. The pointer is null if there is no such group.
      const ConsumerGroup* first_to_evict = nullptr;
    };
    static Key key_of(const Item& group) { return group->name(); }
    static Summary summary_of(const Item& group);
    static Summary join(const Summary& left, const Summary& right);
  };

  // An item says how many offsets a producer has staged in a group.
  struct StagingOrder {
    struct Item {
      std::uint64_t producer = 0;
      std::string group;
      std::uint64_t offsets = 0;
    };
    using Key = std::pair<std::uint64_t, std::string_view>;
    using Summary = std::uint64_t;
    static Key key_of(const Item& staging) { return {staging.producer, staging.group}; }
    static Summary summary_of(const Item& staging) { return staging.offsets; }
    static Summary join(Summary left, Summary right) { return left + right; }
  };

  void count_staged(std::uint64_t producer, std::string_view group, std::uint64_t more);
  bool decode_staged(FieldReader& in, ConsumerGroup& group);
  ConsumerGroup copy_of(std::string_view name) const;
  static Failure admit(ConsumerGroup& group, const command::GroupFence& fence);
  Failure store(ConsumerGroup group);
  const ConsumerGroup* next_to_evict(const ConsumerGroup& newcomer) const;
  void store_shrunk(ConsumerGroup group);

  std::uint64_t time_ms_ = 0;
  bool evicts_fairly_ = false;
  bool forgets_default_configs_ = false;
  Evictions evictions_;
  GroupLimits limits_;
  Tree<Order> tree_;
  Tree<StagingOrder> stagings_;
};
using Readers = ConsumerGroups;

}  // namespace bellwether::state
