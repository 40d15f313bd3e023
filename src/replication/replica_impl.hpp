// replication/replica_impl.hpp: what a replica consists of: the state that all roles share, the role that it has, and how it
// takes part in rounds, ballots and messages. For the sources of the replica alone.
// Threads: none, no lock.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/archive_wait.hpp"
#include "replication/candidate.hpp"
#include "replication/core.hpp"
#include "replication/doubt.hpp"
#include "replication/follower.hpp"
#include "replication/leader.hpp"
#include "replication/read_requests.hpp"
#include "replication/repair.hpp"
#include "replication/replica.hpp"

namespace bellwether::replication {

// D2, D6: fixed when the prepare was handled, sent when the promise and the log that it describes are
// durable.
struct HeldPromise {
  RecordNumber waits_for;
  NodeId to;
  Promise promise;
};

struct Replica::Impl {
  Impl(Options options, const StableState& stable, Ticks now)
      : core(std::move(options), stable, now), follower(core), reads(core), removed(stable.is_removed()) {
    if (removed) return;
    if (core.log.is_in_doubt()) {
      begin_doubt();
      return;
    }
    core.log.become_whole();  // it may be so since before the last crash, and nothing else would look again
    begin_round();
  }

  // ---- rounds (consensus.md section 5)
  void begin_round();
  void begin_urgent_round(std::optional<Ballot> lost);
  void ask_everybody(HeartbeatRequest request);
  void look_again();
  void begin_heartbeat();
  bool puts_off_end();
  void end_heartbeat();
  void end_round();
  void end_urgent_round_if_over();
  void refuse_late_waiters();
  void do_round_duties();
  bool is_following_voter() const { return core.role == Role::follower && core.is_voter(); }

  // ---- old copies (section 14)
  void begin_doubt();
  void doubt_again();
  void end_doubt(const std::optional<Doubt::Findings>& findings);
  void hear_in_doubt(NodeId from, const Message& message);
  void hear_stranger(NodeId from, const Message& message);
  void withhold_from_strangers();
  void answer_doubt(NodeId from, const HeartbeatRequest& question);
  void compare(NodeId from, const HeartbeatRequest& request, HeartbeatReply& reply);
  void stop_if_majority_differs();

  // ---- ballots (sections 5 and 6)
  void raise_ballot(std::string_view why);
  RecordNumber promise(Ballot ballot);
  void step_down();
  void give_up_leadership();
  void act_on(Candidate::Outcome outcome);
  // S6: it has lost entries; H1: it would hand over at once.
  bool may_take_over() const { return core.log.is_whole() && !leaving; }
  bool takes_part() const { return !removed && !is_of_another_history; }
  bool cannot_adopt() const { return !core.has_kept_space() || archive_wait.is_waiting(); }
  bool stands_back() const { return cannot_adopt() && rounds_to_stand_back > 0; }
  void release_promises();

  // ---- messages
  void on(NodeId from, const HeartbeatRequest& request);
  void on(NodeId from, const HeartbeatReply& reply);
  void on(NodeId from, const Prepare& prepare);
  void on(NodeId from, Promise& promise);
  void on(NodeId from, const Pull& pull);
  void on(NodeId from, const Suffix& suffix);
  bool follows(NodeId from, Ballot ballot);
  void on(NodeId from, const Accept& accept);
  void on(NodeId from, const SnapshotChunk& chunk);
  void on(NodeId from, const Accepted& accepted);
  void on(NodeId from, const Mismatch& mismatch);
  void on(NodeId from, const Nack& nack);
  void on(NodeId from, const TakeOver& take_over);
  void on(NodeId from, const Removed&);
  void on(NodeId from, const ReadIndexRequest& request);
  void on(NodeId from, const ReadIndexReply& reply);
  void on(NodeId from, const Fetch& fetch) { repair.on_fetch(from, fetch); }
  void on(NodeId from, const Entries& entries) { repair.on_entries(from, entries); }
  void on(NodeId from, const FetchArchive& fetch) { core.output.for_cleaner.emplace_back(from, fetch); }
  void on(NodeId from, const Archived& archived) { core.output.for_cleaner.emplace_back(from, archived); }

  // ---- clients (section 10)
  std::optional<Refused> refusal() const;
  bool may_serve(RequestId request);  // if not, it has been told why
  std::optional<NodeId> known_leader() const;

  Core core;
  Follower follower;
  std::optional<Candidate> candidate;
  std::optional<Leader> leader;
  ReadRequests reads;
  Repair repair{core};
  ArchiveWait archive_wait{core};
  std::optional<Doubt> doubt;
  std::vector<HeldPromise> held_promises;
  Ticks deadline = 0;
  bool judged_once = false;                // a whole round has passed
  bool has_put_off_end = false;            // of the running round (E17)
  std::uint64_t rounds_to_stand_back = 0;  // after it could not adopt what the others have
  // For so many rounds this node takes no part in elections, because it could not replicate (E21).
  std::uint64_t rounds_to_abstain = 0;
  bool removed;
  bool is_of_another_history = false;
  bool leaving = false;
};

}  // namespace bellwether::replication
