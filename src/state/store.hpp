// state/store.hpp: the key-value store (docs/internals/store.md). Like all replicated state, it is a function of a prefix of the log.
// It holds the keys, their history since the compacted revision, the consumer groups, and the callers whose commands must not run
// twice.
// Threads: a copy costs nothing and never changes when another one does; each copy belongs to one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/cost.hpp"
#include "protocol/command.hpp"
#include "protocol/entry.hpp"
#include "protocol/key_range.hpp"
#include "protocol/outcome.hpp"
#include "state/callers.hpp"
#include "state/consumer_groups.hpp"
#include "state/deletion_map.hpp"
#include "state/history.hpp"
#include "state/key_tree.hpp"
#include "state/revoked.hpp"
#include "state/sessions.hpp"

namespace bellwether::state {

class CommandCost;

// Returns true if the entry has commands, stages or settles the offsets of a transaction, or raises the store's level.
bool runs_on_store(const EntryContent& content);

class Store {
 public:
  using Outcomes = std::vector<std::vector<Outcome>>;  // by batch, then by command

  // Runs the commands of the entry at `index`, which are encoded in `bytes`. The outcomes are built only on request, because only the
  // leader reports them.
  void run(Index index, const Commands& commands, std::span<const std::byte> bytes,
           Outcomes* outcomes = nullptr);
  // Runs the commands like run(), and returns their cost. Returns nullopt, and changes nothing, if the cost would exceed `limit`.
  std::optional<Cost> run_within(const Cost& limit, Index index, const Commands& commands,
                                 std::span<const std::byte> bytes, Outcomes* outcomes = nullptr);
  // Stages and settles the offsets of the batch's transactions (TX7). In the outcomes each operation counts as a
  // batch of commands, and only a txn::Stage has a command.
  void run(const Batch& batch, Outcomes* outcomes = nullptr);
  // Returns the cost of run(batch), or nullopt if it exceeds `limit`.
  std::optional<Cost> cost_within(const Cost& limit, const Batch& batch) const;
  // Skips revisions so that none is reused, because clients may have seen changes that a forced recovery has lost (KV13).
  void pass_over_lost_revisions(const ResetCluster& reset = {});

  // Returns true if no client's command has ever run. A caller is evicted only for another, so the table never empties.
  bool is_unused() const { return callers_.is_empty(); }
  // Returns true if the store remembers that this batch of commands has run.
  bool has_run(const CommandGroup& group) const;
  // Returns the outcomes of a batch of commands that has already run.
  std::vector<Outcome> past_of(const CommandGroup& group, std::span<const std::byte> bytes) const;
  // Returns true if past_of() costs no more than `limit`.
  bool is_past_within(const Cost& limit, const CommandGroup& group, std::span<const std::byte> bytes) const;

  Revision revision() const { return revision_; }
  // Returns the oldest revision that can still be read. The history has the events after it.
  Revision compacted() const { return compacted_; }
  // No watch begins before this revision. From here to compacted(), only the history's limit has dropped events (KV16).
  Revision compacted_explicitly() const { return compacted_explicitly_; }
  // Returns a revision after which the range has had no deletion that is compacted now.
  Revision last_compacted_deletion(const KeyRange& range) const;
  const DeletionMap& deletions() const { return deletions_; }
  const KeyTree& keys() const { return keys_; }
  const History& history() const { return history_; }
  const Sessions& sessions() const { return sessions_; }
  const Revoked& revoked() const { return revoked_; }
  const ConsumerGroups& readers() const { return consumer_groups_; }
  void set_commit_time(std::uint64_t time_ms) { consumer_groups_.set_time(time_ms); }
  // Turns on the rules of that level. The level is not encoded here, so this call precedes decode().
  void raise_level(std::uint32_t level);
  // Returns the revision at which a session was last opened or ended.
  Revision sessions_index() const { return sessions_index_; }
  // Returns how many keys clients have.
  std::uint64_t key_count() const { return keys_.summary_of_range(keys_with_prefix({})).keys; }
  // Returns the size of the keys and the sessions, as it counts against the store's limit.
  std::uint64_t bytes() const { return keys_.summary().bytes + sessions_.size() * session_overhead_bytes; }

  // Returns a revision that grows whenever a key of the range changes, and seldom otherwise (KV7).
  Revision index_of(const KeyRange& range) const;
  // Returns the keys as they were at that revision, which must be between compacted() and revision().
  KeyTree keys_at(Revision revision) const;

  // These functions encode the fields before the keys and after them (store_encoding.hpp).
  void encode_front(FieldWriter& out) const;
  void encode_rest(FieldWriter& out) const;
  // Fills an empty store. Returns false if the encoding is invalid.
  bool decode(FieldReader& in, Index applied);

 private:
  using CommandGroups = std::vector<std::vector<command::Command>>;

  void run_command_groups(Index index, const Commands& commands, const CommandGroups& groups,
                          Outcomes* outcomes);
  void estimate(const CommandGroup& group, const std::vector<command::Command>& commands,
                CommandCost& cost) const;
  std::vector<Outcome> run_command_group(Index index, const CommandGroup& group,
                                         const std::vector<command::Command>& commands,
                                         std::vector<Event>& events);
  Outcome run_one(const command::Command& command, std::vector<Event>& events);
  Outcome run(const command::Transaction& transaction, std::vector<Event>& events);
  Outcome run(const command::Open& open, std::vector<Event>& events);
  Outcome run(const command::End& end, std::vector<Event>& events);
  Outcome run(const command::Lift& lift, std::vector<Event>& events);
  Outcome run(const command::Compact& compact, std::vector<Event>& events);
  Outcome run(const command::SkipRevisions& skip, std::vector<Event>& events);
  Outcome run(const command::Revoke& revocation, std::vector<Event>& events);
  template <typename ForConsumerGroups>
  Outcome run(const ForConsumerGroups& command, std::vector<Event>& events);
  void let_go(const Session& session, const std::string& key, std::vector<Event>& events);
  std::vector<Outcome> forgotten(std::size_t count) const;
  std::vector<Outcome> recall(const Caller& caller, const std::vector<command::Command>& commands) const;
  void compact(Revision upto, command::Compact::Cause cause);
  bool decode_events(FieldReader& in);
  bool has_sound_locks();

  Revision revision_ = 1;
  Revision compacted_ = 1;
  Revision compacted_explicitly_ = 1;
  // This is the last compacted deletion that `deletions_` lacks. It counts for every range.
  Revision forgotten_deletion_ = 1;
  bool maps_deletions_ = false;
  DeletionMap deletions_;
  KeyTree keys_;
  History history_;
  Sessions sessions_;
  Revision sessions_index_ = 1;
  Callers callers_;
  Revoked revoked_;
  ConsumerGroups consumer_groups_;
};

}  // namespace bellwether::state
