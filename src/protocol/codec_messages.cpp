// What members say to each other (consensus.md section 3): the short names of its table, ballots as lists,
// entries in the body with "prev", "pb" and "n" in the line.
#include <array>
#include <limits>

#include "base/assert.hpp"
#include "protocol/codec_fields.hpp"
#include "protocol/codec_parts.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

// Whether each group's messages are as many and as long as it says: else no reader could cut them apart.
bool has_its_messages(const Entry& entry) {
  const auto* batch = std::get_if<Batch>(&entry.content);
  if (batch == nullptr) return true;
  const Bytes messages = messages_of(entry);
  std::size_t at = 0;
  for (const Group& group : batch->groups) {
    if (!group.is_record_batch && count_messages(messages.span().subspan(at, group.bytes)) != group.count)
      return false;
    at += group.bytes;
  }
  return true;
}

// As many entries as the body can hold; "n" is what the sender says.
void read_entries(JsonReader& in, const Bytes& body, std::uint64_t count, EntryRange& range) {
  std::size_t at = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    auto entry = parse_entry(range.previous + 1 + i, body.slice(at, body.size() - at));
    if (!entry) return in.fail(entry.error().what, "send the entries as the leader made them, in order");
    if (!has_its_messages(**entry)) {
      return in.fail("entry " + std::to_string(range.previous + 1 + i) + ": its messages do not add up",
                     "send the entries as the leader made them, in order");
    }
    at += (*entry)->encoded_bytes;
    range.items.push_back(*std::move(entry));
  }
  if (at != body.size()) in.fail("there is more in the body than \"n\" entries", "send exactly that many");
}

void check_total(PacketReader& in, const SnapshotName& name) {
  if (name.total <= limits::snapshot_bytes_max) return;
  in.fail("a snapshot of " + std::to_string(name.total) + " bytes is too large",
          "no state is larger than " + std::to_string(limits::snapshot_bytes_max) + " bytes");
}

// Prepare, Promise, Pull and Mismatch all say where the sender's log ends and what of it is decided.
void log_end(auto& io, auto& message) {
  io.field("b", message.ballot);
  io.field("lb", message.last_ballot);
  io.field("last", message.last);
  io.field("dec", message.decided);
}

}  // namespace

EntryRange read_range(JsonReader& in, Index previous, Ballot previous_ballot, std::uint64_t count,
                      const Bytes& body) {
  EntryRange range;
  range.previous = previous;
  range.previous_ballot = previous_ballot;
  if (count > body.size() / entry_header_bytes)
    in.fail("\"n\" is more than the body holds", "send all entries");
  if (previous > std::numeric_limits<Index>::max() - count - 1)
    in.wrong_type("prev", "the index of an entry");
  if (in.failed()) return range;
  read_entries(in, body, count, range);
  range.end = range.previous + 1 + range.items.size();
  return range;
}

// ---- parts of messages

template <typename Io>
void fields(Io& io, Is<EntryRange> auto& range) {
  std::uint64_t count = range.items.size();
  io.field("prev", range.previous);
  io.field("pb", range.previous_ballot);
  io.field("n", count);
  if constexpr (Io::reads) {
    range = read_range(io, range.previous, range.previous_ballot, count, io.body());
  } else {
    BELLWETHER_ASSERT(range.end > range.previous);
    BELLWETHER_ASSERT(range.items.size() == range.end - range.previous - 1);
    for (const EntryPtr& entry : range.items) io.body(entry->encoded);
  }
}

void fields(auto& io, Is<SnapshotName> auto& name) {
  io.field("idx", name.index, rule::Positive{});
  io.field("ib", name.last_ballot);
  io.field("total", name.total, rule::Positive{});
  io.check(check_total, name);
}

void fields(auto& io, Is<SnapshotPosition> auto& held) {
  io.field("idx", held.index, rule::Positive{});
  io.field("pos", held.position);
}

void fields(auto& io, Is<EntryName> auto& name) {
  io.field("idx", name.index, rule::Positive{});
  io.field("ib", name.ballot);
}

void fields(auto& io, Is<LogMemory> auto& memory) {
  io.field("lb", memory.last_ballot);
  io.field("last", memory.last);
  io.field("voters", memory.voters, rule::Numbers{"a list of node ids"});
}

// ---- messages

void fields(auto& io, Is<HeartbeatRequest> auto& request) {
  io.field("r", request.round);
  io.optional("lost", request.lost);
  io.optional("sure", request.sure);
  io.optional("doubt", request.in_doubt);
  io.optional("stops", request.stops);
  io.optional("free", request.report.free_for_messages_bytes);
  io.optional("filling", request.report.is_disk_nearly_full);
  io.optional("overdue", request.report.overdue_compactions);
  io.optional("backup", request.report.restore_point_index);
  io.optional("backup_ms", request.report.restore_point_ms);
  io.optional("backup_bytes", request.report.restore_point_bytes);
  io.optional("backup_problem", request.report.backup_problem);
  io.optional("paced_by", request.report.paced_by);
  io.optional("scarce", request.report.is_space_scarce);
  io.optional("foreign", request.report.foreign_bytes);
  io.optional("clock_ms", request.report.clock_ms);
  io.optional("secrets", request.report.secrets);
  io.optional("logins", request.report.logins);
  io.optional("uplink", request.report.full_uplink_rate);
}

