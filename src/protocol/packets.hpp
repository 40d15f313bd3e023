// protocol/packets.hpp: what clients, joining nodes and fresh links say and are told, as plain structs
// (docs/internals/protocol.md and internals/packets.md show each). Members' consensus messages are in messages.hpp.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/trace_parent.hpp"
#include "protocol/ballot.hpp"
#include "protocol/error_code.hpp"
#include "protocol/ids.hpp"
#include "protocol/messages.hpp"
#include "protocol/read_from.hpp"
#include "protocol/session.hpp"
#include "protocol/topic_change.hpp"
#include "protocol/topic_rules.hpp"

namespace bellwether {

struct LeaderInfo {
  NodeId id = nobody;
  std::string address;  // HOST:PORT
  friend bool operator==(const LeaderInfo&, const LeaderInfo&) = default;
};

// The member's release supports logs up to this level (RaiseLevel).
struct MemberLevel {
  NodeId id = nobody;
  std::uint32_t level = 1;
  friend bool operator==(const MemberLevel&, const MemberLevel&) = default;
};

// ---- links and joining
struct Hello {  // the first packet each way on a link between members
  std::uint32_t version_min = 1;
  std::uint32_t version_max = 1;
  std::string cluster;
  std::uint64_t epoch = 0;
  std::vector<std::string> former;  // cluster ids before a recovery
  NodeId from = nobody;
  NodeId to = nobody;
  std::uint64_t incarnation = 0;  // random at each start
  std::string address;
  std::uint32_t priority = 0;
  std::string key;             // the cluster's secret
  std::uint64_t clock_ms = 0;  // the wall clock where it was sent; 0: not said
  std::string name;            // what people call this member; empty: not said
  // These are the member's --advertise-outside and --rack, or empty.
  std::string outside_address = {};
  std::string rack = {};
  // This is what --version prints.
  std::string release = {};
  // This is the second connection, for heartbeats (consensus.md M6).
  bool is_bypass = false;
  // Each text is NAME=VALUE, for a flag that has to be the same on all members.
  std::vector<std::string> shared_flags = {};
  // The response to a hello has the levels that its sender knows of other members.
  std::vector<MemberLevel> levels = {};
};
struct Join {
  std::string token;  // the joiner's own random name: a repeated join gives one member
  std::string address;
  std::uint32_t priority = 0;
  bool stays_learner = false;
  std::optional<NodeId> replaces;  // its own former id
  std::string cluster;             // empty, or the cluster that it insists on
  std::uint32_t level = 1;         // which logs the joiner's release understands (RaiseLevel)
};
// The first line on a connection with TLS, by which a program or member shows who it is (docs/security.md). A program sends a
// token, and a member a proof for the link between two members.
struct Login {
  std::string token;  // empty: a member's
  std::string cluster;
  NodeId from = nobody;
  NodeId to = nobody;
  std::string proof;
};
struct Joined {
  NodeId id = nobody;
  std::string cluster;
  std::string key;
  std::vector<LeaderInfo> members;
  std::uint64_t epoch = 0;  // rises with each recovery
};

// ---- requests of clients
struct LeaderRequest {};
struct RegisterRequest {
  ClientName client = {};  // only members may say it, of the program that has asked them
};
struct AppendRequest {
  ProducerId producer = no_producer;
  Sequence sequence = 0;
  std::uint32_t count = 1;
  Bytes messages;        // each a u32 little-endian length and its bytes; checked: exactly `count` of them
  std::string key = {};  // instead of producer and sequence; empty: none
  std::optional<HeldLock> lock = {};
  ClientName client = {};  // as of a RegisterRequest
  Destination to = {};
  // The messages are one record batch of Kafka's instead, which has room for keys and headers. Its own producer does not count.
  bool is_record_batch = false;
  // The span that has caused the request (docs/monitoring.md). It is no part of the log.
  TraceParent trace = {};
  // This field is never encoded. The leader's AppendCheck sets it for a record batch with a key, because that may need a worker.
  std::uint32_t digest = 0;

