// protocol/command.hpp: the commands that change the store, as plain structs and the bytes that stand for them in an entry
// and in a `run` packet (docs/internals/store.md, KV3, KV4 and KV10).
//
// Format, little-endian: u8 kind, u8 version (1), u16 flags (0), u32 bytes that follow, and then, by kind:
//   1 transaction   u8 options (1: with_records, 2: it has compares or `otherwise`), operations,
//                   [u32 compares, each: range, u8 target, u8 relation, u64 number or long string value; operations]
//   2 open          session id, string name, string owner, string ttl, u64 ttl_ms, u64 lock_delay_ms, u8 deletes_keys,
//                   u8 has_health_check, u64 node, [string bearer]
//   3 end           session id
//   4 lift          string key, u64 revision
//   5 compact       u64 revision, [u32 cause]
//   6 revoke        string name, u8 options (1: drops_others, 2: the name is a login's, 4: undoes), u32 secrets, a string each
//   7 commit offsets    string group, fence, u8 may_rewind, u32 offsets, each: u32 partition, u64 offset, string metadata
//   8 delete offsets    string group, fence, u32 partitions, a u32 each
//   9 delete group      string group
//  10 store assignment  string group, fence, u32 generation, u32 members, string protocol_type, long string bytes
//  11 forget partitions u32 partitions, a u32 each
//  12 configure group   string group, string edits
//  13 skip revisions    u64 revision
// A fence is u8 options (1: it has a generation, 2: an epoch, 4: is_share), [u32 generation,] [u32 epoch].
// Operations are a u32 count, and each of them a u8 kind, then
//   1 put           string key, u8 options, [long string value,] [u64 flags,] [u64 expected revision,] [u64 lease]
//                   options: 1 must_exist, 2 keeps_value (there is none), 4 always, 8 with_previous, and for each of
//                   the fields that it has: 16 flags, 32 expected revision, 64 lease
//   2 delete        range, u8 options (1: it has an expected revision, 2: with_previous), [u64 expected revision]
//   3 read          range, u8 must_exist
//   4 check         string key, u64 revision
//   5 acquire       string key, long string value, u64 flags, session id
//   6 release       the same
//   7 holder        string key, session id
//   8 nested        a transaction's fields
// A range is two strings, a session id two u64, the high one first.
//
// Errors:  bytes that no writer of this version makes are no command.
// Threads: values. A command that was read shows the bytes that it was read from, which must outlive it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "protocol/key_range.hpp"
#include "protocol/session.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether::command {

// Stores the value and the flags. A record that would stay the same is not written, unless `always` is set. The holder of the
// key stays whatever is put (LO3).
struct Put {
  std::string_view key;
  std::string_view value = {};
  std::uint64_t flags = 0;
  // The put fails if the key was last modified at another revision. 0: if there is such a key.
  std::optional<Revision> expected = {};
  // Attaches the key to this lease, or with no_lease to none. Without it, the key keeps the lease that it has. The put fails if
  // there is no such lease (`lease_gone`).
  std::optional<LeaseId> lease = {};
  // The put fails if the key is absent (`key_absent`).
  bool must_exist = false;
  // Likewise, and the value stays as it is.
  bool keeps_value = false;
  // Version and modified rise even if the record stays the same.
  bool always = false;
  // The outcome tells the record as it was before, if there was one, and not as it is now. That needs no `with_records`.
  bool with_previous = false;

  friend bool operator==(const Put&, const Put&) = default;
};
// Succeeds also if there is no such key, whatever revision is expected.
struct Delete {
  KeyRange keys;
  std::optional<Revision> expected = {};  // as for a put, of a single key
  bool with_previous = false;  // the outcome tells the deleted records, also without `with_records`

  friend bool operator==(const Delete&, const Delete&) = default;
};
struct Read {
  KeyRange keys;
  bool must_exist = false;  // the read fails if there is no such key

  friend bool operator==(const Read&, const Read&) = default;
};
// Fails unless the key was last modified at that revision; 0: unless it is absent.
struct Check {
  std::string_view key;
  Revision revision = 0;

  friend bool operator==(const Check&, const Check&) = default;
};
// Locks the key for the session and stores the value. Fails if another session holds the key, if its lock delay runs, or if
// there is no such session (LO1). A lease locks nothing.
struct Acquire {
  std::string_view key;
  std::string_view value;
  std::uint64_t flags = 0;
  SessionId session;

