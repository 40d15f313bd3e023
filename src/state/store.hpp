// state/store.hpp: the key-value store, a function of the log's prefix as the rest of the state: its keys, their history since
// the compacted revision, the readers of logs, and the callers whose commands must not run twice (docs/internals/store.md).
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
#include "state/history.hpp"
#include "state/key_tree.hpp"
#include "state/revoked.hpp"
#include "state/sessions.hpp"

namespace bellwether::state {

class CommandCost;

// Returns true if the entry has commands, stages or settles the offsets of a transaction, or brings fair eviction.
bool runs_on_store(const EntryContent& content);

class Store {
 public:
  using Outcomes = std::vector<std::vector<Outcome>>;  // of each group, of each of its commands

  // Runs the commands of the entry at `index`, whose bytes are `bytes`. The outcomes are put together only if they are asked
  // for: of all members, only the leader tells them to somebody.
  void run(Index index, const Commands& commands, std::span<const std::byte> bytes,
           Outcomes* outcomes = nullptr);
  // Does the same, and returns how much work it was. Returns nullopt, and changes nothing, if it would be more than `limit`.
  std::optional<Cost> run_within(const Cost& limit, Index index, const Commands& commands,
                                 std::span<const std::byte> bytes, Outcomes* outcomes = nullptr);
  // Stages and settles the offsets of the batch's transactions (TX7). In the outcomes each operation counts as a
  // group, and only a txn::Stage has a command.
  void run(const Batch& batch, Outcomes* outcomes = nullptr);
  // Returns how much work that is, or nullopt if it is more than `limit`.
  std::optional<Cost> cost_within(const Cost& limit, const Batch& batch) const;
  // KV13: clients may have seen changes that a forced recovery has lost. No revision of theirs is used again.
  void pass_over_lost_revisions();

  bool has_run(const CommandGroup& group) const;  // as far as the store remembers
  // Returns what became of a group that has run.
  std::vector<Outcome> past_of(const CommandGroup& group, std::span<const std::byte> bytes) const;
  // Returns true if past_of() is no more work than `limit`.
  bool is_past_within(const Cost& limit, const CommandGroup& group, std::span<const std::byte> bytes) const;

  Revision revision() const { return revision_; }
  // The oldest revision that can still be read. The history has the events behind it.
  Revision compacted() const { return compacted_; }
  const KeyTree& keys() const { return keys_; }
  const History& history() const { return history_; }
  const Sessions& sessions() const { return sessions_; }
  const Revoked& revoked() const { return revoked_; }
  const ConsumerGroups& readers() const { return consumer_groups_; }
  void set_commit_time(std::uint64_t time_ms) { consumer_groups_.set_time(time_ms); }
  void evict_fairly() { consumer_groups_.evict_fairly(); }
  Revision sessions_index() const { return sessions_index_; }  // the last time that one was opened or ended
  // Returns how many keys clients have.
  std::uint64_t key_count() const { return keys_.summary_of_range(keys_with_prefix({})).keys; }
  // As the limit counts them: what the keys take, and the sessions.
  std::uint64_t bytes() const { return keys_.summary().bytes + sessions_.size() * session_overhead_bytes; }

  // KV7: grows whenever a key of the range changes, and seldom otherwise.
  Revision index_of(const KeyRange& range) const;
  // The keys as they were behind that revision, which must be between compacted() and revision().
  KeyTree keys_at(Revision revision) const;

  // What stands before the keys and behind them in the encoding (store_encoding.hpp).
  void encode_front(FieldWriter& out) const;
  void encode_rest(FieldWriter& out) const;
  bool decode(FieldReader& in, Index applied);  // into an empty one; false: not as it is written

 private:
  using Groups = std::vector<std::vector<command::Command>>;

  void run_groups(Index index, const Commands& commands, const Groups& groups, Outcomes* outcomes);
  void estimate(const CommandGroup& group, const std::vector<command::Command>& commands,
                CommandCost& cost) const;
  std::vector<Outcome> run_group(Index index, const CommandGroup& group,
                                 const std::vector<command::Command>& commands, std::vector<Event>& events);
  Outcome run_one(const command::Command& command, std::vector<Event>& events);
  Outcome run(const command::Transaction& transaction, std::vector<Event>& events);
  Outcome run(const command::Open& open, std::vector<Event>& events);
  Outcome run(const command::End& end, std::vector<Event>& events);
  Outcome run(const command::Lift& lift, std::vector<Event>& events);
  Outcome run(const command::Compact& compact, std::vector<Event>& events);
  Outcome run(const command::Revoke& revocation, std::vector<Event>& events);
  template <typename ForReaders>
  Outcome run(const ForReaders& command, std::vector<Event>& events);
  void let_go(const Session& session, const std::string& key, std::vector<Event>& events);
  std::vector<Outcome> forgotten(std::size_t count) const;
  std::vector<Outcome> recall(const Caller& caller, const std::vector<command::Command>& commands) const;
  void compact(Revision upto);
  bool decode_events(FieldReader& in);
  bool has_sound_locks();

  Revision revision_ = 1;
  Revision compacted_ = 1;
  // The last deletion whose record is gone: since then nobody knows which range the key belonged to.
  Revision forgotten_deletion_ = 1;
  KeyTree keys_;
  History history_;
  Sessions sessions_;
  Revision sessions_index_ = 1;
  Callers callers_;
  Revoked revoked_;
  ConsumerGroups consumer_groups_;
};

}  // namespace bellwether::state
