// replication/progress.hpp: how far the leader has come with one member, and how it sends to that member now.
// Source:  consensus.md L1 to L4; the three states after the tracker of etcd-io/raft.
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <optional>

#include "protocol/ids.hpp"
#include "replication/copy_rate.hpp"
#include "replication/snapshot.hpp"

namespace bellwether::replication {

// The leader is in one of three states with each member:
//
//                    the member answers
//       +-------+ -----------------------> +-----------+
//  ---> | probe |                          | replicate |
//       +-------+ <----------------------- +-----------+
//           |       the next entry is old     |     ^
//           |                                 |     |
//           |     the next entry is dropped   |     |  the member answers
//           |                                 v     |
//           |                              +----------+
//           +----------------------------> | snapshot |
//                                          +----------+
//
// From every state the leader goes back to `probe` when it is no longer certain what the member has: after a
// mismatch, on a new connection, and when a member without room has made no progress for a whole round.
struct Progress {
  enum class State {
    // The leader sends one message and waits for its answer. It asks what the member has, or sends one chunk of old
    // entries: only the runtime knows the sizes of these, so the leader cannot fill a window of bytes with them.
    probe,
    // The leader sends entries as soon as they are appended, up to a window of bytes, and does not wait for answers.
    replicate,
    // The leader has dropped the next entry. It sends its snapshot instead, and waits for an answer after each chunk.
    snapshot
  };

  explicit Progress(Index start) : missed(start - 1), next(start), next_at_start(start) {}

  State state = State::probe;

  // The member has the leader's entries up to this one on its disk.
  Index match = 0;
  // The value of `match` at the end of the last round. A member that makes no progress for a round is asked again.
  Index match_at_round = 0;
  // Since the last rewind the member has reported the leader's entries up to this one, on its disk or in memory.
  Index reported = 0;
  // The member has sent a mismatch that contradicts `reported`. Either the mismatch was overtaken by later answers,
  // or the member has lost entries (S6). The leader finds out at the end of the round.
  bool is_doubtful = false;

  CopyRate copy_rate;
  // The entries up to this one were appended before the member joined or returned.
  Index missed;
  std::optional<Ticks> returned_at;

  // The next entry to send.
  Index next;
  // A rewind goes back to this entry as long as no entry is known to match.
  Index next_at_start;

  // The leader waits for an answer, which the member has given once it has every entry before this one.
  std::optional<Index> answered_at;
  // The leader has asked behind the chunk under way, with this new `read` number. An answer that echoes it was given
  // after the chunk had arrived or was lost.
  std::optional<std::uint64_t> question;
  // The member has no room and took nothing for a round, so it is sent one entry at a time (S5). It may still take an
  // entry that its reserve is for, and the others may need it to decide that entry.
  bool is_full = false;

  // The snapshot that the member is being sent; null if there is none. The leader finishes it even if it has dropped
  // more entries since, or a member behind a slow link would never have a whole one.
  SnapshotPtr snapshot;
  // The member has this many bytes of the snapshot.
  std::uint64_t snapshot_held = 0;
  // The member will have this many bytes of the snapshot when the chunk under way has arrived.
  std::uint64_t snapshot_sent = 0;

  // The leader has told the member that the entries up to this one are decided. That message may be lost.
  Index told_decided = 0;
  // The greatest number of a read round that the member has echoed (Q2).
  std::uint64_t read = 0;

  // Goes back to the last entry that is certain to match, since the leader does not know what the member has.
  void rewind();
  // Goes on with the entry at `index`, the first one that the member lacks according to its mismatch.
  void restart_at(Index index);
  // Returns true if a message that starts at `index` waits for its answer already.
  bool is_probing_at(Index index) const { return answered_at && next == (index > match ? index : match + 1); }

  // A message was sent whose entries end before `end`. If an earlier one still waits for its answer, that one counts.
  void on_probe_sent(Index end);
  void on_echo(std::uint64_t number);
  // Chooses the snapshot to send: `base`, unless the member has a part of another one.
  void begin_snapshot(const SnapshotPtr& base);
  // A chunk was sent that ends at byte `end`. An empty chunk, which only asks how much the member has, ends at 0.
  void on_snapshot_sent(std::uint64_t end);
  void on_snapshot_held(const SnapshotPosition& held);
  // The rest of the snapshot cannot be read any more, so the member is sent the base of that moment instead.
  void on_snapshot_gone();
  // `last` is the end of the leader's log.
  void on_accepted(Index durable_match, Index in_memory, Index last);
};

}  // namespace bellwether::replication