  // Such an append has the type `append-to`.
  bool needs_logs() const { return is_record_batch || !to.is_messages(); }
};
struct RunRequest {  // from a member whose client changes the store
  CallerId caller = no_caller;
  Sequence sequence = 0;
  std::uint32_t count = 1;
  Bytes commands;  // protocol/command.hpp; checked: exactly `count` of them
  // One for each command that is traced, as of an AppendRequest.
  std::vector<TraceParent> traces = {};
};
struct RenewRequest {  // from a member whose clients renew their sessions
  std::vector<SessionId> sessions;
  bool only_asks = false;  // how much time they have left, which stays as it is
};
// A member forwards an operator's abort of a Kafka transaction (TX18). The index of the entry that opened the
// transaction keeps a retry from aborting a later one.
struct AbortTransactionRequest {
  std::uint64_t producer = 0;
  Index opened_at = 0;
};
struct TailRequest {
  ReadFrom from;
  std::optional<std::uint64_t> limit = {};
  bool follow = false;
  bool local = false;
  bool text = false;
  bool details = false;  // the reader understands Messages that are detailed
};
// Asks for messages of a log by its name. A ReadPlace comes first, then LogMessages and more places, and a last place or an error.
struct ReadRequest {
  std::string log;
  // The id that a ReadPlace has told. If the name now belongs to another log, the request gets `no-log` (LG5).
  std::optional<LogId> log_id = {};
  // All parts are read unless this names one, in the order in which the cluster stored their messages (LG2).
  std::optional<std::uint32_t> part = {};
  // At most one of the next three says where to begin. Without any, each part begins with its oldest message.
  // An offset other than 0 is for one part, and the last messages are those of all parts together.
  std::optional<ReadFrom> from = {};
  // The `next` of a ReadPlace. Parts beyond the list begin with their oldest message.
  std::vector<Offset> offsets = {};
  // The places of this reader, which the request does not move (LG10).
  std::string reader = {};
  std::optional<std::uint64_t> limit = {};
  bool follow = false;
  bool local = false;
  // The client also wants the messages of open and aborted transactions (TX12).
  bool uncommitted = false;
  // Each partition is read as if it ended at this offset. Only HTTP sets it, and packets do not carry it.
  std::vector<Offset> before = {};
};
struct RemoveRequest {
  NodeId member = nobody;
};
struct MoveLeaderRequest {
  NodeId member = nobody;
};
// Every member refuses the tokens of that name from then on (docs/internals/security.md, SC17).
struct RevokeRequest {
  std::string name;
  // The marks of the secrets that all members together use. Empty: the client has not heard that from every member.
  std::vector<std::string> secrets = {};
  // The request lifts the revocation instead, which is possible only for a login's name (LI10).
  bool undo = false;
};
struct SnapshotRequest {};

// Begins one of the three steps of a purge, or asks how far it has come (docs/internals/retention.md, RT26). Each
// step names the entry that the step before it has returned.
struct PurgeRequest {
  // The leader compacts the compacted topics. Without either field, it compacts the history of the keys.
  Index topics = 0;
  // This member removes from its files what was dead after this entry.
  Index files = 0;
};
// Everything that the cluster has decided, as the entries of its log, for a copy outside of it.
struct BackupRequest {
  // The last entry that the copy has, and its ballot. 0: the copy is empty.
  Index after = 0;
  Ballot ballot = {};
  // The greatest level of a log that the program understands (KV11). Releases that do not say it understand level 2.
  std::uint32_t level = 2;
};
// Makes the leader read its backup back from the bucket, or asks how far it has come (docs/internals/bucket.md, OS14).
struct VerifyBucketRequest {
  // Both fields repeat the last response. A leader of another term begins a new verification.
  std::uint64_t term = 0;
  std::uint64_t ticket = 0;
};
// A member relays a call of an HTTP worker to the leader (docs/internals/share-groups.md, QU16).
struct JobsRequest {
  // `await_idle` waits until the group has no HTTP workers (QU20), and `claim` excludes a second redrive (QU22).
  enum class Action : std::uint8_t { take, accept, release, reject, renew, await_idle, claim };

