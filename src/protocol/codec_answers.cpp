// Answers to clients.
#include <algorithm>
#include <array>

#include "base/assert.hpp"
#include "protocol/codec_fields.hpp"
#include "protocol/codec_parts.hpp"
#include "protocol/limits.hpp"
#include "protocol/outcome.hpp"

namespace bellwether {
namespace {

// In the order of MemberRole.
constexpr std::array<std::string_view, 4> role_names = {"leader", "candidate", "follower", "learner"};
static_assert(role_names.size() == static_cast<std::size_t>(MemberRole::learner) + 1);

// To read a large body takes milliseconds (docs/internals/calm.md, CA1). The member that has asked does so on a worker, and finds out there
// whether the outcomes are whole.
void check_outcomes(PacketReader& in, const Ran& ran) {
  constexpr std::size_t checked_bytes_max = 64 * limits::kib;
  if (ran.outcomes.size() <= checked_bytes_max && !read_outcomes(ran.outcomes.span(), ran.count))
    in.fail("the body is not one outcome for each command", {});
}

void check_runs(PacketReader& in, const LogMessages& messages) {
  std::uint64_t count = 0;
  for (const MessageRun& run : messages.runs) count += run.count;
  if (count_messages(in.body().span()) != count)
    in.fail("the body is not as many messages as the \"runs\" have", {});
}

// An unknown leader is left out, and the reader takes null for the same.
void optional_leader(auto& io, auto& leader) {
  if (io.has("leader", leader.has_value())) io.nullable("leader", leader);
}

}  // namespace

// ---- values with a form of their own

void read_field(PacketReader& in, std::string_view name, MemberRole& role) {
  const auto found = std::ranges::find(role_names, in.text(name));
  in.expect(found != role_names.end(), name, "leader, candidate, follower or learner");
  role = static_cast<MemberRole>(found - role_names.begin());
}

void write_field(PacketWriter& out, std::string_view name, MemberRole role) {
  out.text(name, role_names[static_cast<std::size_t>(role)]);
}

void read_field(PacketReader& in, std::string_view name, ErrorCode& code) {
  const auto found = error_code_from(in.text(name));
  in.expect(found.has_value(), name, "an error code of the list in docs/internals/protocol.md");
  code = found.value_or(ErrorCode::bad_packet);
}

void write_field(PacketWriter& out, std::string_view name, ErrorCode code) {
  out.text(name, to_string(code));
}

void read_field(PacketReader& in, std::string_view name, std::vector<bool>& flags) {
  for (const std::uint64_t item : in.numbers(name, "a list of 1 and 0")) flags.push_back(item == 1);
}

// ---- packets

void fields(auto& io, Is<LeaderAnswer> auto& answer) {
  io.nullable("leader", answer.leader);
  io.object("ballot", answer.ballot);
}

void fields(auto& io, Is<Registered> auto& registered) {
  io.field("producer", registered.producer, rule::Positive{});
}

void fields(auto& io, Is<Appended> auto& appended) {
  io.nullable("offset", appended.offset);
  io.field("count", appended.count);
  io.optional("part", appended.part);
  io.optional("violations", appended.violations);
}

void fields(auto& io, Is<Ran> auto& ran) {
  io.field("count", ran.count);
  io.body(ran.outcomes);
  io.check(check_outcomes, ran);
}

void fields(auto& io, Is<Renewed> auto& renewed) {
  io.field("alive", renewed.are_alive);
  if (!io.has("left_ms", !renewed.left_ms.empty())) return;
  io.field("left_ms", renewed.left_ms, rule::Numbers{"a list of milliseconds"});
  io.expect(renewed.left_ms.size() == renewed.are_alive.size(), "left_ms",
            "a list of one time for each session");
}

template <typename Io>
void fields(Io& io, Is<Messages> auto& messages) {
  io.field("offset", messages.offset);
  io.field("count", messages.count);
  io.body(messages.body);
  if constexpr (Io::reads) {
    check_messages(io, io.body().span(), messages.count);
  } else {
    BELLWETHER_ASSERT(messages.times_ms.size() == messages.count);
    BELLWETHER_ASSERT(messages.count <= limits::messages_answer_count_max);
  }
  io.field("times", messages.times_ms, rule::Numbers{"a list of milliseconds"});
  io.expect(messages.times_ms.size() == messages.count, "times", "a list of one time for each message");
  io.optional("next", messages.next);
  optional_leader(io, messages.leader);
  io.optional("detailed", messages.is_detailed);
}

void fields(auto& io, Is<MessageRun> auto& run) {
  io.field("part", run.part);
  io.field("offset", run.offset);
  io.field("count", run.count);
  io.field("time", run.time_ms);
  io.optional("detailed", run.is_detailed);
}

void fields(auto& io, Is<LogMessages> auto& messages) {
  io.field("runs", messages.runs);
  io.body(messages.body);
  io.check(check_runs, messages);
}

void fields(auto& io, Is<TakenJob> auto& job) {
  io.field("attempt", job.attempt);
  io.field("receipt", job.receipt);
}

void fields(auto& io, Is<JobsAnswer> auto& answer) {
  io.field("lock_ms", answer.lock_ms);
  io.field("jobs", answer.jobs);
  io.optional("refused", answer.refused);
  io.optional("why", answer.why_refused);
  io.optional("log", answer.topic);
  fields(io, answer.messages);
}

void fields(auto& io, Is<ReadPlace> auto& place) {
  io.field("log_id", place.log_id);
  io.field("next", place.next, rule::Numbers{"a list of offsets"});
  optional_leader(io, place.leader);
  io.optional("end", place.end);
}

void fields(auto& io, Is<TextMessage> auto& message) {
  io.field("offset", message.offset);
  io.field("message", message.message);
}

void fields(auto& io, Is<End> auto& end) {
  io.field("next", end.next);
  io.field("reason", end.reason);
}

void fields(auto& io, Is<BackupAnswer> auto& answer) { io.field("upto", answer.upto); }

void fields(auto& io, Is<PurgeAnswer> auto& answer) {
  io.field("done", answer.is_done);
  io.field("index", answer.index);
  io.field("left", answer.left);
  io.optional("problem", answer.problem);
}

void fields(auto& io, Is<DiskStatus> auto& disk) {
  io.field("used_bytes", disk.used_bytes);
  io.field("dead_bytes", disk.dead_bytes);
  io.field("free_bytes", disk.free_bytes);
  io.field("kept_bytes", disk.kept_bytes);
  io.field("free_for_messages_bytes", disk.free_for_messages_bytes);
  io.optional("fastest_topic", disk.fastest_topic);
  io.optional("fastest_bytes_per_second", disk.fastest_bytes_per_second);
}

void fields(auto& io, Is<VerifyBucketAnswer> auto& answer) {
  io.field("term", answer.term);
  io.field("ticket", answer.ticket);
  io.field("done", answer.is_done);
  io.field("objects", answer.objects);
  io.field("read_bytes", answer.bytes);
  io.field("total_bytes", answer.total_bytes);
  io.optional("losses", answer.losses);
  io.optional("problem", answer.error);
}

void fields(auto& io, Is<BucketStatus> auto& bucket) {
  io.field("restore_point_ms", bucket.restore_point_ms);
  io.field("bytes", bucket.bytes);
  io.field("current", bucket.is_current);
  io.optional("error", bucket.error);
  io.optional("problems", bucket.problems);
}

void fields(auto& io, Is<MemberStatus> auto& member) {
  io.field("id", member.id);
  io.field("address", member.address, rule::Address{});
  io.field("vote", member.vote);
  io.field("leads", member.leads);
  io.field("priority", member.priority);
  io.field("reachable", member.reachable);
  io.field("unreachable_ms", member.unreachable_ms);
  io.nullable("lag", member.lag);
  io.defaulted("room", member.room);  // older releases omit it
  io.defaulted("learner", member.learner);
  io.optional("name", member.name);
  io.optional("round_trip_ms", member.round_trip_ms);
  io.optional("version", member.version);
  io.optional("free_for_messages_bytes", member.free_for_messages_bytes);
}

template <typename Io>
void fields(Io& io, Is<StatusAnswer> auto& answer) {
  // The node's id stands in "member", and in "id" as well unless the request has an id of its own.
  if constexpr (!Io::reads) {
    if (!io.has_id()) io.field("id", answer.id);
  }
  io.field("cluster", answer.cluster);
  io.field("member", answer.id);
  io.field("role", answer.role);
  io.nullable("leader", answer.leader);
  io.object("ballot", answer.ballot);
  io.field("decided", answer.decided);
  io.field("first_offset", answer.first_offset);
  io.field("next_offset", answer.next_offset);
  io.field("members", answer.members);
  io.optional("former", answer.former);
  io.optional("no_leader", answer.no_leader);
  io.optional("changes", answer.changes);
  io.optional("secrets", answer.secrets);
  io.optional("refused", answer.refused);
  io.optional("disk", answer.disk);
  io.optional("warnings", answer.warnings);
  io.optional("bucket", answer.bucket);
  io.optional("logins", answer.logins);
  io.optional("level", answer.level);
  io.optional("unused", answer.is_unused);
}

void fields(auto& io, Is<MembersAnswer> auto& answer) { io.field("members", answer.members); }

void fields(auto& io, Is<ErrorAnswer> auto& error) {
  io.field("code", error.code);
  io.field("message", error.message);
  io.optional("hint", error.hint);
  optional_leader(io, error.leader);
  io.optional("expected", error.expected);
  io.optional("first_offset", error.first_offset);
  io.optional("needed", error.needed);
  io.optional("answering", error.answering);
  io.optional("missing", error.missing);
  io.optional("recovered_as", error.recovered_as);
  io.optional("expired", error.expired);
  io.optional("offset", error.offset);
  io.optional("partition", error.partition);
}

std::span<const PacketRow> answer_rows() {
  static constexpr std::array rows = {
      packet_row<LeaderAnswer>("leader", {.known_by = "leader"}),
      packet_row<StatusAnswer>("status", {.known_by = "cluster"}),
      packet_row<MembersAnswer>("members", {.known_by = "members"}),
      packet_row<BackupAnswer>("backup", {.known_by = "upto"}),
      packet_row<PurgeAnswer>("purging"),
      packet_row<VerifyBucketAnswer>("verifying-bucket"),
      packet_row<Registered>("registered"),
      packet_row<Appended>("appended"),
      packet_row<Ran>("ran", {.takes_body = true}),
      packet_row<Renewed>("renewed"),
      packet_row<Messages>("messages", {.takes_body = true}),
      packet_row<LogMessages>("log-messages", {.takes_body = true}),
      packet_row<JobsAnswer>("jobs", {.takes_body = true}),
      packet_row<ReadPlace>("place"),
      packet_row<TextMessage>("message"),
      packet_row<End>("end"),
      packet_row<Done>("done"),
      packet_row<ErrorAnswer>("error"),
  };
  return rows;
}

}  // namespace bellwether
