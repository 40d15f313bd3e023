// protocol/entry.hpp: one entry of the log: its meaning, and the bytes that stand for it on every disk and every wire.
//
// Format, version 1, all integers little-endian. Header, 48 bytes:
//    0  u32 body_bytes   4  u8 version   5  u8 kind   6  u16 flags (0)
//    8  u64 ballot.round   16  u64 ballot.id   24  u32 ballot.priority   28  u32 reserved (0)
//   32  u64 time_ms   40  u64 sum
// Body of a batch: u32 number of groups, then a 32-byte header for each group
//    0  u8 version   1  u8 flags   2  u16 reserved (0)   4  u32 count   8  u64 producer   16  u64 sequence
//   24  u32 bytes   28  u32 part   and, only if the part is not 0:   32  u64 offset of the first message
// and then the groups' messages in that order, byte for byte as the clients sent them: each message a u32 length and
// its bytes.
// Body of commands: u32 number of groups, then a 24-byte header for each group
//    0  u64 caller   8  u64 sequence   16  u32 count   20  u32 bytes
// and then the groups' commands in that order (command.hpp). Bodies of the other kinds: see entry_body.hpp.
// Flag 1 of a group: it has a key, whose high and low half stand in the place of producer and sequence. Only a group with
// a key has the flag, so that a log without keys is read by older releases, too.
// Flag 2: the group's bytes are one record batch of Kafka's, as it came. Flag 4, only with flag 2: a Kafka producer has numbered
// it, and `sequence` is its epoch times 2^32 plus the number of its first message. Parts and these flags need level 3.
// Flag 8: compaction has copied the group (level 5). Such groups stand only in a batch with a PassStep, which
// docs/internals/compaction.md describes.
// Flag 16, only with flag 4: the batch is part of a transaction. Flag 32: the group marks the end of one. The operations of
// transactions follow the messages. All three need level 5, and docs/internals/transactions.md describes them.
// Flag 64, only with flag 4 (level 7) or flag 1 (level 12): the group's header ends with a u32 checksum of its messages, which is not 0.
//
// The sum is XXH3-64, seeded with the entry's index, over header (with sum = 0) and body: an entry at the wrong place
// fails. The leader makes it once; every receiver and reader checks it.
//
// Threads: immutable once made.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "protocol/append_key.hpp"
#include "protocol/ballot.hpp"
#include "protocol/ids.hpp"
#include "protocol/kafka_transaction.hpp"
#include "protocol/offset_range.hpp"

namespace bellwether {

// How a Kafka producer names a record batch (docs/internals/kafka.md, KA6).
struct BatchNumber {
  // A hash of the producer's id and of its client's name. 0: the batch has no number.
  std::uint64_t producer = 0;
  // The number of the first message, which is less than 2^31.
  std::uint32_t first = 0;
  std::uint16_t epoch = 0;
  // In a transaction, `producer` is the producer's id itself.
  bool is_transactional = false;

  friend bool operator==(const BatchNumber&, const BatchNumber&) = default;
};

// What one append request brought. It has at most one of a producer, a key and a number. With none of them it is always appended,
// and never remembered.
struct Group {
  ProducerId producer = no_producer;
  Sequence sequence = 0;
  std::uint32_t count = 0;  // messages
  std::uint32_t bytes = 0;  // of all messages with their length prefixes
  AppendKey key = no_key;
  PartId part = messages_part;
  bool is_record_batch = false;
  // Compaction has copied the group. Then `part` names a generation, `count` counts offsets rather than messages,
  // and `producer` and `sequence` hold the two times below.
  bool is_copy = false;
  // The group ends the transaction of `number`: it is a control batch in a partition, or an item of an abort list.
  bool is_marker = false;
  // The first message has this offset in its part. It stays 0 in `messages`, whose offsets follow from the entries before.
  Offset offset = 0;
  BatchNumber number = {};
  // A batch with a number (KA6) or a key (P3) may have a checksum of its messages, which its retries share. 0 stands for none.
  std::uint32_t checksum = 0;

