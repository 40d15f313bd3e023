#include "protocol/codec.hpp"

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "base/assert.hpp"
#include "base/little_endian.hpp"
#include "protocol/codec_fields.hpp"
#include "protocol/codec_parts.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

constexpr std::size_t type_bytes_max = 64;  // an unknown one is quoted in the answer

PacketError error_of(std::string id, ErrorCode code, Problem problem) {
  PacketError error;
  error.id = std::move(id);
  error.answer.code = code;
  error.answer.message = std::move(problem.what);
  error.answer.hint = std::move(problem.hint);
  return error;
}

std::unexpected<PacketError> refusal(std::string id, ErrorCode code, Problem problem) {
  return std::unexpected(error_of(std::move(id), code, std::move(problem)));
}

constexpr std::size_t messages_place = std::variant_size_v<PacketVariant>;
using PacketRows = std::array<const PacketRow*, messages_place + std::variant_size_v<Message>>;

// Every kind of packet and of message has its row. The place of Message itself stays empty.
PacketRows rows_by_place() {
  PacketRows rows{};
  for (const auto part : {link_rows(), request_rows(), answer_rows(), message_rows()}) {
    for (const PacketRow& row : part) rows[row.place] = &row;
  }
  BELLWETHER_ASSERT(std::ranges::count(rows, nullptr) == 1);
  return rows;
}

const PacketRows& all_rows() {
  static const PacketRows rows = rows_by_place();
  return rows;
}

const PacketRow& row_of(const Packet& packet) {
  const auto* message = std::get_if<Message>(&packet);
  return *all_rows()[message == nullptr ? packet.index() : messages_place + message->index()];
}

// Returns nullptr if no packet has the type.
const PacketRow* row_of(std::string_view type, const JsonReader& in) {
  const PacketRow* found = nullptr;
  for (const PacketRow* row : all_rows()) {
    if (row == nullptr || (row->type != type && (row->is_newer == nullptr || row->newer_type != type)))
      continue;
    if (row->known_by.empty()) {
      found = row;
    } else if (in.has(row->known_by)) {
      return row;
    }
  }
  return found;
}

bool is_article(const JsonReader& in) { return !in.has("type") && in.has("source") && in.has("dest"); }

void check_body_size(JsonReader& in, const HeaderLine& header, const Bytes& body) {
  if (header.body_bytes == body.size()) return;
  in.fail("the body is not as long as \"bytes\" says", "count its bytes again");
}

// ---- the hot packets: only what stands in the body is left to be read, and may be wrong

Packet complete(JsonReader& in, const AppendLine& line, const Bytes& body) {
  check_messages(in, body.span(), line.count);
  return AppendRequest{line.producer, line.sequence, line.count, body};
}

Packet complete(JsonReader& in, const AppendToLine& line, const Bytes& body) {
  Packet packet = complete(in, line.append, body);
  std::get<AppendRequest>(packet).to = {std::string(line.name.data(), line.name_bytes), line.part, line.hash};
  return packet;
}

Packet complete(JsonReader& in, const AcceptLine& line, const Bytes& body) {
  Accept accept;
  accept.ballot = line.ballot;
  accept.decided = line.decided;
  accept.read = line.read;
  accept.entries = read_range(in, line.previous, line.previous_ballot, line.count, body);
  return Message{std::move(accept)};
}

Packet complete(JsonReader&, const Appended& appended, const Bytes&) { return appended; }
Packet complete(JsonReader&, const Accepted& accepted, const Bytes&) { return Message{accepted}; }

std::expected<Tagged, PacketError> decode_hot(const HeaderLine& header, const Bytes& body) {
  static const nlohmann::json no_fields = nlohmann::json::object();
  std::optional<Problem> problem;
  JsonReader in(no_fields, problem);
  check_body_size(in, header, body);
  Tagged tagged{header.id,
                std::visit([&](const auto& fields) { return complete(in, fields, body); }, *header.hot)};
  if (problem) return refusal(header.id, ErrorCode::bad_packet, *std::move(problem));
  return tagged;
}

}  // namespace

std::size_t EncodedPacket::bytes() const {
  return std::accumulate(body.begin(), body.end(), header.size(),
                         [](std::size_t sum, const Bytes& piece) { return sum + piece.size(); });
}

EncodedPacket encode(const Packet& packet, std::string_view id, std::string front) {
  const PacketRow& row = row_of(packet);
  const bool is_newer = row.is_newer != nullptr && row.is_newer(packet);
  PacketWriter out(is_newer ? row.newer_type : row.type, id, std::move(front));
  row.write(out, packet);
  return out.finish();
}

