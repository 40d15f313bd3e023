// replication/replica.hpp: the front door of the core: one member's part in the election and in the
// replicated log, as a deterministic state machine. Inputs are calls, outputs are collected until
// take_output().
// Source:  consensus.md (Ng, Haridi, Carbone, "Omni-Paxos", EuroSys 2023; Ongaro, "Consensus: Bridging Theory
//          and Practice", 2014, for entries stamped with their leader's ballot, membership and read index).
// Units:   ticks, see options.hpp. Call tick() first at every step: it is how time reaches the core.
// Errors:  none; requests are answered, messages that don't fit are ignored or answered as the protocol says.
// Threads: none, no lock; it belongs to the thread that calls it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "protocol/messages.hpp"
#include "protocol/packets.hpp"
#include "protocol/timer_topics.hpp"
#include "replication/append_terms.hpp"
#include "replication/backlog.hpp"
#include "replication/disk_survey.hpp"
#include "replication/options.hpp"
#include "replication/output.hpp"
#include "replication/room.hpp"
#include "replication/snapshot.hpp"
#include "replication/stable_state.hpp"
#include "state/state_machine.hpp"

namespace bellwether::replication {

// How one member looks from here.
struct PeerView {
  bool answered = false;                 // in the last whole round
  std::uint64_t silent_rounds = 0;       // heartbeats since its last answer
  std::optional<std::uint64_t> lag;      // entries behind; known to the leader alone
  bool has_room = true;                  // on its disk, as it said last
  std::optional<Ticks> round_trip = {};  // while it answers
  // The member's answers take longer than the longest round, so they help to elect nobody (E18).
  bool is_too_far = false;
};

class Replica {
 public:
  Replica(Options options, const StableState& stable, Ticks now);
  ~Replica();
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;

  // ---- inputs
  void tick(Ticks now, std::uint64_t wall_ms);  // ends the heartbeat round when its time is over
  void on_message(NodeId from, Message message);
  // More of a message from this member has arrived, but not yet all of it (M5).
  void on_receiving(NodeId from);
  void on_link_up(NodeId peer);
  // The member has announced that its release supports logs up to this level (RaiseLevel).
  void on_level(NodeId peer, std::uint32_t level);
  // Takes the levels() of an earlier process or of another member, so that a member that is down holds up no feature.
  void on_remembered_levels(const std::vector<MemberLevel>& levels);
  std::vector<MemberLevel> levels() const;
  // Returns nullopt if that member's level is neither announced nor remembered.
  std::optional<std::uint32_t> level_of(NodeId peer) const;
  void on_link_down(NodeId peer);  // only after an immediate reconnect failed (E15)
  // Tells whether the bytes that are sent to this member fail to arrive. A link that is only slow is not stuck (E21).
  void on_link_stuck(NodeId peer, bool is_stuck);
  // The member has stopped in order, so its silence is no failure (H4).
  void on_stopped(NodeId peer);
  void on_durable(RecordNumber upto);
  // S5: how much room there is for what would be written next. Safe to repeat at every step.
  void on_room(Room room);
  // Tells whether the disk of a member, which may be this one, will soon be full of messages (S5).
  void on_scarce_space(NodeId member, bool is_scarce);
  // Tells how much each topic holds on this node's disk, and how much all messages may take there (SH2). Nullopt stands for a
  // disk of unknown size. Both calls are linear in the partitions.
  void on_survey(DiskSurvey survey);
  void on_capacity(std::optional<std::uint64_t> message_bytes_max);
  // S6: the disk cannot give back these entries, [first, last]. Those that are decided are fetched from the others and come
  // back in Output::repaired; call it again whenever a read fails there.
  void on_damaged(Index first, Index last);
  std::size_t damaged_ranges() const;
  // K1: drops the entries up to base->index, which is at most decided() and durable(); a checkpoint of that entry is
  // on the disk (K4). Does nothing if they are dropped already.
  void compact(const SnapshotPtr& base);
  // What became of Output::received. Everything may have changed meanwhile.
  void on_decoded(Result<SnapshotAssembly::Whole> snapshot);
  // The cleaner has made progress, and the archive is durable up to this entry (RT8).
  void on_archived(Index end);
  // As the leader, appends a small entry that changes nothing, by which the AppendWindow times a commit.
  void append_probe();
  // Takes back one of Output::large_runs, which has run.
  void on_ran(OffloadedCommands& run);
  // Asks for the store behind decided(), while ran() is less. It comes in Output::kept_store, unless a snapshot is installed first.
  void keep_store();
  // The bytes of a chunk that was to be sent cannot be read any more.
  void on_snapshot_gone(Index index);

