#include "producer/files/group_reader.hpp"

#include <algorithm>
#include <memory>

#include "base/checksum.hpp"
#include "client/line_cutter.hpp"
#include "protocol/text_lines.hpp"

namespace bellwether::producer::files {
namespace {

constexpr std::size_t growth = 8;  // of what is read at once, until it has a whole line

// A message has 4 bytes in front of it, so that the group is longer than its lines: this much for lines of no more than that.
constexpr std::size_t body_growth_max = 4;

// Messages with a key travel in a record batch, which has a header, and further fields for each message.
constexpr std::size_t batch_header_bytes_max = 64;
constexpr std::size_t record_fields_bytes_max = 32;

Result<Bytes> read(const OpenFile& file, std::uint64_t from, std::size_t bytes) {
  std::shared_ptr<std::byte[]> buffer(new std::byte[bytes]);
  const Result<std::size_t> read = file.read(from, std::span(buffer.get(), bytes));
  if (!read) return std::unexpected(read.error());
  const std::span<const std::byte> view(buffer.get(), *read);
  return Bytes(std::move(buffer), view);
}

// A hole in a file reads as zeros. It comes of a truncation under a writer that keeps its place, or of a power cut.
std::size_t zeros_in_front(std::string_view text) {
  return std::min(text.find_first_not_of('\0'), text.size());
}

std::uint64_t sum_of(const Bytes& bytes, std::uint64_t from) { return Checksum::of(bytes.span(), from); }

// The content of a file behind `used` bytes of what was read in front of and behind its former place.
Content moved(const Content& content, const Bytes& bytes, std::size_t known, std::uint64_t used) {
  const std::size_t end = known + used;
  const std::size_t tail = std::min(end, tail_bytes_max);
  return {content.place + used, content.head, fingerprint_of(bytes.span().subspan(end - tail, tail))};
}

}  // namespace

// Reads once more what stands in front of the place: a file that was truncated and filled again is noticed at once.
Result<std::optional<Piece>> GroupReader::next(const OpenFile& file, const Request& request) {
  const Content& content = request.content;
  const std::size_t known = content.tail.bytes;
  const std::uint64_t rest = request.size - content.place;
  for (std::size_t wanted = limits_.group_bytes;; wanted *= growth) {
    wanted = std::min(wanted, limits_.line_bytes + 2);
    const std::size_t bytes_max = std::min<std::uint64_t>(wanted, rest);
    const Result<Bytes> bytes = read(file, content.place - known, known + bytes_max);
    if (!bytes) return std::unexpected(bytes.error());
    const bool is_it =
        bytes->size() == known + bytes_max && fingerprint_of(bytes->span().first(known)) == content.tail;
    if (!is_it) return failure(std::errc::illegal_byte_sequence, "it was rewritten");
    const auto other = content.place == 0 ? other_encoding_of(bytes->text()) : std::nullopt;
    if (other)
      return failure(std::errc::not_supported, "is not shipped: " + other->what + "; " + other->hint);
    const bool is_whole = bytes_max == rest;
    Piece piece = cut(request, *bytes, known, is_whole && request.takes_last_line);
    if (piece.content.place > content.place) return piece;
    if (is_whole) return std::nullopt;
  }
}

Piece GroupReader::cut(const Request& request, const Bytes& bytes, std::size_t known, bool is_whole) {
  Piece piece;
  piece.from = request.content.place;
  const Bytes news = bytes.slice(known, bytes.size() - known);
  std::uint64_t used = 0;
  if (request.is_inside_line) {
    const auto newline = news.text().find('\n');
    piece.is_inside_line = newline == std::string_view::npos;
    used = piece.is_inside_line ? news.size() : newline + 1;
    piece.content = moved(request.content, bytes, known, used);
    return piece;
  }
  const std::size_t body_bytes_max = body_growth_max * limits_.group_bytes;
  client::LineCutter cutter(line_bytes_max(request.origin, request.key_bytes));
  cutter.add(news);
  const auto take_lines = [&] {
    while (builder_.count() < request.lines_max) {
      const auto line = cutter.front();
      if (!line || (!builder_.empty() && builder_.bytes() + line->size() > body_bytes_max)) break;
      const std::size_t keys_bytes = builder_.count() * (request.key_bytes + record_fields_bytes_max);
      if (request.key_bytes > 0 && keys_bytes > limits_.group_bytes) break;
      add_line(request.origin, *line, piece.from);
      cutter.pop();
    }
  };
  take_lines();
  // The request ends with the file's data, so these zeros are a gap. They are skipped when they are in the way.
  if (builder_.empty() && (is_whole || cutter.is_too_long()) && news.text().starts_with('\0')) {
    piece.content = moved(request.content, bytes, known, zeros_in_front(news.text()));
    return piece;
  }
  if (builder_.empty() && is_whole && !cutter.is_too_long()) {
    cutter.end();
    take_lines();
  }
  used = cutter.used();
  if (builder_.empty() && cutter.is_too_long()) {
    piece.begins_long_line = piece.is_inside_line = true;
    used = 1;  // its end is looked for from there
  }
  piece.lines = builder_.count();
  if (piece.lines > 0) piece.messages = builder_.take();
  piece.sum = sum_of(news.slice(0, used), piece.from);
  piece.content = moved(request.content, bytes, known, used);
  return piece;
}

Result<std::optional<Bytes>> GroupReader::again(const OpenFile& file, const GroupRecord& group) {
  const Result<Bytes> bytes = read(file, group.from, group.to - group.from);
  if (!bytes) return std::unexpected(bytes.error());
  if (bytes->size() != group.to - group.from || sum_of(*bytes, group.from) != group.sum) return std::nullopt;
  client::LineCutter cutter(line_bytes_max(group.origin, group.message_key.size()));
  cutter.add(*bytes);
  for (int part = 0; part < 2; ++part) {
    while (const auto line = cutter.front()) {
      add_line(group.origin, *line, group.from);
      cutter.pop();
    }
    cutter.end();  // the last line of a complete file may have no newline
  }
  const bool is_same_group = builder_.count() == group.lines;
  Bytes messages = builder_.take();
  if (!is_same_group) return std::nullopt;
  return messages;
}

std::size_t GroupReader::line_bytes_max(std::string_view origin, std::size_t key_bytes) const {
  const std::size_t for_key =
      key_bytes == 0 ? 0 : key_bytes + record_fields_bytes_max + batch_header_bytes_max;
  return limits_.line_bytes - std::min(limits_.line_bytes, origin.size() + for_key);
}

void GroupReader::add_line(std::string_view origin, std::string_view line, std::uint64_t group_from) {
  const bool is_first = group_from == 0 && builder_.empty();
  line.remove_prefix(zeros_in_front(line));
  const std::string_view text = message_in_line(line, is_first ? LinePlace::first : LinePlace::later);
  if (origin.empty()) return builder_.add(text);
  builder_.add(message_.assign(origin).append(text));
}

}  // namespace bellwether::producer::files