std::expected<HeaderLine, PacketError> read_header_line(std::string_view line, std::size_t body_bytes_max) {
  if (line.size() < limits::header_line_bytes_max) {
    auto hot = read_hot_line(line);
    if (hot && hot->body_bytes <= body_bytes_max)
      return HeaderLine{std::move(hot->id), hot->body_bytes, nullptr, std::move(hot->fields)};
  }
  return read_any_header_line(line, body_bytes_max);
}

std::expected<HeaderLine, PacketError> read_any_header_line(std::string_view line,
                                                            std::size_t body_bytes_max) {
  if (line.size() >= limits::header_line_bytes_max) return std::unexpected(line_too_long());
  auto fields = std::make_shared<JsonLine>();
  if (auto problem = parse_json_line(line, *fields))
    return refusal({}, ErrorCode::bad_packet, *std::move(problem));

  std::optional<Problem> problem;
  JsonReader in(fields->object, problem);
  std::string id = in.has("id") ? in.scalar("id", id_bytes_max) : std::string{};
  const std::uint64_t body_bytes = in.has("bytes") ? in.number("bytes") : 0;
  if (problem) return refusal(std::move(id), ErrorCode::bad_packet, *std::move(problem));
  if (body_bytes > body_bytes_max) {
    return refusal(std::move(id), ErrorCode::too_large,
                   {"a body of " + std::to_string(body_bytes) + " bytes is too large",
                    "send at most " + std::to_string(body_bytes_max) + " bytes in one packet"});
  }
  return HeaderLine{std::move(id), static_cast<std::size_t>(body_bytes), std::move(fields), std::nullopt};
}

PacketError line_too_long() {
  return error_of({}, ErrorCode::too_large,
                  {"the line is longer than " + std::to_string(limits::header_line_bytes_max) + " bytes",
                   "send a long message as a body: \"count\":1 and \"bytes\":N in the line, then a 4-byte "
                   "little-endian length and the message"});
}

std::expected<Tagged, PacketError> decode(const HeaderLine& header, Bytes body) {
  if (header.hot) return decode_hot(header, body);
  BELLWETHER_ASSERT(header.fields != nullptr);
  std::optional<Problem> problem;
  PacketReader in({header.fields->object, problem}, body);
  const std::string type = is_article(in) ? std::string{} : in.text("type", type_bytes_max);
  if (problem) return refusal(header.id, ErrorCode::bad_packet, *std::move(problem));

  // The article's row has an empty type, which no line may name.
  const PacketRow* row = type.empty() && !is_article(in) ? nullptr : row_of(type, in);
  if (row == nullptr) {
    return refusal(header.id, ErrorCode::unknown_type,
                   {"no packet has the type \"" + type + '"', "docs/internals/protocol.md lists the types"});
  }
  check_body_size(in, header, body);
  if (!body.empty() && !row->takes_body)
    in.fail("this packet takes no body", "leave \"bytes\" and the body out");
  Packet packet = row->read(in);
  if (problem) return refusal(header.id, ErrorCode::bad_packet, *std::move(problem));
  return Tagged{header.id, std::move(packet)};
}

std::expected<Tagged, PacketError> decode(std::string_view line, Bytes body) {
  const auto header = read_header_line(line, limits::peer_body_bytes_max);
  if (!header) return std::unexpected(header.error());
  return decode(*header, std::move(body));
}

// ---- what several packets share

void PacketWriter::body(const Bytes& piece) {
  if (piece.empty()) return;
  body_bytes_ += piece.size();
  body_.push_back(piece);
}

void PacketWriter::body(const std::vector<Bytes>& pieces) {
  for (const Bytes& piece : pieces) body(piece);
}

EncodedPacket PacketWriter::finish() {
  if (!body_.empty()) number("bytes", body_bytes_);
  close_object();
  return {take_line(), std::move(body_)};
}

std::optional<std::uint64_t> count_messages(std::span<const std::byte> bytes) {
  constexpr std::size_t prefix = sizeof(std::uint32_t);
  std::uint64_t found = 0;
  while (bytes.size() >= prefix) {
    const std::size_t size = prefix + load_little_endian<std::uint32_t>(bytes.data());
    if (size > bytes.size()) break;
    bytes = bytes.subspan(size);
    ++found;
  }
  return bytes.empty() ? std::optional(found) : std::nullopt;
}

void check_messages(JsonReader& in, std::span<const std::byte> body, std::uint32_t count) {
  if (count_messages(body) == count) return;
  in.fail("the body is not exactly " + std::to_string(count) + " messages (\"count\")",
          "send each message as a 4-byte little-endian length and its bytes, and nothing after the last");
}

}  // namespace bellwether
