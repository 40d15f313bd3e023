// replication/offloaded_commands.hpp: an entry whose commands would hold up the node, with a copy of the store to run them on
// (docs/internals/calm.md, CA11).
// Threads: run() may be called on any thread. The core does not touch the object until it is given back.
#pragma once

#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "protocol/ids.hpp"
#include "state/store.hpp"

namespace bellwether::replication {

// What became of the commands of an entry.
struct EntryOutcomes {
  Index index = 0;
  Ballot ballot;
  // The encoded outcomes of each group. The list is empty if nobody had asked for them.
  std::vector<Bytes> of_groups;
};

class OffloadedCommands {
 public:
  OffloadedCommands(state::Store store, Index index, EntryPtr entry, bool with_outcomes)
      : store_(std::move(store)), index_(index), entry_(std::move(entry)), with_outcomes_(with_outcomes) {}

  void run();

 private:
  friend class CommandQueue;

  state::Store store_;
  Index index_;
  EntryPtr entry_;
  bool with_outcomes_;
  EntryOutcomes outcomes_;
};

}  // namespace bellwether::replication