  friend bool operator==(const Acquire&, const Acquire&) = default;
};
// Lets go of the key and stores the value. Fails unless the session holds the key (LO2).
struct Release {
  std::string_view key;
  std::string_view value;
  std::uint64_t flags = 0;
  SessionId session;

  friend bool operator==(const Release&, const Release&) = default;
};
// Fails unless that session holds the key. With no session the key has to be there and free.
struct CheckHolder {
  std::string_view key;
  SessionId session;

  friend bool operator==(const CheckHolder&, const CheckHolder&) = default;
};
struct Transaction;
// A transaction within another one. The last one of a chain stands at most nesting_max levels below the outermost.
struct Nested {
  std::shared_ptr<const Transaction> transaction;  // never null

  friend bool operator==(const Nested& left, const Nested& right);
};
constexpr std::size_t nesting_max = 8;
using Operation = std::variant<Put, Delete, Read, Check, Acquire, Release, CheckHolder, Nested>;

// A condition on a key, or on each key of a range. If there is none, it is judged as a single key whose version, revisions and
// lease are 0; a comparison of its value does not hold.
struct Compare {
  enum class Target : std::uint8_t { version, created, modified, value, lease };
  enum class Relation : std::uint8_t { equal, greater, less, not_equal };
  KeyRange keys;
  Target target = Target::version;
  Relation relation = Relation::equal;  // of what the record has to what stands here
  std::int64_t number = 0;              // for all targets but the value
  std::string_view value = {};

  friend bool operator==(const Compare&, const Compare&) = default;
};

// Runs `operations` in order if all compares hold, and `otherwise` if one does not. Changes nothing if an operation fails.
// All compares, also those of nested transactions, see the store as it was before the outermost transaction.
// The operations are numbered from 0 in the order in which they stand: first `operations`, then `otherwise`, and those of a
// nested transaction right after that transaction. The outcome names them by these numbers.
struct Transaction {
  std::vector<Operation> operations;
  // The outcome tells the records that the operations have read and written, and how many keys they have deleted. A nested
  // transaction says so for its own operations.
  bool with_records = false;
  std::vector<Compare> compares = {};
  std::vector<Operation> otherwise = {};

  friend bool operator==(const Transaction&, const Transaction&) = default;
};
inline bool operator==(const Nested& left, const Nested& right) {
  return *left.transaction == *right.transaction;
}
// How many numbers these operations take, with those of nested transactions.
std::uint32_t count_of(const std::vector<Operation>& operations);

// Opens a session or a lease. Fails if there is one with this id (`exists`).
struct Open {
  Session session;
  // The client that asks for it, in the form of state::Revoked. The command fails if that name was revoked meanwhile (`revoked`).
  // Empty for a client without a token.
  std::string bearer = {};

  friend bool operator==(const Open&, const Open&) = default;
};
// Ends a session or a lease (SE7). Fails, and changes nothing, if there is none (`session_gone`).
struct End {
  SessionId session;

  friend bool operator==(const End&, const End&) = default;
};
// Ends the lock delay that began with this revision (LO4). Only the leader makes this command.
struct Lift {
  std::string_view key;
  Revision since = 0;

  friend bool operator==(const Lift&, const Lift&) = default;
};
// Drops the history up to that revision, which is the oldest one to be read from then on. Fails if that is so already
// (`compacted`), or if the revision is still to come (`future`). The leader compacts by itself, too.
struct Compact {
  // Below state::deletion_map_level, every compaction has the cause `client`.
  enum class Cause : std::uint32_t {
    // No watch can begin before the revision any more, as in etcd.
    client,
    // The history is over its limit. The watch of a range that has not changed can still begin earlier (KV16).
    limit,
    // The store also forgets the names of deleted keys (RT26).
    purge,
  };

  Revision revision = 0;
  Cause cause = Cause::client;

  friend bool operator==(const Compact&, const Compact&) = default;
};
// Refuses a name to whoever shows a token of one of these secrets, and ends the sessions of that name (docs/internals/security.md, SC17).
// Fails if so many names are refused already that there is no room for it.
struct Revoke {
  std::string_view name;
  std::vector<std::string_view> secrets;  // their marks
  bool drops_others = false;              // no other secret is in use, so its names need not be remembered
  // The command lifts the revocation of a login instead (LI10).
  bool undoes = false;

  friend bool operator==(const Revoke&, const Revoke&) = default;
};

// ---- consumer groups (docs/internals/logs.md, LG9 to LG11)
// A command beyond one of the following limits is no command, and the leader would refuse
// all others that travel with it, so a front end has to check them.

