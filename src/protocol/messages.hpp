// protocol/messages.hpp: what members say to each other, as plain structs (consensus.md section 3).
// A message names entries by range; the runtime attaches them when it sends, and what arrives has them
// attached.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/ballot.hpp"
#include "protocol/entry.hpp"
#include "protocol/ids.hpp"

namespace bellwether {

// Entries after `previous`: [previous + 1, end). The core fills the range; the runtime attaches the items
// before it sends. In a received message the items are there: items.size() == end - previous - 1.
struct EntryRange {
  Index previous = 0;
  Ballot previous_ballot;
  Index end = 0;
  std::vector<EntryPtr> items;
};

// A base that has to be fetched before the entries behind it are of use.
struct SnapshotName {
  Index index = 0;
  Ballot last_ballot;       // of the entry at `index`
  std::uint64_t total = 0;  // bytes of its encoded state

  friend bool operator==(const SnapshotName&, const SnapshotName&) = default;
};

// How much of it somebody holds: the first `position` bytes.
struct SnapshotPosition {
  Index index = 0;
  std::uint64_t position = 0;
};

// An index and a ballot name one entry for ever.
struct EntryName {
  Index index = 0;
  Ballot ballot;

  friend bool operator==(const EntryName&, const EntryName&) = default;
};

struct MemberReport {
  std::optional<std::uint64_t> free_for_messages_bytes = {};
  bool is_disk_nearly_full = false;
  std::uint64_t overdue_compactions = 0;
  // A leader with --bucket reports the last entry, the time and the chain's size of its newest restore point.
  Index restore_point_index = 0;
  std::uint64_t restore_point_ms = 0;
  std::uint64_t restore_point_bytes = 0;
  // A leader names the member for which it slows producers down.
  std::optional<NodeId> paced_by = {};
  // See DiskSpace::is_scarce().
  bool is_space_scarce = false;
  // A leader with --bucket reports its first problem with the backup, which the followers repeat.
  std::string backup_problem = {};
  // Other files take this much of a disk that is nearly full, if they take more than the node does.
  std::uint64_t foreign_bytes = 0;
  // These are the member's wall clock, and a checksum of its secrets' marks.
  std::uint64_t clock_ms = 0;
  std::uint64_t secrets = 0;
  // This is a checksum of the file of --logins, or 0 without one.
  std::uint64_t logins = 0;
  // The member's uplink was recently full at this many bytes per second, or 0 if it was not. A release that omits the
  // field serves no consumer without a rack.
  std::optional<std::uint64_t> full_uplink_rate = {};
};

struct HeartbeatRequest {
  std::uint64_t round = 0;
  std::optional<Ballot> lost;  // the sender just lost the leader of this ballot
  // The last entry that is decided and durable at the sender (OC6).
  std::optional<EntryName> sure = {};
  // The sender's files may be an old copy, so it asks for what it may have forgotten (OC4).
  bool in_doubt = false;
  // The sender has stopped in order, and this is its last message. The core does not look at the field.
  bool stops = false;
  // The node fills this in for the operator, and the core does not look at it either.
  MemberReport report = {};
};

// What a member tells one that is in doubt.
struct LogMemory {
  Ballot last_ballot;          // of the last durable entry
  Index last = 0;              // that entry
  std::vector<NodeId> voters;  // also those of a configuration that may still be in force
};

struct HeartbeatReply {
  std::uint64_t round = 0;
  Ballot ballot;  // own
  Ballot leader;  // greatest known
  bool happy = false;
  bool quorum_connected = false;
  Index last = 0;
  std::uint32_t priority = 0;
  bool room = true;  // on the disk, for messages
  // The asker named this entry as sure once, and now an earlier one (OC6).
  std::optional<EntryName> told = {};
  // The sender has decided this entry, and the asker another one in its place (OC8). Such a reply is no heartbeat.
  std::optional<EntryName> other = {};
  std::optional<LogMemory> memory = {};  // for an asker that is in doubt
  // This is the sender's wall clock (RT22).
  std::optional<std::uint64_t> clock_ms = {};
  // The sender has no room for messages, but has its kept space for everything else (S5).
  bool has_kept_space = false;
  // A log that ends before this entry lacks too many of the sender's bytes to be in sync (E4).
  Index in_sync_from = 0;
};
struct Prepare {
  Ballot ballot;
  Ballot last_ballot;
  Index last = 0;
  Index decided = 0;
};
struct Promise {
  Ballot ballot;
  Ballot last_ballot;
  Index last = 0;
  Index decided = 0;
  std::optional<EntryRange> missing;          // where the promiser's log is more up to date
  std::optional<SnapshotName> snapshot = {};  // what `missing`, which is empty then, stands behind
};
struct Pull {
  Ballot ballot;
  Index last = 0;  // up to here the candidate's log is known to equal the promiser's
  Ballot last_ballot;
  Index decided = 0;
  std::optional<SnapshotPosition> snapshot = {};  // asks for bytes of that one from there on
};
struct Suffix {
  Ballot ballot;
  EntryRange entries;
  std::optional<SnapshotName> snapshot = {};  // what `entries`, which are none then, stand behind
};
struct Accept {
  Ballot ballot;
  EntryRange entries;
  Index decided = 0;
  std::uint64_t read = 0;
};
struct SnapshotChunk {  // leader to member, and promiser to candidate
  Ballot ballot;
  SnapshotName of;
  std::uint64_t position = 0;
  Bytes bytes;  // of the encoded state from `position` on; none: how much do you hold?
  Index decided = 0;
  std::uint64_t read = 0;
  // The core leaves this many bytes to the runtime, which attaches them before it sends. What arrives has them attached.
  std::uint64_t wanted = 0;
  // The sender keeps messages from before the snapshot, which the receiver has to fetch first (RT8).
  bool has_archive = false;
};
struct Accepted {
  Ballot ballot;
  Index durable_match = 0;
  Index match = 0;  // in memory
  std::uint64_t read = 0;
  std::optional<SnapshotPosition> snapshot = {};  // while it takes one, in memory
  // The sender's disk is full. Until the next heartbeat, the leader could use up the sender's reserve (RT12).
  bool is_full = false;
  // See HeartbeatReply.
  bool has_kept_space = false;
};
struct Mismatch {
  Ballot ballot;
  Index last = 0;
  Ballot last_ballot;
  Index decided = 0;
};
struct Nack {
  Ballot ballot;
  Ballot promised;
};
struct TakeOver {
  Ballot ballot;
};
struct Removed {};
struct ReadIndexRequest {
  std::uint64_t request = 0;
};
struct ReadIndexReply {
  std::uint64_t request = 0;
  Index index = 0;
};

// Entries that the sender has decided and cannot read any more (S6); answered by Entries.
struct Fetch {
  Index first = 0;
  Index last = 0;  // this one, too
};
struct Entries {  // whether the sender knows them as decided or not; none: it cannot help
  EntryRange entries;
};

// Asks for the live batches of the entries (from, to], or for the receiver's table of live data if that range is
// empty (docs/internals/retention.md, RT8 and RT12).
struct FetchArchive {
  Index from = 0;
  Index to = 0;
};

struct Archived {
  // storage/archive/chunk.hpp has the format.
  Bytes chunk;
};

using Message = std::variant<HeartbeatRequest, HeartbeatReply, Prepare, Promise, Pull, Suffix, Accept,
                             SnapshotChunk, Accepted, Mismatch, Nack, TakeOver, Removed, ReadIndexRequest,
                             ReadIndexReply, Fetch, Entries, FetchArchive, Archived>;

}  // namespace bellwether
