// replication/candidate.hpp: on the way to leadership: collects promises, adopts the most up-to-date log
// among them chunk by chunk, and is established when its own log is the greatest and a majority of the
// configuration OF THAT LOG has promised.
// Source:  consensus.md section 6 (Omni-Paxos' prepare phase with the adoption done early, entry ballots
//          after Raft).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "protocol/messages.hpp"
#include "replication/core.hpp"

namespace bellwether::replication {

class Candidate {
 public:
  using Promises = std::map<NodeId, Promise>;
  enum class Outcome {
    waiting,
    established,
    gave_up,
    // The candidate gives up because it cannot adopt what others have, so one of them should lead.
    gives_way
  };

  Candidate(Core& core, RecordNumber own_promise) : core_(core), own_promise_(own_promise) {}

  // D1, D4: nothing is asked and the own promise does not count before its record is durable.
  Outcome on_durable();
  Outcome on_promise(NodeId from, Promise promise);
  Outcome on_suffix(NodeId from, const Suffix& suffix);
  Outcome on_snapshot(NodeId from, const SnapshotChunk& chunk);
  Outcome on_decoded(const Core::Decoding& decoded, Result<SnapshotAssembly::Whole> snapshot);
  // Repeats the prepares, probes for a lost chunk, and drops a promiser that sends nothing (C5).
  Outcome end_round();

  // A round in which part of a message has arrived counts as progress (M5).
  void count_round() { rounds_without_progress_ = core_.is_receiving() ? 1 : rounds_without_progress_ + 1; }
  bool is_tired() const { return rounds_without_progress_ > prepare_rounds_max; }
  const Promises& promises() const { return promises_; }

 private:
  // One chunk is in flight at a time. The candidate requests it again only when a probe shows that it was lost (C5).
  //
  //            pull()                 a round ends, and no byte has arrived
  //     due -----------> requested -----------------------------------------> probed
  //      ^                   |                                                  |
  //      +-- the chunk ------+------------ the chunk, or the probe's response --+
  enum class Chunk { due, requested, probed };

  struct Adopted {  // how far the log is known to equal this promiser's
    NodeId from;
    Index upto;
  };

  struct Fetched {  // the base of a promiser that has dropped what is missing here (K2)
    NodeId from;
    SnapshotAssembly assembly;
  };

  Outcome try_establish();
  std::optional<NodeId> most_up_to_date() const;  // none: the own log is
  void do_without(NodeId promiser, Room room);
  bool can_adopt_from(NodeId promiser) const {
    const auto found = out_of_reach_.find(promiser);
    return found == out_of_reach_.end() || core_.room < found->second;
  }
  bool is_short_of_room() const;
  bool is_behind(NodeId promiser) const;
  void adopt(NodeId from, const EntryRange& entries, const std::optional<SnapshotName>& snapshot);
  void graft(NodeId from, const EntryRange& entries);
  void fetch(NodeId from, const SnapshotName& snapshot);
  void adopted(NodeId from, Index upto);
  void progressed();
  void pull();
  void probe();
  void watch_pull();
  bool awaits_chunk() const;
  bool counts_on(NodeId promiser);
  void send_prepares();
  bool has_majority() const;

  Core& core_;
  RecordNumber own_promise_;
  bool own_promise_durable_ = false;
  Promises promises_;
  // These promises were dropped because their chunk was overdue. Each counts again if the chunk still arrives.
  Promises overdue_;
  std::set<NodeId> prepared_;
  // Promisers with more than there is room for, and the room that it takes more than: a base takes more than `low`,
  // entries more than `none`. The others may do.
  std::map<NodeId, Room> out_of_reach_;
  std::optional<NodeId> pulls_from_;
  std::optional<Adopted> adopted_;
  std::optional<Fetched> fetched_;
  Chunk chunk_ = Chunk::due;
  std::set<NodeId> of_no_use_;  // what they sent cannot be read
  std::uint64_t rounds_without_progress_ = 0;
  std::uint64_t rounds_pulling_ = 0;  // without an answer
};

}  // namespace bellwether::replication
