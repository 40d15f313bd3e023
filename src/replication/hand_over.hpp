// replication/hand_over.hpp: who should lead next, and the change of leader that is under way. Nothing is appended
// during a change: the target gets everything that the leader has, and is then told to take over.
// Source:  consensus.md section 11; S5 for leaders without room.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "protocol/ids.hpp"
#include "replication/core.hpp"
#include "replication/replicator.hpp"

namespace bellwether::replication {

class HandOver {
 public:
  // `start` is the first entry of the leader's own ballot. `core` and `replicator` outlive this.
  HandOver(Core& core, const Replicator& replicator, Index start)
      : core_(core), replicator_(replicator), start_(start), predecessor_(core.log.last_ballot().id) {}

  // ---- the change that is under way
  bool is_under_way() const { return target_ != nobody; }
  // Takes the place of a change to another target, whose waiters are told to try again.
  void begin(NodeId target);
  // The request is answered when the change is over.
  void add_waiter(RequestId request) { waiters_.push_back(request); }
  void forget(RequestId request) { std::erase(waiters_, request); }
  // Tells the target to take over if it has everything. Call it whenever that may have become true.
  void tell_target();
  // H1: a change that lasts too long ends, and the leader goes on leading.
  void end_round();
  // Long rounds must not keep a client waiting for longer than any other request does (L12).
  void give_up_if_late();
  void step_down();

  // ---- who should lead next
  // Returns `nobody` if no other voter could be elected.
  NodeId successor_for_stop() const { return best_successor(Reason::stop_or_slow_disk); }
  // Returns in words what keeps this voter from leading; empty if nothing does.
  std::string obstacle(NodeId voter) const;
  // Each of these is called once at the end of every round, in this order. It returns who is to lead from now on for
  // its reason, or `nobody` if the leader is to stay.
  NodeId successor_for_disk();      // the own disk is slow
  NodeId successor_for_room();      // the own disk is full
  NodeId successor_for_priority();  // a preferred voter is back
  // Counts the round if stuck links keep the entries from a majority. Returns true if that has lasted too long (E21).
  bool count_blocked_round();

 private:
  enum class Reason { stop_or_slow_disk, full_disk, priority };

  void give_up();
  void refuse_waiters();
  void count_rounds_without_disk();
  bool lags_behind_other_disks() const;
  bool qualifies(NodeId voter, Reason reason) const;
  NodeId best_successor(Reason reason) const;

  Core& core_;
  const Replicator& replicator_;
  const Index start_;
  // This member led before the leader's own ballot.
  const NodeId predecessor_;

  NodeId target_ = nobody;
  std::uint64_t rounds_ = 0;  // since begin()
  Ticks began_ = 0;
  std::vector<RequestId> waiters_;

  // A blocked round adds two, and any other round takes one away.
  std::uint64_t blockage_ = 0;
  Index durable_at_round_ = 0;
  // The rounds in a row in which the other disks decided something and the own disk finished nothing.
  std::uint64_t rounds_without_disk_ = 0;
  // After an attempt to hand over the leader leads on for this many rounds before it tries again for the same reason.
  std::uint64_t rounds_to_lead_without_disk_ = 0;
  std::uint64_t rounds_to_lead_without_room_ = 0;
  // The rounds in a row in which a voter of higher priority could have taken over.
  std::map<NodeId, std::uint64_t> rounds_preferred_;
};

}  // namespace bellwether::replication
