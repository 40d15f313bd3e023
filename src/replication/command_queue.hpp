// replication/command_queue.hpp: a member's store, and the entries of its log that have not run on it yet. They run in their order once
// they are decided: small ones here, a few in each step, and large ones elsewhere (docs/internals/calm.md, CA10 and CA11). A leader that has to
// know earlier what they will do has them run on a copy (docs/internals/store.md, KV9).
//
//     log:  ... | have run | decided, and wait | undecided |
//                          ^ ran               ^ decided   ^ last
//                          store()                         tail_store()
//
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "base/cost.hpp"
#include "protocol/entry.hpp"
#include "protocol/ids.hpp"
#include "replication/offloaded_commands.hpp"
#include "state/store.hpp"

namespace bellwether::replication {

class CommandQueue {
 public:
  explicit CommandQueue(state::Store store) : store_(std::move(store)) {}

  // ---- what happens to the log
  // The entry is the log's last one. Entries that do not run on the store are passed over.
  void add(Index index, const EntryPtr& entry);
  void drop_undecided();
  void on_decided(Index index, const EntryPtr& entry, bool has_store);
  // A snapshot has replaced the whole log. A large run that is under way is of no use any more.
  void install(state::Store store);

  // ---- running
  // Returns the first entry that is decided and has not run.
  std::optional<Index> next() const;
  bool waits_for_large_run() const { return large_ != nullptr; }
  struct SmallRun {
    Cost cost;
    EntryOutcomes outcomes;
  };
  // Runs next(). Returns nullopt, and changes nothing, if that is more work than `small`.
  std::optional<SmallRun> run_small(const Cost& small, bool with_outcomes);
  std::shared_ptr<OffloadedCommands> begin_large_run(bool with_outcomes);
  // Returns nullopt if a snapshot came first.
  std::optional<EntryOutcomes> end_large_run(OffloadedCommands& run);

  // ---- questions
  const state::Store& store() const { return store_; }
  // Returns the store behind all entries, which is valid until something changes. Returns null if a large entry stands in the way, or
  // many small ones; the answer is there at the latest when they have run.
  const state::Store* tail_store(const Cost& small);
  // These return the sizes of all entries that have not run, and of those among them that are decided.
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t decided_bytes() const { return decided_bytes_; }
  struct Place {
    Index index = 0;
    Ballot ballot;
    // The number of the group in its entry.
    std::size_t group = 0;
  };
  // Looks for the group by its caller and sequence.
  std::optional<Place> find(const CommandGroup& group) const;

 private:
  struct Queued {
    Index index = 0;
    EntryPtr entry;
    bool is_large = false;
  };

  void pop();

  state::Store store_;
  std::deque<Queued> entries_;
  // So many entries at the front are decided.
  std::size_t decided_ = 0;
  std::uint64_t bytes_ = 0;
  std::uint64_t decided_bytes_ = 0;
  std::shared_ptr<OffloadedCommands> large_;
  // The first `in_tail_` entries have run on this copy.
  std::optional<state::Store> tail_;
  std::size_t in_tail_ = 0;
};

}  // namespace bellwether::replication