void fields(auto& io, Is<HeartbeatReply> auto& reply) {
  io.field("r", reply.round);
  io.field("b", reply.ballot);
  io.field("ldr", reply.leader);
  io.field("happy", reply.happy);
  io.field("qc", reply.quorum_connected);
  io.field("last", reply.last);
  io.field("prio", reply.priority);
  io.field("room", reply.room);
  io.optional("kept", reply.has_kept_space);
  io.optional("told", reply.told);
  io.optional("other", reply.other);
  io.optional("mem", reply.memory);
  io.optional("clock", reply.clock_ms);
  io.optional("sync", reply.in_sync_from);
}

void fields(auto& io, Is<Prepare, Mismatch> auto& message) { log_end(io, message); }

template <typename Io>
void fields(Io& io, Is<Promise> auto& promise) {
  log_end(io, promise);
  if constexpr (Io::reads) {
    if (!io.has("prev"))
      return io.require(io.body().empty(), "there is a body and no \"prev\"",
                        "say which entries the body holds");
    promise.missing.emplace();
  }
  if (promise.missing) fields(io, *promise.missing);
  io.optional("snap", promise.snapshot);
}

void fields(auto& io, Is<Pull> auto& pull) {
  log_end(io, pull);
  io.optional("sp", pull.snapshot);
}

void fields(auto& io, Is<Suffix> auto& suffix) {
  io.field("b", suffix.ballot);
  fields(io, suffix.entries);
  io.optional("snap", suffix.snapshot);
}

void fields(auto& io, Is<Accept> auto& accept) {
  io.field("b", accept.ballot);
  io.field("dec", accept.decided);
  io.field("rd", accept.read);
  fields(io, accept.entries);
}

void fields(auto& io, Is<Accepted> auto& accepted) {
  io.field("b", accepted.ballot);
  io.field("m", accepted.durable_match);
  io.field("g", accepted.match);
  io.field("rd", accepted.read);
  io.optional("sp", accepted.snapshot);
  io.optional("full", accepted.is_full);
  io.optional("kept", accepted.has_kept_space);
}

template <typename Io>
void fields(Io& io, Is<SnapshotChunk> auto& chunk) {
  io.field("b", chunk.ballot);
  fields(io, chunk.of);
  io.field("pos", chunk.position);
  io.field("dec", chunk.decided);
  io.field("rd", chunk.read);
  io.optional("archive", chunk.has_archive);
  io.body(chunk.bytes);
  const bool fits = chunk.position <= chunk.of.total && chunk.bytes.size() <= chunk.of.total - chunk.position;
  io.require(fits, "\"pos\" and the body reach beyond \"total\"",
             "send the bytes of the state, and none after them");
  if constexpr (!Io::reads) BELLWETHER_ASSERT(fits);
}

void fields(auto& io, Is<Nack> auto& nack) {
  io.field("b", nack.ballot);
  io.field("p", nack.promised);
}

void fields(auto& io, Is<TakeOver> auto& take_over) { io.field("b", take_over.ballot); }

void fields(auto& io, Is<ReadIndexRequest> auto& request) { io.field("request", request.request); }

void fields(auto& io, Is<ReadIndexReply> auto& reply) {
  io.field("request", reply.request);
  io.field("idx", reply.index);
}

void fields(auto& io, Is<Fetch> auto& fetch) {
  io.field("from", fetch.first, rule::Positive{});
  io.field("to", fetch.last, rule::Positive{});
  io.require(fetch.first <= fetch.last, "\"to\" is before \"from\"", "name at least one entry");
}

void fields(auto& io, Is<Entries> auto& entries) { fields(io, entries.entries); }

void fields(auto& io, Is<FetchArchive> auto& fetch) {
  io.field("from", fetch.from);
  io.field("to", fetch.to);
  io.require(fetch.from <= fetch.to, "\"to\" is before \"from\"", "name a range of entries");
}

void fields(auto& io, Is<Archived> auto& archived) { io.body(archived.chunk); }

std::span<const PacketRow> message_rows() {
  static constexpr std::array rows = {
      packet_row<HeartbeatRequest>("hbreq"),
      packet_row<HeartbeatReply>("hbrep"),
      packet_row<Prepare>("prepare"),
      packet_row<Promise>("promise", {.takes_body = true}),
      packet_row<Pull>("pull"),
      packet_row<Suffix>("suffix", {.takes_body = true}),
      packet_row<Accept>("accept", {.takes_body = true}),
      packet_row<SnapshotChunk>("snapshot", {.takes_body = true, .known_by = "b"}),
      packet_row<Accepted>("accepted"),
      packet_row<Mismatch>("mismatch"),
      packet_row<Nack>("nack"),
      packet_row<TakeOver>("takeover"),
      packet_row<Removed>("removed"),
      packet_row<ReadIndexRequest>("readindex"),
      packet_row<ReadIndexReply>("readindex", {.known_by = "idx"}),
      packet_row<Fetch>("fetch"),
      packet_row<Entries>("entries", {.takes_body = true}),
      packet_row<FetchArchive>("fetcharchive"),
      packet_row<Archived>("archived", {.takes_body = true}),
  };
  return rows;
}

}  // namespace bellwether
