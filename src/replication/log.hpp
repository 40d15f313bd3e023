// replication/log.hpp: one replica's log: which ballot stands at which index, what is decided, what is
// durable, and the state behind the decided part and behind the whole of it. Entries themselves are kept
// only until they are decided; their bytes are the runtime's. So are those of the base, which stands before them.
// Source:  consensus.md sections 2, 6 (missing, graft), 7 and 12.
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "protocol/entry.hpp"
#include "protocol/messages.hpp"
#include "replication/ballot_runs.hpp"
#include "replication/command_queue.hpp"
#include "replication/journal.hpp"
#include "replication/output.hpp"
#include "replication/room.hpp"
#include "replication/stable_state.hpp"
#include "state/state_machine.hpp"

namespace bellwether::replication {

struct ChunkLimits {
  std::size_t entries_max;
  std::size_t bytes_max;
};

// What a peer lacks: entries, or first the base that they stand behind.
struct Missing {
  std::optional<SnapshotName> base;  // none: the entries suffice
  EntryRange entries;
};

// What became of entries that another member has sent.
struct Grafted {
  enum class Verdict {
    taken,           // this log equals the sender's up to `index`
    mismatch,        // the entries do not fit behind this log
    another_history  // they contradict the decided entry `index`, or `index` cannot follow on this log (OC8)
  };
  Verdict verdict = Verdict::mismatch;
  Index index = 0;
};

class Log {
 public:
  Log(const StableState& stable, Journal& journal);  // `journal` outlives it

  Index last() const { return ballots_.last(); }
  Ballot last_ballot() const { return ballots_.last_ballot(); }
  Ballot ballot_at(Index index) const { return ballots_.at(index); }  // base_index() <= index <= last()
  bool has(Index index, Ballot ballot) const { return ballots_.has(index, ballot); }
  const SnapshotPtr& base() const { return base_; }  // without its state; null: nothing was dropped
  Index base_index() const { return ballots_.base().index; }
  const BallotRuns& ballots() const { return ballots_; }
  Index decided() const { return decided_; }
  // The index must be in (decided(), last()].
  const Entry& undecided_at(Index index) const { return *undecided_.at(index - decided_ - 1); }
  // S3. Nothing counts while it is not certain that a restart finds the base that it stands behind (D5).
  Index durable() const { return journal_.is_durable(install_record_) ? durable_ : 0; }
  // S6. As long as damage has left it less up to date than it had been, and than this node may have acknowledged.
  bool is_whole() const { return lost_.index == 0; }
  const LogEnd& lost() const { return lost_; }  // how it ended then
  bool become_whole();                          // true: what is durable is again as up to date
  // OC2: the files are perhaps an old copy, so nobody knows what they lack.
  bool is_in_doubt() const { return lost_ == beyond_every_log; }
  // Notes that entries are missing of a log that had this end.
  void lose(const LogEnd& end);
  // The end of what is on the disk. Returns nullopt while the log stands on a snapshot that is not durable yet.
  std::optional<LogEnd> durable_end() const;
  // The last entry that is decided and durable (OC6).
  std::optional<EntryName> sure() const;
  // Whether this log once had the entry and has neither it nor a reason to lack it (OC7).
  bool has_forgotten(const EntryName& entry) const;
  // Whether another entry is decided in the place of this one (OC8).
  bool contradicts(const EntryName& entry) const;
  const state::Tables& decided_state() const { return decided_state_; }
  const state::Tables& tail_state() const { return tail_state_; }
  CommandQueue& commands() { return commands_; }
  const CommandQueue& commands() const { return commands_; }
  // The commands up to this entry have run on the store (docs/internals/calm.md, CA10).
  Index ran() const { return commands_.next().value_or(decided_ + 1) - 1; }
  const state::Members& config() const { return tail_state_.members(); }  // in force as soon as appended (G1)

  // "More up to date": section 1.
  bool is_ahead_of(Ballot last_ballot, Index last) const;
  bool is_behind(Ballot last_ballot, Index last) const;

  void append(const EntryPtr& entry);  // at last() + 1
  // The open batch: its groups take their places in the tail state before their entry exists.
  state::Tables& open_tail() { return tail_state_; }
  void append_batch(const EntryPtr& entry);  // whose groups have their places already
  void discard_open_batch() { rebuild_tail(); }

  // Returns the last index up to which the log of a peer that ends like this is known to equal this log (L2).
  Index shared_with(Index last, Ballot last_ballot, Index decided) const;
  // What a peer that has decided `decided` and whose log ends with `last`, `last_ballot` lacks, at most one
  // chunk; none behind a base, which it has to take first.
  Missing missing(Index last, Ballot last_ballot, Index decided, const ChunkLimits& limits) const;
  // Takes the entries that this log lacks, in order; without room, up to the first one that the reserve is not for. Takes
  // and drops nothing unless the verdict is `taken`.
  Grafted graft(const EntryRange& entries, Room room);
  EntryRange range(Index previous, const ChunkLimits& limits) const;  // previous >= base_index()

  void compact(const SnapshotPtr& base);  // K1: base_index() < its index <= decided(), durable()
  void install(const SnapshotPtr& base, state::State state);  // replaces the whole log; decided() < its index

  // The sizes of old entries are known to the runtime alone, which cuts a chunk of them at its byte limit.
  bool knows_sizes_from(Index index) const { return index > sizes_before_; }
  std::uint64_t bytes_between(Index after, Index upto) const;  // of what is known of (after, upto]
  // Returns the bytes of (after, upto], for which an entry of unknown size counts like the average of the others.
  std::uint64_t estimated_bytes(Index after, Index upto) const;
  // Returns the lowest index after which this log is known to have at most so many bytes.
  Index start_of_last(std::uint64_t bytes) const;

  std::vector<DecidedEntry> advance(Index upto);  // decides entries (decided(), upto]
  void on_durable();                              // the journal's durable position has moved

 private:
  void remember(const EntryPtr& entry, RecordNumber record);
  void apply_to_tail(const EntryPtr& entry);
  std::optional<EntryName> shared_decided(const EntryRange& entries) const;
  std::optional<Index> first_misfit(Index index, const std::vector<EntryPtr>& fresh) const;
  void add_size(const Entry& entry);
  void truncate(Index from);
  void rebuild_tail();
  void forget_old_sizes();

  Journal& journal_;
  SnapshotPtr base_;
  RecordNumber install_record_ = 0;  // of the base, if it was installed in this run
  BallotRuns ballots_;
  Index decided_;
  Index durable_;
  LogEnd lost_;
  state::Tables decided_state_;
  state::Tables tail_state_;
  std::deque<EntryPtr> undecided_;  // entries decided_ + 1 .. last()
  CommandQueue commands_;
  std::deque<RecordNumber> not_durable_;  // the records of entries durable_ + 1 .. last()
  Index sizes_before_;                    // sizes_ has entries sizes_before_ + 1 .. last()
  std::deque<std::uint64_t> sizes_;       // bytes from an arbitrary start up to and including each entry
  std::uint64_t bytes_before_ = 0;        // the same up to entry sizes_before_
};

}  // namespace bellwether::replication