constexpr std::size_t group_name_bytes_max = 255;
constexpr std::size_t offset_metadata_bytes_max = 4 * 1024;
constexpr bool is_group_name(std::string_view name) {
  return !name.empty() && name.size() <= group_name_bytes_max;
}

// A fence says when a consumer group may be changed. Only Kafka's group coordinator needs more than the default.
struct GroupFence {
  // The command fails unless the group is at this generation (`other_generation`), which is 0 before the first assignment. Without a
  // generation the command fails if the group has members (`has_members`).
  std::optional<std::uint32_t> generation = {};
  // The command fails if a coordinator with a greater epoch has changed the group (`deposed`).
  std::optional<std::uint32_t> epoch = {};
  // The command is for a share group. A command fails if its group exists and is
  // of the other kind (`other_kind`). Without a generation it is a reset, which raises a share group's generation (QU1).
  bool is_share = false;

  friend bool operator==(const GroupFence&, const GroupFence&) = default;
};
struct CommittedOffset {
  PartitionId partition{};
  Offset offset = 0;
  std::string_view metadata = {};

  friend bool operator==(const CommittedOffset&, const CommittedOffset&) = default;
};
// Commits all of the offsets or none, and creates the group if necessary. Without `may_rewind` the command fails if an offset would
// move back (`behind`): the failure has that offset's position in the list as `operation`, and the offset that stays as `modified`.
// The command also fails if groups with members fill the table (`groups_full`).
struct CommitOffsets {
  std::string_view reader;
  std::vector<CommittedOffset> places;
  bool may_rewind = false;
  GroupFence terms = {};

  friend bool operator==(const CommitOffsets&, const CommitOffsets&) = default;
};
using SetPlaces = CommitOffsets;
// Fails if there is no such group (`group_absent`). A group that never had an assignment is deleted with its last committed offset.
struct DeleteOffsets {
  std::string_view group;
  std::vector<PartitionId> partitions;
  GroupFence terms = {};

  friend bool operator==(const DeleteOffsets&, const DeleteOffsets&) = default;
};
// Deletes a group with all its committed offsets. Fails with `group_absent` or `has_members`.
struct DeleteGroup {
  std::string_view group;

  friend bool operator==(const DeleteGroup&, const DeleteGroup&) = default;
};
// Stores what a rebalance has led to (state::GroupAssignment). Only the coordinator makes this command. It may fail with `groups_full`.
struct StoreAssignment {
  std::string_view reader;
  GroupFence terms = {};
  std::uint32_t generation = 0;
  std::uint32_t members = 0;
  std::string_view protocol_type = {};
  std::string_view bytes = {};

  friend bool operator==(const StoreAssignment&, const StoreAssignment&) = default;
};
using SetAgreement = StoreAssignment;
// Deletes all committed offsets in these partitions. Only the leader issues this command, after the entry that deletes their topic.
struct ForgetPartitions {
  std::vector<PartitionId> partitions;

  friend bool operator==(const ForgetPartitions&, const ForgetPartitions&) = default;
};

constexpr std::size_t group_configs_bytes_max = std::size_t{8} * 1024;

// Changes the configs of a name, whether or not a group has that name (QU2). The command may fail with `groups_full`.
struct ConfigureGroup {
  std::string_view group;
  // Each line comes from group_config_edit().
  std::string_view edits;

  friend bool operator==(const ConfigureGroup&, const ConfigureGroup&) = default;
};

// Raises the store's revision to this one, unless it is higher. An import does that for the watchers and the fencing tokens of
// the source (KV18).
struct SkipRevisions {
  Revision to = 0;

  friend bool operator==(const SkipRevisions&, const SkipRevisions&) = default;
};

using Command = std::variant<Transaction, Open, End, Lift, Compact, Revoke, CommitOffsets, DeleteOffsets,
                             DeleteGroup, StoreAssignment, ForgetPartitions, ConfigureGroup, SkipRevisions>;

// Appends the command's bytes.
void write(std::string& bytes, const Command& command);

// Returns the commands that these bytes are, or nullopt unless they are exactly `count` commands.
std::optional<std::vector<Command>> read(std::span<const std::byte> bytes, std::uint32_t count);

// Whether the store may be larger after the command.
bool may_grow(const Command& command);

// Returns the greatest cause among the compactions in these valid commands, or nullopt if there is no compaction.
std::optional<Compact::Cause> compaction_in(std::span<const std::byte> bytes);

}  // namespace bellwether::command
