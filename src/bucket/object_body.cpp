#include "bucket/object_body.hpp"

#include "base/checksum.hpp"
#include "protocol/limits.hpp"
#include "state/tables.hpp"
#include "storage/archive/chunk.hpp"

namespace bellwether::bucket {
namespace {

constexpr std::uint32_t object_format = 1;
constexpr std::uint8_t entries_kind = 1;
constexpr std::uint8_t chunk_kind = 2;
constexpr std::uint8_t snapshot_kind = 3;

std::uint64_t section_seed(const ObjectId& id, std::size_t position) { return (id[0] ^ id[1]) + position; }

void put_ballot(FieldWriter& out, const Ballot& ballot) {
  out.put_all(ballot.round, ballot.priority, number(ballot.id));
}

Ballot take_ballot(FieldReader& in) {
  return {in.take<std::uint64_t>(), in.take<std::uint32_t>(), NodeId{in.take<std::uint64_t>()}};
}

std::string header_section(const ObjectId& id, std::uint32_t sections, const ObjectHeader& header) {
  FieldWriter out;
  out.put_all(object_format, sections, header.level, static_cast<std::uint8_t>(header.is_secured));
  put_ballot(out, header.ballot);
  out.put_all(header.witness, header.witness_sum);
  return storage::seal_section(out.bytes(), section_seed(id, 0));
}

Result<Message> decode_entries(Index previous, Bytes bytes) {
  EntryRange range{previous, {}, previous + 1, {}};
  for (; !bytes.empty(); ++range.end) {
    auto entry = parse_entry(range.end, bytes);
    if (!entry) return failure(damaged, entry.error().what);
    bytes = bytes.slice((*entry)->encoded_bytes, bytes.size() - (*entry)->encoded_bytes);
    range.items.push_back(*std::move(entry));
  }
  return Entries{std::move(range)};
}

Result<Message> decode_part(const Bytes& section) {
  FieldReader in(section.span());
  const auto rest = [&] { return section.slice(section.size() - in.left(), in.left()); };
  const auto kind = in.take<std::uint8_t>();
  if (kind == chunk_kind) return Archived{rest()};
  const auto index = in.take<Index>();
  if (kind == entries_kind) return decode_entries(index, rest());
  SnapshotChunk part;
  part.of = {index, take_ballot(in), in.take<std::uint64_t>()};
  part.position = in.take<std::uint64_t>();
  part.bytes = rest();
  if (kind != snapshot_kind || in.has_run_over() || part.of.total > limits::snapshot_bytes_max)
    return failure(damaged, "a section is malformed");
  return part;
}

}  // namespace

Result<void> ChainEnd::add(const Message& part) {
  const auto misplaced = [this] {
    return failure(damaged, "its contents do not follow entry " + std::to_string(last()));
  };
  if (const auto* entries = std::get_if<Entries>(&part)) {
    if (entries->entries.items.empty() || !order_.add_entries(entries->entries)) return misplaced();
    ballot_ = entries->entries.items.back()->ballot;
  } else if (const auto* archived = std::get_if<Archived>(&part)) {
    const auto chunk = storage::decode_chunk(archived->chunk);
    if (!chunk || !order_.add_chunk(chunk->from, chunk->to)) return misplaced();
    if (has_restore_point_ && chunk->cut.index > chunk->from)
      return failure(std::errc::result_out_of_range,
                     "--retain-bytes or --retain-age has deleted messages that it lacks");
    ballot_ = storage::ballot_in(chunk->ballots, chunk->to).value_or(Ballot());
  } else {
    const auto* snapshot = std::get_if<SnapshotChunk>(&part);
    if (snapshot == nullptr || !order_.add_snapshot_part(*snapshot)) return misplaced();
    ballot_ = snapshot->of.last_ballot;
  }
  return {};
}

bool ChainEnd::end_run() {
  has_restore_point_ = true;
  return order_.is_after_entry();
}

Ending ChainEnd::ending() const {
  if (order_.is_in_snapshot()) return Ending::snapshot;
  return order_.is_after_entry() ? Ending::entry : Ending::chunk;
}

BodyWriter::BodyWriter(const ObjectId& id) : id_(id), bytes_(header_section(id, 0, {})) {}

void BodyWriter::add(const Message& part) {
  // Reserved pages take no memory until they are written, and a large body then never moves.
  if (bytes_.size() >= limits::mib) bytes_.reserve(object_bytes_max);
  const std::size_t position = bytes_.size();
  FieldWriter out(std::move(bytes_));
  out.put(std::uint32_t{0});
  std::vector<Bytes> payload;
  if (const auto* entries = std::get_if<Entries>(&part)) {
    out.put_all(entries_kind, entries->entries.previous);
    for (const EntryPtr& entry : entries->entries.items)
      payload.insert(payload.end(), entry->encoded.begin(), entry->encoded.end());
  } else if (const auto* snapshot = std::get_if<SnapshotChunk>(&part)) {
    out.put_all(snapshot_kind, snapshot->of.index);
    put_ballot(out, snapshot->of.last_ballot);
    out.put_all(snapshot->of.total, snapshot->position);
    payload.push_back(snapshot->bytes);
  } else {
    out.put(chunk_kind);
    payload.push_back(std::get<Archived>(part).chunk);
  }
  bytes_ = out.take();
  for (const Bytes& bytes : payload) bytes_ += bytes.text();

  // storage::seal_section() would copy the payload twice more.
  FieldWriter sealed(std::move(bytes_));
  const auto section = storage::piece_of(sealed.bytes()).subspan(position + sizeof(std::uint32_t));
  sealed.overwrite(position, static_cast<std::uint32_t>(section.size()));
  sealed.put(Checksum::of(section, section_seed(id_, position)));
  bytes_ = sealed.take();
  ++sections_;
}

std::string BodyWriter::finish(const ObjectHeader& header) {
  const std::string first = header_section(id_, sections_, header);
  return std::move(bytes_.replace(0, first.size(), first));
}

Result<void> ObjectBody::for_each_part(const std::function<Result<void>(const Message&)>& visit) const {
  for (const Bytes& section : sections) {
    if (auto visited = decode_part(section).and_then(visit); !visited) return visited;
  }
  return {};
}

Result<ObjectBody> decode_body(const ObjectId& id, const Bytes& bytes) {
  ObjectBody body;
  for (std::size_t at = 0; at < bytes.size() || at == 0;) {
    const std::size_t size =
        FieldReader(bytes.span().subspan(at)).take<std::uint32_t>() + storage::section_overhead_bytes;
    auto section =
        storage::open_section(bytes.slice(at, std::min(size, bytes.size() - at)), section_seed(id, at));
    if (!section) return failure(damaged, "the checksum at byte " + std::to_string(at) + " is wrong");
    body.sections.push_back(*std::move(section));
    at += size;
  }
  FieldReader in(body.sections.front().span());
  const auto format = in.take<std::uint32_t>();
  const auto sections = in.take<std::uint32_t>();
  body.header = {in.take<std::uint32_t>(), in.take<std::uint8_t>() != 0, take_ballot(in), in.take<Index>(),
                 in.take<std::uint64_t>()};
  if (format > object_format || body.header.level > state::newest_level)
    return failure(std::errc::not_supported, "a later release has written the backup; upgrade this program");
  if (!in.complete() || sections != body.sections.size()) return failure(damaged, "its end is missing");
  body.sections.erase(body.sections.begin());
  return body;
}

}  // namespace bellwether::bucket
