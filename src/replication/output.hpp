// replication/output.hpp: what a step of the core asks of its runtime. Within one step hand the records to
// the disk before or together with the messages; messages that must wait for the disk are held back by the
// core itself.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/error_code.hpp"
#include "protocol/messages.hpp"
#include "replication/offloaded_commands.hpp"
#include "replication/record.hpp"
#include "replication/snapshot.hpp"
#include "replication/snapshot_assembly.hpp"

namespace bellwether::replication {

enum class RequestId : std::uint64_t {};  // chosen by the runtime, never reused

struct Outgoing {
  NodeId to = nobody;
  Message message;  // an EntryRange in it has no items yet: attach them, or drop the message if they were
                    // truncated. The same with the bytes of a SnapshotChunk.
};

// ---- answers to clients' requests, each request answered exactly once
struct AppendDone {  // decided: on a majority's disks, for ever
  Index index = 0;
  std::optional<Offset> offset;  // of the first message; none: stored long ago, the place is forgotten
  std::uint32_t count = 0;
  std::uint32_t part = 0;  // its number
};
struct RunDone {            // the commands are decided
  std::uint32_t count = 0;  // commands
  Bytes outcomes;           // of each (protocol/outcome.hpp)
};
struct RenewDone {
  std::vector<bool> are_alive;         // of each session, in the order of the request
  std::vector<std::uint64_t> left_ms;  // likewise, if the request only asks; 0 for one without a TTL
};
struct RegisterDone {
  ProducerId producer = no_producer;
};
struct ReadDone {  // everything acknowledged before the read was asked has an index <= `index`, which is
                   // decided here. A reader of the store waits until Replica::ran() has come as far, too
  Index index = 0;
};
struct JoinDone {
  NodeId id = nobody;
};
struct AdminDone {};

// Responds to a txn::Request, or refuses a transactional batch.
struct TransactionDone {
  txn::Status status = txn::Status::ok;
  // With `ok` the client goes on as this producer.
  txn::Producer producer = {};
};
struct Refused {
  ErrorCode code = ErrorCode::retry;
  NodeId leader = nobody;            // not_leader
  std::optional<Sequence> expected;  // sequence_gap
  std::string reason;                // refused: why, for a person
  // An idempotency key is refused because it names other messages, which are stored here (P3).
  struct Original {
    Offset offset = 0;
    std::uint32_t partition = 0;
  };
  std::optional<Original> original = {};
};
using Answer = std::variant<AppendDone, RunDone, RenewDone, RegisterDone, ReadDone, JoinDone, AdminDone,
                            Refused, TransactionDone>;

struct ClientAnswer {
  RequestId request{};
  Answer answer;
};

struct DecidedEntry {
  Index index = 0;
  Offset offset = 0;  // of its first message; for other kinds, of the next message
  EntryPtr entry;
};

// One that could not be read any more (Replica::on_damaged), as another member has it: store it where reads find it.
struct RepairedEntry {
  Index index = 0;
  EntryPtr entry;
};

struct KeptStore {
  Index index = 0;
  state::Store store;
};

enum class Role { follower, candidate, leader };

struct RoleChange {
  Role role = Role::follower;
  Ballot ballot;    // the promised one
  Index start = 0;  // leader: index of its first own entry
};

struct Output {
  std::vector<NumberedRecord> records;
  std::vector<Outgoing> messages;
  // A snapshot that has arrived as a whole. Have it decoded outside of the step, which would take too long, and give the
  // outcome to Replica::on_decoded(), always. There is one at a time.
  std::shared_ptr<SnapshotAssembly> received;
  // Call run() outside of the step, and give the object to Replica::on_ran(), always.
  std::vector<std::shared_ptr<OffloadedCommands>> large_runs;
  // The store that Replica::keep_store() has asked for.
  std::optional<KeptStore> kept_store;
  // The store has changed, which it may do in a step that decides nothing.
  bool has_run = false;
  // The log was replaced by this one: all that was read, cached or counted of the former one is void. Comes
  // before `decided`, which goes on behind it.
  SnapshotPtr installed;
  std::vector<DecidedEntry> decided;  // ascending, without gaps over a node's run, but for `installed`
  std::vector<RoleChange> role_changes;
  std::vector<ClientAnswer> answers;
  std::vector<RepairedEntry> repaired;
  // These are the FetchArchive and Archived messages of other members, with their senders.
  std::vector<std::pair<NodeId, Message>> for_cleaner;
  std::vector<std::string> notices;  // what an operator should read, in plain words

  bool empty() const {
    return records.empty() && messages.empty() && !received && large_runs.empty() && !has_run && !installed &&
           decided.empty() && role_changes.empty() && answers.empty() && repaired.empty() &&
           notices.empty() && for_cleaner.empty();
  }
};

}  // namespace bellwether::replication
