// Requests of clients.
#include <algorithm>
#include <array>
#include <cstring>
#include <memory>

#include "base/little_endian.hpp"
#include "protocol/codec_fields.hpp"
#include "protocol/codec_parts.hpp"
#include "protocol/command.hpp"
#include "protocol/job_calls.hpp"

namespace bellwether {
namespace {

constexpr std::size_t article_id_bytes_max = 64;
constexpr std::string_view append_to_type = "append-to";
// In the order of ChangeLogRequest::Action.
constexpr std::array<std::string_view, 6> log_actions = {"prepare", "ensure", "make",
                                                         "set",     "remove", "trim"};
// The names are in the order of JobsRequest::Action.
constexpr std::array<std::string_view, 7> job_actions = {"take",  "accept",     "release", "reject",
                                                         "renew", "await-idle", "claim"};

bool needs_logs(const Packet& append) { return std::get<AppendRequest>(append).needs_logs(); }

void check_log_name(PacketReader& in, const std::string& name) {
  if (!is_log_name(name)) in.fail("\"log\" is not a valid topic name", std::string(log_name_rule));
}

// A message typed into the line, in the form that a body has.
Bytes with_length(std::string_view message) {
  const std::size_t size = sizeof(std::uint32_t) + message.size();
  std::shared_ptr<std::byte[]> buffer(new std::byte[size]);
  store_little_endian(buffer.get(), static_cast<std::uint32_t>(message.size()));
  std::memcpy(buffer.get() + sizeof(std::uint32_t), message.data(), message.size());
  const std::span<const std::byte> view(buffer.get(), size);
  return Bytes(std::move(buffer), view);
}

void check_numbering(PacketReader& in, const AppendRequest&) {
  if (in.has("producer") == in.has("sequence")) return;
  in.fail(in.has("producer") ? "\"producer\" is there, \"sequence\" is missing"
                             : "\"sequence\" is there, \"producer\" is missing",
          "send both (ask for a producer with {\"type\":\"register\"}), or neither");
}

// The messages stand in the body. A person may type a single one into the line instead.
void read_messages(PacketReader& in, AppendRequest& append) {
  if (append.is_record_batch) {
    // The node checks the batch itself, since the codec does not know its format.
    in.require(append.count <= limits::record_batch_messages_max, "\"count\" is too large for a record batch",
               "send several batches");
  } else if (in.has("bytes")) {
    in.require(!in.has("message"), "there is a \"message\" and a body",
               "send the message in the line or messages in a body, not both");
    check_messages(in, append.messages.span(), append.count);
  } else {
    in.require(append.count == 1, "\"count\" is not 1, the line holds one message",
               "send several messages as a body");
    append.messages = with_length(in.text("message"));
  }
}

void check_commands(PacketReader& in, const RunRequest& run) {
  if (command::read(run.commands.span(), run.count)) return;
  in.fail("the body is not exactly " + std::to_string(run.count) + " commands that this release knows",
          "run the same release on all members; programs change the store by HTTP");
}

}  // namespace

// ---- values with a form of their own

void read_field(PacketReader& in, std::string_view name, HeldLock& lock) {
  JsonReader inner = in.object(name);
  lock.key = inner.text("key");
  lock.session = session_id_in(inner.text("session")).value_or(no_session);
  in.require(!lock.key.empty() && lock.session != no_session,
             "\"lock\" lacks a \"key\" or a \"session\", which is a UUID",
             "name the key that the session has acquired");
}

void write_field(PacketWriter& out, std::string_view name, const HeldLock& lock) {
  out.open_object(name).text("key", lock.key).word("session", to_string(lock.session)).close_object();
}

void read_field(PacketReader& in, std::string_view name, std::vector<SessionId>& sessions) {
  for (const std::string& text : in.texts(name)) {
    const auto session = session_id_in(text);
    if (!session) return in.fail("\"" + text + "\" is not a UUID", "send the ids of sessions");
    sessions.push_back(*session);
  }
}

void write_field(PacketWriter& out, std::string_view name, const std::vector<SessionId>& sessions) {
  out.open_list(name);
  for (const SessionId& session : sessions) out.item(std::string_view(to_string(session)));
  out.close_list();
}

// A malformed text is no reason to refuse the packet (Trace Context, section 3.2.2).
void read_field(PacketReader& in, std::string_view name, TraceParent& trace) {
  trace = read_traceparent(in.text(name));
}

void write_field(PacketWriter& out, std::string_view name, const TraceParent& trace) {
  out.word(name, to_string(trace));
}

void read_field(PacketReader& in, std::string_view name, std::vector<TraceParent>& traces) {
  for (const std::string& text : in.texts(name)) {
    if (const TraceParent trace = read_traceparent(text)) traces.push_back(trace);
  }
}

void write_field(PacketWriter& out, std::string_view name, const std::vector<TraceParent>& traces) {
  out.open_list(name);
  for (const TraceParent& trace : traces) out.item(std::string_view(to_string(trace)));
  out.close_list();
}

// A place that is no offset is no number either: a node that is too old to know such places refuses the packet. Were it a
// field of its own, that node would leave it out and answer with the whole log.
void read_field(PacketReader& in, std::string_view name, ReadFrom& from) {
  if (in.is_word(name, "end")) {
    from.kind = ReadFrom::Kind::end;
  } else if (in.is_object(name)) {
    JsonReader place = in.object(name);
    in.require(place.has("last") != place.has("time"), "\"from\" needs exactly one of \"last\" and \"time\"",
               R"(send an offset, "end", {"last":10} or {"time":1700000000000}, in ms since 1970)");
    from = place.has("last") ? ReadFrom{ReadFrom::Kind::last, place.number("last")}
                             : ReadFrom{ReadFrom::Kind::time, place.number("time")};
  } else {
    from.value = in.number(name);
  }
}

void write_field(PacketWriter& out, std::string_view name, const ReadFrom& from) {
  if (from.kind == ReadFrom::Kind::end) {
    out.text(name, "end");
  } else if (from.kind == ReadFrom::Kind::offset) {
    out.number(name, from.value);
  } else {
    out.open_object(name).number(from.kind == ReadFrom::Kind::last ? "last" : "time", from.value);
    out.close_object();
  }
}

void read_field(PacketReader& in, std::string_view name, ChangeLogRequest::Action& action) {
  const auto found = std::ranges::find(log_actions, in.text(name));
  in.expect(found != log_actions.end(), name, "prepare, ensure, make, set, remove or trim");
  action = static_cast<ChangeLogRequest::Action>(found - log_actions.begin());
}

void write_field(PacketWriter& out, std::string_view name, ChangeLogRequest::Action action) {
  out.text(name, log_actions[static_cast<std::size_t>(action)]);
}

void read_field(PacketReader& in, std::string_view name, JobsRequest::Action& action) {
  const auto* found = std::ranges::find(job_actions, in.text(name));
  in.expect(found != job_actions.end(), name, "take, accept, release, reject, renew, await-idle or claim");
  action = static_cast<JobsRequest::Action>(found - job_actions.begin());
}

void write_field(PacketWriter& out, std::string_view name, JobsRequest::Action action) {
  out.word(name, job_actions.at(static_cast<std::size_t>(action)));
}

// ---- packets

template <typename Io>
void fields(Io& io, Is<Destination> auto& to) {
  if constexpr (Io::reads) {
    io.field("log", to.log);
    check_log_name(io, to.log);
  } else {
    io.text("log", to.name());
  }
  io.optional("part", to.part);
  io.optional("hash", to.hash);
}

void fields(auto& io, Is<ChangeLogRequest> auto& change) {
  io.field("action", change.action);
  if (change.action == ChangeLogRequest::Action::prepare) return;
  io.field("log", change.log);
  io.check(check_log_name, change.log);
  if (io.has("log_id", change.id != no_log_id)) io.field("log_id", change.id, rule::Positive{});
  io.optional("parts", change.parts);
  io.optional("retain_ms", change.retain_ms);
  io.optional("firsts", change.firsts, rule::Numbers{"a list of offsets"});
  io.optional("configs", change.config_edits, rule::AtMost{2 * limits::topic_configs_bytes_max});
  io.optional("forwarded", change.is_forwarded);
}

void fields(auto& io, Is<RegisterRequest> auto& registration) {
  io.optional("client", registration.client, rule::AtMost{limits::client_name_bytes_max});
}

template <typename Io>
void fields(Io& io, Is<AppendRequest> auto& append) {
  bool is_append_to = append.needs_logs();
  if constexpr (Io::reads) is_append_to = io.is_word("type", append_to_type);
  if (is_append_to) {
    fields(io, append.to);
    io.optional("record_batch", append.is_record_batch);
  }
  io.check(check_numbering, append);
  if (io.has("producer", append.producer != no_producer)) {
    io.field("producer", append.producer, rule::Positive{});
    io.field("sequence", append.sequence, rule::Positive{});
  }
  if (io.has("key", !append.key.empty())) {
    io.field("key", append.key);
    io.require(!append.key.empty() && append.key.size() <= limits::append_key_bytes_max,
               "\"key\" is not a text of 1 to 255 bytes", "name each append differently, by a UUID, say");
    io.require(append.producer == no_producer, "there is a \"key\" and a \"producer\"",
               "send one of them, not both");
  }
  io.optional("lock", append.lock);
  io.optional("client", append.client, rule::AtMost{limits::client_name_bytes_max});
  io.optional("traceparent", append.trace);
  io.defaulted("count", append.count);
  io.require(append.count > 0, "\"count\" is 0", "send at least one message");
  io.body(append.messages);
  if constexpr (Io::reads) read_messages(io, append);
}

void fields(auto& io, Is<RunRequest> auto& run) {
  io.field("caller", run.caller, rule::Positive{});
  io.field("sequence", run.sequence, rule::Positive{});
  io.field("count", run.count);
  io.optional("traceparents", run.traces);
  io.body(run.commands);
  io.check(check_commands, run);
}

void fields(auto& io, Is<RenewRequest> auto& renew) {
  io.field("sessions", renew.sessions);
  io.optional("only_asks", renew.only_asks);
}

void fields(auto& io, Is<AbortTransactionRequest> auto& request) {
  io.field("producer", request.producer);
  io.field("opened_at", request.opened_at);
}

void fields(auto& io, Is<TailRequest> auto& tail) {
  io.defaulted("from", tail.from);
  io.optional("limit", tail.limit);
  io.optional("follow", tail.follow);
  io.optional("local", tail.local);
  io.optional("text", tail.text);
  io.optional("details", tail.details);
}

void fields(auto& io, Is<ReadRequest> auto& read) {
  io.field("log", read.log);
  io.check(check_log_name, read.log);
  io.optional("log_id", read.log_id);
  io.optional("part", read.part);
  io.optional("from", read.from);
  io.optional("offsets", read.offsets, rule::Numbers{"a list of offsets"});
  io.optional("reader", read.reader, rule::AtMost{255});
  io.require(int{read.from.has_value()} + int{!read.offsets.empty()} + int{!read.reader.empty()} <= 1,
             "there is more than one of \"from\", \"offsets\" and \"reader\"", "send one of them, or none");
  io.optional("limit", read.limit);
  io.optional("follow", read.follow);
  io.optional("local", read.local);
  io.optional("uncommitted", read.uncommitted);
}

void fields(auto& io, Is<RemoveRequest, MoveLeaderRequest> auto& request) {
  io.field("member", request.member, rule::Positive{});
}

void fields(auto& io, Is<RevokeRequest> auto& revoke) {
  io.field("name", revoke.name);
  io.optional("secrets", revoke.secrets);
  io.optional("undo", revoke.undo);
}

void fields(auto& io, Is<PurgeRequest> auto& purge) {
  io.optional("topics", purge.topics);
  io.optional("files", purge.files);
}

void fields(auto& io, Is<VerifyBucketRequest> auto& verify) {
  io.optional("term", verify.term);
  io.optional("ticket", verify.ticket);
}

void fields(auto& io, Is<JobsRequest> auto& call) {
  io.field("action", call.action);
  if (call.action != JobsRequest::Action::await_idle) {
    io.field("log", call.topic);
    io.check(check_log_name, call.topic);
  }
  io.optional("limit", call.limit, rule::AtMost{jobs_per_call_max});
  io.optional("wait_ms", call.wait_ms, rule::AtMost{job_wait_ms_max});
  io.optional("receipts", call.receipts);
  io.require(call.receipts.size() <= jobs_per_call_max, "there are more than 100 receipts",
             "send several requests");
  io.optional("reason", call.reason);
  io.require(call.reason.size() <= job_reason_bytes_max, "the reason has more than 256 bytes", "shorten it");
  io.optional("delay_ms", call.delay_ms);
  io.require(call.delay_ms.value_or(0) <= job_delay_ms_max, "the delay is longer than an hour", "shorten it");
  io.optional("unstarted", call.is_unstarted);
  io.optional("holder", call.holder);
  io.optional("later_logs", call.later_topics);
  io.require(call.later_topics.size() < topics_per_take_max &&
                 std::ranges::all_of(call.later_topics, [](const auto& name) { return is_log_name(name); }),
             "\"later_logs\" is not a list of up to 7 topic names", "list fewer or other topics");
  io.body(call.group);
  io.require(command::is_group_name(call.group.text()), "the body is not the name of a group",
             "the name of a group has 1 to 255 bytes");
}

void fields(auto& io, Is<BackupRequest> auto& backup) {
  if (io.has("level", backup.level != BackupRequest().level)) io.field("level", backup.level);
  // An empty copy sends neither of the next two fields, and any other sends both.
  const bool has_entries = backup.after > 0;
  if (!io.has("after", has_entries) && !io.has("ballot", has_entries)) return;
  io.field("after", backup.after, rule::Positive{});
  io.object("ballot", backup.ballot);
}

template <typename Io>
void fields(Io& io, Is<ArticleNode> auto& node) {
  if constexpr (Io::reads) {
    node.node_id = io.scalar("nodeId", article_id_bytes_max);
  } else {
    io.raw("nodeId", node.node_id.empty() ? "0" : node.node_id);
  }
  io.field("nodeIpAddr", node.ip_address);
  io.field("port", node.port);
}

void fields(auto& io, Is<ArticlePacket> auto& article) {
  io.field("source", article.source);
  io.field("dest", article.dest);
  io.field("message", article.message);
}

std::span<const PacketRow> request_rows() {
  static constexpr std::array rows = {
      packet_row<LeaderRequest>("leader"),
      packet_row<StatusRequest>("status"),
      packet_row<MembersRequest>("members"),
      packet_row<RegisterRequest>("register"),
      packet_row<AppendRequest>("append",
                                {.takes_body = true, .newer_type = append_to_type, .is_newer = needs_logs}),
      packet_row<ChangeLogRequest>("change-log"),
      packet_row<RunRequest>("run", {.takes_body = true}),
      packet_row<RenewRequest>("renew"),
      packet_row<AbortTransactionRequest>("abort-transaction"),
      packet_row<TailRequest>("tail"),
      packet_row<ReadRequest>("read"),
      packet_row<RemoveRequest>("remove"),
      packet_row<MoveLeaderRequest>("move-leader"),
      packet_row<RevokeRequest>("revoke"),
      packet_row<SnapshotRequest>("snapshot"),
      packet_row<PurgeRequest>("purge"),
      packet_row<VerifyBucketRequest>("verify-bucket"),
      packet_row<JobsRequest>("call-jobs", {.takes_body = true}),
      packet_row<BackupRequest>("backup"),
      packet_row<ArticlePacket>(""),  // the only packet without a "type"
  };
  return rows;
}

}  // namespace bellwether
