// simulate/checks/history.hpp: what was decided, by whom and where, as only an omniscient observer can know it:
// the log against which every node, every answer and every read is judged. It keeps its own account of
// members and offsets, so that a mistake of the state machine shows too.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "checks/key_table.hpp"
#include "checks/producer_table.hpp"
#include "checks/topic_model.hpp"
#include "protocol/entry.hpp"
#include "protocol/stored_batch.hpp"
#include "state/state_machine.hpp"

namespace bellwether::simulation {

using Tag =
    std::uint64_t;  // names the contents of one append, the same at each repetition; in its first message

Bytes messages_with(Tag tag, std::uint32_t count);  // as a client sends them
std::vector<Tag> tags_of(const Entry& entry);       // of its groups
// Readers look into the header of a transactional batch, so this is a real record batch. The tag is its timestamp.
Bytes transactional_batch_with(Tag tag, const Group& group);
Tag tag_of(const Group& group, const Bytes& messages);
// The leader makes the jobs and tombstones of timers itself, so they have no tag. Clients name all their record batches.
bool is_of_firing(const Group& group);

struct KnownMember {
  bool votes = false;
  bool stays_learner = false;
  std::string token;
  std::string address;
  std::uint32_t priority = 0;
  friend bool operator==(const KnownMember&, const KnownMember&) = default;
};
struct KnownMembers {
  std::map<NodeId, KnownMember> all;
  NodeId next_id{1};
  std::set<NodeId> voters() const;
};

struct ClusterName {
  std::string cluster;
  std::uint64_t epoch = 0;
  std::vector<std::string> former;
};

struct PlacedAppend {
  Index index = 0;
  Offset offset = 0;
  std::uint32_t count = 0;
  std::uint32_t part = 0;  // its number
  friend bool operator==(const PlacedAppend&, const PlacedAppend&) = default;
};

class History {
 public:
  explicit History(state::ProducerLimits limits);

  Index last() const { return entries_.size(); }
  const Entry& entry(Index index) const { return *entries_[index - 1]; }
  const EntryPtr& shared_entry(Index index) const { return entries_[index - 1]; }
  Offset offset_before(Index index) const { return after_[index - 1].next_offset; }
  Ballot decided_in(Index index) const {
    return decided_in_[index - 1];
  }  // ballot of the leader that decided it

  const LogModel& logs() const { return *after_.back().logs; }
  const LogModel& logs_at(Index index) const { return *after_[index].logs; }
  // Returns all batches that were ever decided for a partition or a generation.
  std::span<const StoredGroup> batches_of(PartId id) const;
  bool is_numbered(Tag tag) const { return numbered_.contains(tag); }
  const KnownMembers& members() const { return *after_.back().members; }
  Index members_changed_at() const { return members_changed_at_; }
  const std::set<NodeId>& removed() const { return removed_; }
  const PlacedAppend* find(Tag tag) const;  // where it was stored first
  // Whether it was stored there: one with a key may be stored again, once its key is forgotten (P2).
  bool has(Tag tag, const PlacedAppend& place) const;
  Sequence last_sequence(ProducerId id) const;  // decided; 0: none
  bool knows_producer(ProducerId id, const ClientName& client = {}) const {
    return producers_.knows(id, client);
  }
  // Returns true if a decided entry has registered a producer with this id (P1).
  bool has_registered(ProducerId id) const { return registered_.contains(id); }
  std::uint64_t epoch_at(Index index) const { return after_[index].name->epoch; }  // after that entry

  // The next entry is decided. Checks I7 and I9.
  void decide(const EntryPtr& entry, Ballot leader);
  // Checks that a node's state after its decided entries is what these entries make.
  void check_state(NodeId node, const state::Tables& state) const;
  void deny(Tag tag);  // the client was told that this is not stored: it must stay so

 private:
  struct After {  // the state after an entry
    Offset next_offset = 0;
    std::size_t producers = 0;
    std::shared_ptr<const ProducerTable> table;  // null if its bounds are out of reach
    std::size_t keys = 0;
    std::shared_ptr<const KeyTable> key_table;  // null if its bound is out of reach
    std::shared_ptr<const KnownMembers> members;
    std::shared_ptr<const ClusterName> name;
    std::shared_ptr<const LogModel> logs;
  };

  void advance_id(const EntryContent& content);
  void place_groups(Index index, const Entry& entry, LogModel& logs);
  void place_tag(Tag tag, const Group& group, const PlacedAppend& place);
  void place_of_producer(Index index, const LogModel::Placed& placed, const Group& group);
  void change_members(const EntryContent& content, KnownMembers& members);
  void leave_alone(const ResetCluster& reset, KnownMembers& members);
  static void check_voters(const KnownMembers& before, const KnownMembers& now, bool is_reset);
  static ClusterName name_after(const ClusterName& before, const EntryContent& content);

  bool bounds_are_in_reach_;
  ProducerTable producers_;
  bool keys_bound_is_in_reach_;
  KeyTable keys_;
  std::vector<EntryPtr> entries_;
  std::vector<Ballot> decided_in_;
  std::vector<After> after_;  // after_[i]: after entry i
  std::map<ProducerId, Sequence> sequences_;
  std::map<Tag, PlacedAppend> placed_;
  std::multimap<Tag, PlacedAppend> placed_again_;
  // In which part each batch of a Kafka producer was stored last.
  std::map<Tag, PartId> numbered_;
  std::map<PartId, std::vector<StoredGroup>> batches_;
  std::set<ProducerId> registered_;
  // The last entry gives this id to the producer or topic that it creates.
  std::uint64_t last_id_ = 0;
  std::set<Tag> denied_;
  std::set<NodeId> removed_;
  Index members_changed_at_ = 0;
};

}  // namespace bellwether::simulation