  // A copy was first appended, and first copied, at these times. The second is 0 in the first copy itself.
  std::uint64_t appended_ms() const { return static_cast<std::uint64_t>(producer); }
  std::uint64_t copied_ms() const { return sequence; }
  // Returns true for the only kind of group that releases before level 3 know.
  bool is_plain_in_messages() const { return part == messages_part && !is_record_batch; }
  friend bool operator==(const Group&, const Group&) = default;
};

struct Noop {
  friend bool operator==(const Noop&, const Noop&) = default;
};
// One step of a compaction pass. The groups of its entry replace the partition's offsets [from, to) (RT15).
// A step without a generation begins a pass instead: the last pass has ended at `from`, and this one will end
// at `to` (RT14).
struct PassStep {
  PartId partition{};
  PartId generation{};
  Offset from = 0;
  Offset to = 0;
  std::uint64_t agreed_ms = 0;
  // The pass has kept tombstones that a later pass may remove.
  bool has_tombstones = false;

  bool begins() const { return generation == PartId{}; }
  friend bool operator==(const PassStep&, const PassStep&) = default;
};
struct Batch {
  std::vector<Group> groups;
  std::optional<PassStep> step = {};
  std::vector<txn::PlacedOperation> operations = {};
  friend bool operator==(const Batch&, const Batch&) = default;
};
// This is an entry of compaction before the leader appends it: a batch with a step, and its groups' bytes.
struct PassEntry {
  Batch batch;
  std::vector<Bytes> messages = {};
};
struct RegisterProducer {
  // The name that registered the producer. Without an owner it is everybody's, as at an open node.
  std::string owner = {};
  friend bool operator==(const RegisterProducer&, const RegisterProducer&) = default;
};
struct InitCluster {  // the first entry of a cluster: its first member, a voter
  std::string cluster;
  std::string token;
  std::string address;
  std::uint32_t priority = 0;
  friend bool operator==(const InitCluster&, const InitCluster&) = default;
};
// Adds a learner. With the record of a voter, the entry takes its vote away (consensus.md G11).
struct AddMember {
  NodeId id = nobody;
  std::string token;
  std::string address;
  std::uint32_t priority = 0;
  bool stays_learner = false;
  friend bool operator==(const AddMember&, const AddMember&) = default;
};
struct PromoteMember {
  NodeId id = nobody;
  friend bool operator==(const PromoteMember&, const PromoteMember&) = default;
};
struct RemoveMember {
  NodeId id = nobody;
  friend bool operator==(const RemoveMember&, const RemoveMember&) = default;
};
struct UpdateMember {
  NodeId id = nobody;
  std::string address;
  std::uint32_t priority = 0;
  friend bool operator==(const UpdateMember&, const UpdateMember&) = default;
};
// A forced reconfiguration: from here on the log is that of another cluster, whose only member is this voter. It keeps
// its id; all others are gone. Never appended by a running node: `bellwetherctl recover` puts it behind a stopped
// node's log.
struct ResetCluster {
  std::string cluster;
  std::string former;       // the cluster whose log it was until then
  std::uint64_t epoch = 0;  // of the new one (state/epochs.hpp)
  NodeId id = nobody;
  std::string token;
  std::string address;
  std::uint32_t priority = 0;
  // The log is raised to this level first, unless it is 0. An entry of its own could be left in the former
  // cluster's log if the recovery is interrupted.
  std::uint32_t level = 0;
  // Each partition skips this many offsets, in the order of the partitions' ids (LG13). Without the list the epoch
  // decides. A log with such a list needs level 9. That of `messages` comes last, and only from the following level on.
  std::vector<Offset> skips = {};
  static constexpr std::uint32_t messages_skip_level = 12;