  Action action = Action::take;
  // The name is the packet's body, because it need not be UTF-8.
  Bytes group = {};
  std::string topic = {};
  // The first two fields are for `take`, and the receipts for the other actions.
  std::uint64_t limit = 0;
  std::uint64_t wait_ms = 0;
  std::vector<std::string> receipts = {};
  // A job that this call fails gets the reason in its dead letter.
  std::string reason = {};
  // This time replaces the back-off of a release, and is the duration of a claim.
  std::optional<std::uint64_t> delay_ms = {};
  // The worker has not begun the jobs that it releases, so their attempts do not count.
  bool is_unstarted = false;
  std::uint64_t holder = 0;
  // A `take` serves these topics, in this order, while `topic` has no available job (PA3).
  std::vector<std::string> later_topics = {};
};
struct StatusRequest {};
struct MembersRequest {};
// The packet of the article that this project grew out of: {"source":{...},"dest":{...},"message":"..."}.
struct ArticleNode {
  std::string node_id;  // as JSON text, so that a number stays a number
  std::string ip_address;
  std::string port;
};
struct ArticlePacket {
  ArticleNode source;
  ArticleNode dest;
  std::string message;
};

// ---- answers
struct LeaderAnswer {
  std::optional<LeaderInfo> leader;
  Ballot ballot;
};
struct Registered {
  ProducerId producer = no_producer;
};
struct Appended {
  std::optional<Offset> offset;  // none: stored, but so long ago that the place is forgotten
  std::uint32_t count = 1;
  // The number of the part within its log. It says nothing without an offset.
  std::uint32_t part = 0;
  Violations violations = 0;
};
struct Ran {
  std::uint32_t count = 1;
  Bytes outcomes;  // protocol/outcome.hpp, one for each command
};
struct Renewed {
  std::vector<bool> are_alive;         // of each session, in the order of the request
  std::vector<std::uint64_t> left_ms;  // likewise, if the request only asks; 0 for one without a TTL
};
struct Messages {  // a tail's body; empty ones keep a follower of the log informed
  Offset offset = 0;
  std::uint32_t count = 0;
  std::vector<std::uint64_t> times_ms;  // one per message
  std::vector<Bytes> body;              // as in AppendRequest::messages, in pieces
  std::optional<Offset> next;           // in an empty one
  std::optional<LeaderInfo> leader;
  bool is_detailed = false;  // each message has the form of protocol/log_message.hpp
};
// Messages of one part that follow each other, and that the leader took at one time.
struct MessageRun {
  std::uint32_t part = 0;
  // The offset of the first message. It is greater than expected where offsets were left out (LG13).
  Offset offset = 0;
  std::uint32_t count = 0;
  std::uint64_t time_ms = 0;
  bool is_detailed = false;  // each message has the form of protocol/log_message.hpp
};
struct LogMessages {
  std::vector<MessageRun> runs;
  // The messages of all runs, as in AppendRequest::messages. Each piece holds whole ones.
  std::vector<Bytes> body;
};
struct TakenJob {
  std::uint32_t attempt = 0;
  std::string receipt;
};
struct JobsAnswer {
  std::uint64_t lock_ms = 0;
  // Each job has a run of one message, in the same order.
  std::vector<TakenJob> jobs = {};
  LogMessages messages = {};
  // The action did not apply to these receipts. The text has the reason for the first one.
  std::vector<std::string> refused = {};
  std::string why_refused = {};
  // The jobs belong to this topic. The name is empty unless the `take` has listed several.
  std::string topic = {};
};
// Where the answer to a ReadRequest goes on.
struct ReadPlace {
  LogId log_id = no_log_id;
  // The next offset of each part that is read: of the one that was asked for, or of all, from part 0 on.
  std::vector<Offset> next;
  std::optional<LeaderInfo> leader = {};
  // Only the last packet of the answer has this: the reason, as in End.
  std::string end = {};
};
struct TextMessage {
  Offset offset = 0;
  std::string message;
};
struct End {
  Offset next = 0;
  std::string reason;  // caught-up, limit, leaving, removed, slow-reader
};
struct Done {};
// The first part of the answer to a BackupRequest. Behind it come a base, in SnapshotChunks, if the member has dropped entries that
// an empty copy would begin with, then the entries up to `upto`, in Entries, and Done.
struct BackupAnswer {
  Index upto = 0;
};
struct PurgeAnswer {
  bool is_done = false;
  Index index = 0;
  // So many partitions or bytes are still to be rewritten.
  std::uint64_t left = 0;
  // This text says what the step has left out, or what holds it up.
  std::string problem = {};
};

enum class MemberRole { leader, candidate, follower, learner };
struct MemberStatus {
  NodeId id = nobody;
  std::string address;
  bool vote = false;
  bool learner = false;  // for ever; without vote and this: it catches up and votes then
  bool leads = false;
  std::uint32_t priority = 0;
  bool reachable = false;  // as the answering node sees it
  std::uint64_t unreachable_ms = 0;
  std::optional<std::uint64_t> lag;  // entries; only the leader knows
  bool room = true;                  // on its disk, for messages
  std::string name;                  // what people call it; empty: the answering node has not heard it yet
  // A heartbeat of the answering node takes so long there and back. It is known while the member answers.
  std::optional<std::uint64_t> round_trip_ms = {};
  // These two are empty for a member that has not been heard yet.
  std::string version = {};
  std::optional<std::uint64_t> free_for_messages_bytes = {};
};
struct DiskStatus {
  // The used bytes are those of the log and the archive, and include the dead ones.
  std::uint64_t used_bytes = 0;
  std::uint64_t dead_bytes = 0;
  std::uint64_t free_bytes = 0;
  // Messages may not take the kept bytes (S5).
  std::uint64_t kept_bytes = 0;
  std::uint64_t free_for_messages_bytes = 0;
  // A secured cluster does not name the topic, because every token may ask for the status.
  std::string fastest_topic = {};
  std::uint64_t fastest_bytes_per_second = 0;
};

// A member with --bucket knows this about the continuous backup.
struct BucketStatus {
  // The newest restore point has this time, and its chain has this size. Both are 0 while there is none.
  std::uint64_t restore_point_ms = 0;
  std::uint64_t bytes = 0;
  // The restore point has everything that is committed, however old it is.
  bool is_current = false;
  // The last request to the bucket has failed for this reason, unless the text is empty.
  std::string error = {};
  // Each text has the form "what is wrong; what to do".
  std::vector<std::string> problems = {};
};
struct VerifyBucketAnswer {
  std::uint64_t term = 0;
  std::uint64_t ticket = 0;
  // The leader has read a whole chain back since the first request.
  bool is_done = false;
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  std::uint64_t total_bytes = 0;
  // Each text says why a series has been replaced.
  std::vector<std::string> losses = {};
  // The last request to the bucket has failed for this reason, unless the text is empty.
  std::string error = {};
};
struct StatusAnswer {
  std::string cluster;
  NodeId id = nobody;
  MemberRole role = MemberRole::follower;
  std::optional<LeaderInfo> leader;
  Ballot ballot;
  Index decided = 0;
  Offset first_offset = 0;
  Offset next_offset = 0;
  std::vector<MemberStatus> members;
  std::vector<std::string> former;   // what the cluster was called before it was recovered
  std::string no_leader;             // why nobody leads, in words; empty while somebody does
  std::vector<std::string> changes;  // under way, in words
  std::vector<std::string> secrets;  // of a closed node: their marks, the newest first
  // Each text describes a client that this member has lately refused for lack of TLS or of a token.
  std::vector<std::string> refused = {};
  std::optional<DiskStatus> disk = {};
  // Each text names something that is about to run out.
  std::vector<std::string> warnings = {};
  std::optional<BucketStatus> bucket = {};
  // This is the fingerprint of the file of --logins, or empty without one.
  std::string logins = {};
  // This is the level that the cluster has committed, or 0 from a release that does not say.
  std::uint32_t level = 0;
  // No client has ever written to the cluster.
  bool is_unused = false;
  // This list is never encoded. It replaces `refused` for clients with the permission operate (service::status_for).
  std::vector<std::string> refused_in_detail = {};
};
struct MembersAnswer {
  std::vector<MemberStatus> members;
};
struct ErrorAnswer {
  enum class Cause : std::uint8_t {
    other,
    // The code is `refused`, and the client's token lacks a permission.
    missing_permission,
    // The code is `store_full`, but the store still takes the keys of other prefixes (SH6).
    key_share,
  };

