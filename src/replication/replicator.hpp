// replication/replicator.hpp: what the leader sends to the other members: entries, its snapshot in place of entries
// that it has dropped, and what is decided. It keeps how far the leader has come with each member.
// Source:  consensus.md section 7 (L1 to L5, L9).
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "protocol/messages.hpp"
#include "replication/backlog.hpp"
#include "replication/candidate.hpp"
#include "replication/commit_times.hpp"
#include "replication/core.hpp"
#include "replication/progress.hpp"

namespace bellwether::replication {

class Replicator {
 public:
  // The promises tell where the logs of the promisers end. Nothing is sent yet.
  Replicator(Core& core, const Candidate::Promises& promises);

  // ---- from members; the leader then sends what follows from the answer
  void on_accepted(NodeId from, const Accepted& accepted);
  void on_mismatch(NodeId from, const Mismatch& mismatch);
  void on_link_up(NodeId peer);  // E11
  // OC4: the member may have lost all that it had confirmed.
  void forget(NodeId member);
  // The runtime cannot read the snapshot of that entry any more, which the leader has replaced by a newer base.
  void on_snapshot_gone(Index index);

  // ---- sending
  // Sends the entries that the member has not been sent yet, as far as its state allows.
  void send_entries(NodeId to) { send(to, false); }
  void send_entries();  // likewise, to all
  // Q2: has every member echo a number that no message had before, and returns it.
  std::uint64_t start_read_round();
  std::uint64_t read_round() const { return read_round_; }
  // L9: the members are told what is decided with the next entries, or a moment later if there are none.
  void on_decided();
  // Returns when on_time() has something to do, or nullopt if it has nothing to do before something else happens.
  std::optional<Ticks> deadline() const { return tell_decided_at_; }
  void on_time();

  // ---- heartbeat rounds
  // L4: every member hears from the leader. A member that made no progress in this round is asked what it has.
  void end_round();
  // A member that has all that is decided now when the round ends has caught up.
  void begin_round() { decided_at_last_round_ = std::exchange(decided_at_round_, core_.log.decided()); }

  // ---- questions
  const Progress* progress(NodeId member) const;  // null if unknown
  Index match(NodeId member) const;               // 0 if unknown
  Index decided_at_round() const { return decided_at_round_; }
  bool has_caught_up(NodeId member) const { return match(member) >= decided_at_round_; }
  // Right after a round has begun, a healthy member may lack an entry that is still on its way to the disk.
  bool has_nearly_caught_up(NodeId member) const { return match(member) >= decided_at_last_round_; }
  Backlog backlog(NodeId member) const;
  // Returns true if the member has all that it had missed, and is not behind.
  bool keeps_up(NodeId member) const;

 private:
  Progress& progress_of(NodeId id);
  void measure_rate(Progress& progress, const Accepted& accepted) const;
  Index first_missing(Index last, Ballot last_ballot, Index decided) const;
  Progress::State state_for_next(const Progress& progress) const;
  bool window_is_full(const Progress& progress) const;

  void send_read_round(NodeId to);
  void send(NodeId to, bool even_if_empty);
  void fill_window(NodeId to, Progress& progress, bool even_if_empty);
  void send_chunk(NodeId to, Progress& progress);
  void ask(NodeId to, Progress& progress);
  void ask_behind(NodeId to, Progress& progress);
  void ask_again(NodeId to, Progress& progress);
  void send_snapshot(NodeId to, Progress& progress, std::size_t bytes_max);
  Index send_accept(NodeId to, Progress& progress, std::size_t entries_max, Index decided);
  void tell_decided();

  Core& core_;
  std::map<NodeId, Progress> progress_;
  std::uint64_t read_round_ = 0;  // named in every message
  Index decided_at_round_;        // when the round began
  Index decided_at_last_round_ = decided_at_round_;
  std::optional<Ticks> tell_decided_at_;
  CommitTimes<Ticks> commits_;
};

}  // namespace bellwether::replication
