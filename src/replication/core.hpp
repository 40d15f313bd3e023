// replication/core.hpp: what all roles of one replica work on: its log, its election, its promise, its
// clients, and the output of the running step. The roles (follower, candidate, leader) each hold a
// reference to it.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "election/bully.hpp"
#include "replication/agreed_time.hpp"
#include "replication/disk_shares.hpp"
#include "replication/histories.hpp"
#include "replication/journal.hpp"
#include "replication/log.hpp"
#include "replication/member_levels.hpp"
#include "replication/options.hpp"
#include "replication/output.hpp"
#include "replication/peer_facts.hpp"
#include "replication/replacements.hpp"
#include "replication/room.hpp"
#include "replication/snapshot_assembly.hpp"
#include "replication/waiters.hpp"

namespace bellwether::replication {

constexpr std::uint64_t stalled_after_rounds = 8;  // E12
constexpr std::uint64_t prepare_rounds_max = 5;    // E3
constexpr std::uint64_t hand_over_rounds_max = 4;  // H1

struct Core {
  Core(Options chosen, const StableState& stable, Ticks start);

  Options options;
  Ticks now;
  std::uint64_t wall_ms = 0;
  AgreedTime time;
  // These are the voters' wall clocks minus `now`, modulo 2^64.
  std::map<NodeId, std::uint64_t> clock_offsets;
  // This member, or one that has sent it a snapshot, has an archive.
  bool has_met_archive = options.has_archive;
  Journal journal;
  Log log;
  Histories histories{log};
  election::Bully bully;
  Ballot promised;
  Role role = Role::follower;
  Room room = Room::enough;
  DiskFacts disk;
  Waiters waiters;
  // The running round has lasted so many heartbeats, the running one included.
  std::uint64_t round_heartbeats = 1;
  std::map<NodeId, PeerFacts> peers;
  // These two count since this node last heard a majority, and since the end of its last outage.
  std::uint64_t heartbeats_without_majority = 0;
  std::uint64_t heartbeats_since_outage = 0;
  Replacements replacements{options.self, is_voter()};
  MemberLevels levels;
  // What the runtime decodes at the moment. Nothing else is fetched meanwhile, which bounds the memory. The ballot is the one
  // under which the last byte came.
  struct Decoding {
    SnapshotName of;
    NodeId from = nobody;
    Ballot ballot;
  };
  std::optional<Decoding> decoding;
  // The work of the commands that have run in this step.
  Cost commands_run;
  // The runtime wants the store as it is behind this entry, which has not run yet.
  std::optional<Index> keeps_store_at;
  Output output;

  const state::Members& config() const { return log.config(); }
  bool is_voter() const { return config().is_voter(options.self); }
  // Returns the voters, and also those before the last change of the members while that change is not decided.
  std::vector<NodeId> possible_voters() const;
  // Returns the default facts for a member of which nothing is known.
  const PeerFacts& peer(NodeId member) const;
  bool is_receiving() const;
  // Of other members. A round that has just begun has no answers yet.
  bool answered_last_round(NodeId member) const { return peer(member).silent_heartbeats == 0U; }
  std::vector<NodeId> answering_voters() const;  // in the last whole round, this node included
  bool answers(NodeId member) const { return bully.has_answered(member) || answered_last_round(member); }
  std::set<NodeId> heartbeat_targets() const;
  // Returns true if the running round is too short yet for the answer of a member that it waits for (E18).
  bool is_round_too_short() const;
  bool reaches_majority(NodeId member) const;  // as far as it is known
  void count_silence();                        // at the end of a round
  void count_failures();
  // Returns the member's silence since this node's last outage, during which it could not tell who had failed (G7).
  std::uint64_t silence_since_outage(NodeId member) const;
  // Is called once in a heartbeat. Tells the operator when the disk stalls, and how long that took when it goes on.
  void follow_disk();
  bool disk_stalled() const { return journal.stalled_rounds() >= stalled_after_rounds; }
  bool has_room() const { return room == Room::enough; }
  bool has_kept_space() const { return room <= Room::kept; }
  bool keeps_archive() const { return has_met_archive || log.decided_state().has_retention(); }
  void agree_on_time();
  std::uint64_t reached_ms() const;
  // Returns the end of the log for the election's ranks. A later leader may have replaced the undecided entries of an
  // earlier ballot, so those do not count (E4).
  Index ranked_last() const { return log.last_ballot() < bully.leader() ? log.decided() : log.last(); }
  Index in_sync_from() const { return std::min(log.start_of_last(options.in_sync_bytes), ranked_last()); }
  ChunkLimits chunk() const { return {options.chunk_entries_max, options.chunk_bytes_max}; }

  void send(NodeId to, Message message);
  void answer(RequestId request, Answer answer);
  void answer_all(std::vector<ClientAnswer> answers);
  void refuse(RequestId request, ErrorCode code, std::string reason = {});
  void notice(std::string text) { output.notices.push_back(std::move(text)); }
  void become(Role next, Index start = 0);
  void advance(Index upto);  // decides, tells the clients that waited
  // Runs the decided commands up to that entry, as far as this step has time for them, and tells the clients that waited.
  void run_commands(Index upto);
  void on_ran(const EntryOutcomes& outcomes);
  const state::Store& store() const { return log.commands().store(); }
  const state::Store* tail_store() { return log.commands().tail_store(options.small_entry); }
  void decode(SnapshotAssembly snapshot, NodeId from);  // is_whole()
  // L7: the log is kept if it has the snapshot's entry. Else the whole log gives way to the snapshot, and the clients that
  // waited are told what the snapshot knows.
  void adopt(SnapshotAssembly::Whole snapshot);
  // OC9: from now on neither member hears the other.
  void estrange(NodeId member, Index index);
  void notice_unreadable(const Decoding& decoded, const Error& error);
};

}  // namespace bellwether::replication