  bool skips_in_messages() const { return level >= messages_skip_level && !skips.empty(); }
  friend bool operator==(const ResetCluster&, const ResetCluster&) = default;
};

// Commands that one caller has sent together, and that run together (docs/internals/store.md, KV5).
struct CommandGroup {
  CallerId caller = no_caller;
  Sequence sequence = 0;    // 1, 2, 3, ... for each caller; 0 for the leader's own
  std::uint32_t count = 0;  // commands
  std::uint32_t bytes = 0;  // of all commands (command.hpp)
  friend bool operator==(const CommandGroup&, const CommandGroup&) = default;
};
struct Commands {
  std::vector<CommandGroup> groups;
  friend bool operator==(const Commands&, const Commands&) = default;
};
// From here on the log may have what only releases of this level understand (docs/internals/store.md, KV11).
struct RaiseLevel {
  std::uint32_t level = 0;
  friend bool operator==(const RaiseLevel&, const RaiseLevel&) = default;
};

// Makes the log with this name, or changes it. It never gets fewer parts (docs/internals/logs.md, LG2).
struct SetLog {
  std::string name;
  std::uint32_t parts = 1;
  std::uint64_t retain_ms = 0;
  // These are all configs of the topic (topic_configs.hpp). They need level 4.
  std::string configs = {};
  friend bool operator==(const SetLog&, const SetLog&) = default;
};
struct RemoveLog {
  LogId id = no_log_id;
  friend bool operator==(const RemoveLog&, const RemoveLog&) = default;
};
// Moves the first offsets of a log's parts on, which stand here by their numbers (LG6).
struct TrimLog {
  LogId id = no_log_id;
  std::vector<Offset> firsts;
  // This list is empty, or has for each of `firsts` a range without a committed message (TX22).
  std::vector<OffsetRange> empty_ranges = {};
  friend bool operator==(const TrimLog&, const TrimLog&) = default;
};

// The order is the kind number of the format.
using EntryContent =
    std::variant<Noop, Batch, RegisterProducer, InitCluster, AddMember, PromoteMember, RemoveMember,
                 UpdateMember, ResetCluster, Commands, RaiseLevel, SetLog, RemoveLog, TrimLog>;

// Returns the level to which the entry raises the log, or 0.
inline std::uint32_t level_raised_by(const EntryContent& content) {
  if (const auto* raise = std::get_if<RaiseLevel>(&content)) return raise->level;
  const auto* reset = std::get_if<ResetCluster>(&content);
  return reset == nullptr ? 0 : reset->level;
}

struct Entry {
  Ballot ballot;              // of the leader that first appended it; never changes
  std::uint64_t time_ms = 0;  // the leader's wall clock at append; nothing is ever decided on it
  std::uint64_t sum = 0;
  EntryContent content;
  std::vector<Bytes> encoded;     // header and body in pieces, in order
  std::size_t encoded_bytes = 0;  // sum of the pieces

  // Returns how many messages the entry brings to the log `messages`. Groups of other parts do not count.
  std::uint32_t message_count() const;
  // Returns how many offsets of `messages` the entry takes: those of its messages, or the gap of a forced recovery (LG13).
  Offset offset_count() const;
};

using EntryPtr = std::shared_ptr<const Entry>;

constexpr std::size_t entry_header_bytes = 48;
constexpr std::size_t group_header_bytes = 32;
constexpr std::size_t command_group_header_bytes = 24;

constexpr std::size_t header_bytes_of(const Group& group) {
  return group_header_bytes + (group.part == messages_part ? 0 : sizeof(Offset)) +
         (group.checksum == 0 ? 0 : sizeof(group.checksum));
}
// Returns where in the entry's bytes the messages of its first group begin.
std::size_t messages_position(const Batch& batch);

// The messages of a batch's groups, or the commands of theirs, one or more pieces each, in the groups' order; empty for the
// other kinds.
EntryPtr make_entry(Index index, Ballot ballot, std::uint64_t time_ms, EntryContent content,
                    std::vector<Bytes> messages = {});

// Reads the entry at the front of `bytes`, which may hold more behind it (see encoded_bytes).
// Errors: an entry that is cut short, has an unknown version, kind or flag, or whose sum does not fit `index`.
Result<EntryPtr> parse_entry(Index index, const Bytes& bytes);

// What is left of an entry whose body does not fit its sum, as far as something else has proved the header: ballot and
// time; which messages it brought is lost. Null: the sum fits, or that is no header of this version.
EntryPtr parse_unreadable_entry(Index index, const Bytes& bytes);

// The bytes of all groups of a batch, of whichever part (after its group headers), in one piece: shared if it already is, else copied.
Bytes messages_of(const Entry& entry);
// The same for the commands of an entry that brings some.
Bytes commands_of(const Entry& entry);

// An entry's time that lies further ahead than this comes from a wrong clock (RT24).
constexpr std::uint64_t misdated_after_ms = 20'000;
constexpr bool is_misdated(std::uint64_t time_ms, std::uint64_t now_ms) {
  return now_ms != 0 && time_ms > now_ms + misdated_after_ms;
}

}  // namespace bellwether
