// replication/membership.hpp: which change of the membership a leader may append now, as decisions without
// effects.
// Source:  consensus.md section 8 (single-server changes after Ongaro, 2014, with the 2015 correction: G2).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "protocol/entry.hpp"
#include "protocol/packets.hpp"
#include "replication/core.hpp"
#include "replication/replicator.hpp"

namespace bellwether::replication {

struct Change {
  EntryContent content;
  std::string notice;  // for the operator; may be empty
};
// The change that was asked for is in the log already, but perhaps not decided: whoever asks waits for this entry.
struct EarlierChange {
  Index index;
};
// What the leader does about a request.
using Decision = std::variant<Change, EarlierChange, Answer>;

class Membership {
 public:
  // `start` is the first entry of the leader's own ballot.
  Membership(const Core& core, const Replicator& replicator, Index start, bool is_handing_over)
      : core_(core), replicator_(replicator), start_(start), is_handing_over_(is_handing_over) {}

  Decision join(const Join& join) const;  // G4
  Decision remove(NodeId member) const;   // G6; `member` is not the leader, unless it is the last voter
  // Returns true if a majority of the other voters has echoed this read round, or if the member has no vote (G6).
  bool is_removal_confirmed(NodeId member, std::uint64_t read_round) const;
  // Returns nullopt if the member's record says this already, or cannot be changed now (G10).
  std::optional<Change> update(NodeId member, const std::string& address, std::uint32_t priority) const;
  // Returns the change that the leader makes by itself at the end of a round, or nullopt if none is due.
  std::optional<Change> due_change() const;

 private:
  bool may_change() const;  // G2
  bool may_grow() const { return may_change() && !core_.bully.is_suspended(); }
  std::optional<NodeId> replaced_by(const Join& join) const;
  Decision remove_again(NodeId former) const;
  bool is_due_a_vote(NodeId id, const state::Member& member) const;              // G5
  std::optional<Change> eviction(NodeId member) const;                           // G7
  std::optional<Change> demotion(NodeId id, const state::Member& member) const;  // G11
  bool is_ready_to_vote(NodeId id, const state::Member& member) const;
  bool majority_answers_without(NodeId member) const;

  const Core& core_;
  const Replicator& replicator_;
  Index start_;
  bool is_handing_over_;
};

}  // namespace bellwether::replication