  ErrorCode code = ErrorCode::bad_packet;
  std::string message;
  std::string hint;
  std::optional<LeaderInfo> leader;        // not-leader
  std::optional<Sequence> expected;        // sequence-gap
  std::optional<Offset> first_offset;      // offset-dropped
  std::optional<std::uint64_t> needed;     // no-majority: votes needed
  std::optional<std::uint64_t> answering;  // no-majority: votes that answer, this node's included
  std::vector<LeaderInfo> missing;         // no-majority: who does not answer
  std::string recovered_as;                // wrong-cluster: what the asker's cluster goes on as
  // This is true if a login was refused because its token or JWT has expired.
  bool expired = false;
  // If an idempotency key was refused because it names other messages, these are stored here.
  std::optional<Offset> offset = {};
  std::optional<std::uint32_t> partition = {};
  // The cause tells apart errors that have the same code. It is not sent, so only the member that refuses knows it.
  Cause cause = Cause::other;

  bool is_reused_key() const { return offset.has_value(); }
};

using PacketVariant =
    std::variant<Hello, Join, Joined, Login, LeaderRequest, RegisterRequest, AppendRequest, RunRequest,
                 RenewRequest, ChangeLogRequest, TailRequest, RemoveRequest, MoveLeaderRequest, RevokeRequest,
                 SnapshotRequest, BackupRequest, StatusRequest, MembersRequest, ArticlePacket, LeaderAnswer,
                 Registered, Appended, Ran, Renewed, Messages, TextMessage, End, Done, BackupAnswer,
                 StatusAnswer, MembersAnswer, ErrorAnswer, ReadRequest, LogMessages, ReadPlace,
                 AbortTransactionRequest, PurgeRequest, PurgeAnswer, VerifyBucketRequest, VerifyBucketAnswer,
                 JobsRequest, JobsAnswer, Message>;

// The functions that copy, move and destroy a variant of so many types take the compiler about four seconds, so they are
// compiled once, in packets.cpp, and not in every file that handles a packet.
struct Packet : PacketVariant {
  using PacketVariant::PacketVariant;
  Packet();
  Packet(const Packet& other);
  Packet(Packet&& other) noexcept;
  Packet& operator=(const Packet& other);
  Packet& operator=(Packet&& other) noexcept;
  ~Packet();
};

}  // namespace bellwether
