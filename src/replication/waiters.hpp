// replication/waiters.hpp: clients that wait for an entry to be decided. They are kept over a step-down: a
// deposed leader may still learn what became of their entry (consensus.md L12).
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "protocol/ballot.hpp"
#include "protocol/ids.hpp"
#include "replication/options.hpp"
#include "replication/output.hpp"
#include "state/state_machine.hpp"

namespace bellwether::replication {

struct WaitedGroup {  // by which the replicated tables know an append
  ProducerId producer = no_producer;
  Sequence sequence = 0;
  AppendKey key = no_key;
  std::uint32_t digest = 0;
  // For a RunDone, this is the number of the command group within its entry.
  std::uint32_t commands = 0;
};

class Waiters {
 public:
  // `answer` is given when the entry at `index` is decided with `ballot`, `retry` when with another one.
  void add(Index index, Ballot ballot, RequestId request, Answer answer, Ticks now, WaitedGroup group = {});

  bool wait_at(Index index) const { return by_index_.contains(index); }

  // Returns the answers due to this event. Those who wait for outcomes go on waiting, unless `outcomes` has those of the entry's groups.
  std::vector<ClientAnswer> on_decided(Index index, Ballot ballot,
                                       const std::vector<Bytes>* outcomes = nullptr);
  // A snapshot stands for the entries up to `upto`: only the tables behind them say what became of a group.
  std::vector<ClientAnswer> on_installed(Index upto, const state::Tables& state);
  // Nothing will ever be appended there in that ballot; who waits for an entry of another one still waits.
  std::vector<ClientAnswer> refuse_at(Index index, Ballot ballot, ErrorCode code);
  std::vector<ClientAnswer> refuse_older_than(Ticks time, ErrorCode code);
  std::vector<ClientAnswer> refuse_all(ErrorCode code);

 private:
  struct Waiter {
    Ballot ballot;
    RequestId request;
    Answer answer;
    Ticks since;
    WaitedGroup group;
  };
  static ClientAnswer by_table(Waiter waiter, const state::Tables& state);
  static ClientAnswer by_keys(Waiter waiter, const state::Keys& keys);

  std::map<Index, std::vector<Waiter>> by_index_;
};

}  // namespace bellwether::replication