  // ---- requests; each is answered once in Output::answers, at once or later
  // Places the group in the open batch, which becomes an entry at seal(). `messages` are group.bytes long.
  void append(RequestId request, const Group& group, Bytes messages, const AppendTerms& terms = {});
  void change_log(RequestId request, const ChangeLogRequest& change);
  // Appends those entries of compaction that fit the tail state (RT15), and answers AdminDone when they are
  // decided. The caller learns from the decided state which ones have fitted.
  void copy(RequestId request, std::vector<PassEntry> entries);
  // Appends the jobs and the tombstones as one entry (TM5), and answers AdminDone when that is decided.
  void fire(RequestId request, Firing firing);
  // Compacts the whole history of the store, and answers AdminDone when that is decided (RT26).
  void purge_history(RequestId request);
  // Answers TransactionDone or Refused. A `stage` that the transaction allows answers RunDone with the outcome of its
  // SetPlaces instead.
  void transact(RequestId request, const txn::Request& call);
  // Gives sessions their full time again, or only asks how much they have left.
  void renew(RequestId request, std::vector<SessionId> sessions, bool only_asks = false);
  void register_producer(RequestId request, std::string owner = {});
  // Changes the store. The outcomes come when the commands are decided; `commands` are group.bytes long and well-formed.
  void run(RequestId request, const CommandGroup& group, const Bytes& commands);
  void read(RequestId request);  // linearizable; a follower asks the leader. Give up on it with forget().
  void join(RequestId request, const Join& join);
  void remove(RequestId request, NodeId member);
  void move_leader(RequestId request, NodeId member);
  void update_member(NodeId member, const std::string& address,
                     std::uint32_t priority);  // G10; leader only, best cost
  void resign();                               // a leader hands over to its most caught-up voter, if any
  // Gives up a read, a change of leader or an append that looks impossible, whose asker is gone. An answer to
  // anything else still comes: ignore it.
  void forget(RequestId request);
  // The leader's clients can no longer reach it, so it lets no session, lease or transaction expire from now on (SE2).
  void stop_lease_clock();
  void stop_serving();  // this node is leaving: answers `leaving` from now on
  void give_up();       // this node stops: whoever still waits for a decision is answered `unknown` (L12)

  void seal();  // closes the open batch, if any: one entry, one write, one accept to each member
  bool has_open_batch() const;
  std::size_t open_batch_bytes() const;
  std::size_t undecided_entries() const;  // appended here and not yet decided
  std::uint64_t undecided_bytes() const;  // theirs and the open batch's
  std::uint64_t unwritten_bytes()
      const;  // of the open batch, and of entries that are not handed out yet as records
  // Returns about how many bytes the entries (after, upto] have.
  std::uint64_t estimated_bytes(Index after, Index upto) const;

  Output take_output();

  // ---- questions
  Ticks deadline() const;  // when tick() has something to do
  Role role() const;
  bool is_removed() const;
  bool is_whole() const;     // else damage took entries that it may have acknowledged (S6)
  bool is_in_doubt() const;  // its files may be an old copy: it acts as if it were off (OC3)
  std::vector<NodeId> doubt_waits_for() const;  // the voters that have to answer first
  bool is_left_behind() const;                  // it stays in doubt, and a majority has a leader
  // OC9: a majority has decided other entries than this node, which takes no part any more.
  bool is_of_another_history() const;
  // The members whose logs are of another history, each with the first entry that is known to differ.
  const std::map<NodeId, Index>& strangers() const;
  bool disk_stalled() const;  // E12: it takes writes and finishes none
  Room room() const;          // as on_room() said last
  bool is_suspended() const;  // a leader that hears no majority
  bool is_handing_over() const;
  bool is_established() const;  // a leader that may append, if there is room
  bool lacks_room_for_messages()
      const;  // a leader that refuses them: here, or on too many of the voters, there is no room
  // Returns true for a leader that has refused this topic for its size, or for that of its prefix, and still would (SH2, SH3).
  bool refuses_share_of(TopicId topic) const;
  std::vector<UsedUpShare> used_up_shares() const;
  // Returns true if this batch of commands is in the log, so that a request with it is a retry.
  bool has_commands(const CommandGroup& group) const;
  // Returns true for a leader that has no space even for compaction (S5).
  bool lacks_kept_space() const;
  Ballot promised() const;
  Ballot leader_ballot() const;          // greatest known; its owner leads or is about to
  std::optional<NodeId> leader() const;  // P8: the leader that this node can vouch for, itself included
  Index decided() const;
  // The commands up to this entry have run on store(). It is decided() most of the time (docs/internals/calm.md, CA10).
  Index ran() const;
  Index durable() const;
  Index last() const;
  Index base() const;                   // everything up to it is dropped; 0: nothing is
  Ballot ballot_at(Index index) const;  // base() <= index <= last()
  const BallotRuns& ballots() const;    // of the retained entries, up to last()
  const SnapshotPtr& base_snapshot() const;
  // Once this returns true, the base may only pass entries whose live batches are in the archive (RT4).
  bool keeps_archive() const;
  // Returns the entry and the sender of the snapshot that waits for on_archived(), or 0 and nobody.
  std::pair<Index, NodeId> awaited_archive() const;
  // Returns the time by which data expires (RT22), or 0 if no majority has answered yet.
  std::uint64_t agreed_ms() const;
  // Returns a time that a majority's clocks had reached at the last tick. Unlike agreed_ms(), it advances between rounds (TM4).
  std::uint64_t reached_ms() const;
  // Returns the time that an entry would have got at the last tick.
  std::uint64_t stamp_ms() const;
  const state::Tables& decided_state() const;
  const state::Store& store() const;
  std::uint64_t store_bytes_max() const;
  const TopicDefaults& topic_defaults() const;
  const state::Tables& tail_state() const;  // its members are the configuration in force
  PeerView peer(NodeId id) const;
  // Returns an empty backlog unless this node leads.
  Backlog backlog_of(NodeId id) const;
  // Returns how often the member has failed in a row, or 0 if it has been stable since (H4).
  std::uint64_t recent_failures_of(NodeId id) const;
  std::vector<NodeId> answering_voters() const;  // in the last whole round, this node included if it votes
  // Returns the other nodes that answer heartbeats. Without a log, these are the members named at the join.
  std::vector<NodeId> answering_peers() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace bellwether::replication
