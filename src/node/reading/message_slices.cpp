#include "node/reading/message_slices.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/little_endian.hpp"

namespace bellwether::node {
namespace {

constexpr std::size_t prefix_bytes = 4;

// Returns the pieces of the entry that hold its groups of `messages`, without the first `position` bytes of those.
std::vector<Bytes> message_pieces(const Entry& entry, std::size_t position) {
  std::vector<Bytes> pieces;
  auto piece = entry.encoded.begin();
  std::size_t piece_begin = 0;
  const auto take = [&](std::size_t begin, std::size_t end) {
    const std::size_t skipped = std::min(position, end - begin);
    position -= skipped;
    for (begin += skipped; begin < end; begin += pieces.back().size()) {
      while (begin >= piece_begin + piece->size()) piece_begin += piece++->size();
      pieces.push_back(piece->slice(begin - piece_begin, std::min(end, piece_begin + piece->size()) - begin));
    }
  };
  // Groups of `messages` that stand side by side are taken as one.
  const auto& batch = std::get<Batch>(entry.content);
  std::size_t begin = messages_position(batch);
  std::size_t end = begin;
  for (const Group& group : batch.groups) {
    if (group.part != messages_part) take(std::exchange(begin, end + group.bytes), end);
    end += group.bytes;
  }
  take(begin, end);
  return pieces;
}

// Bytes of the message at `at`, its prefix included; none: the piece ends within it.
std::optional<std::size_t> message_size(const Bytes& piece, std::size_t at) {
  if (piece.size() - at < prefix_bytes) return std::nullopt;
  const auto size = prefix_bytes + load_little_endian<std::uint32_t>(piece.data() + at);
  return size <= piece.size() - at ? std::optional(size) : std::nullopt;
}

// What one piece contributes to a slice; false: a message crosses the piece's end.
class Slicer {
 public:
  Slicer(std::uint32_t skip, std::uint32_t count_max, std::size_t bytes_max, MessagePlace known)
      : skip_(skip - known.number), count_max_(count_max), bytes_max_(bytes_max) {
    slice_.end = known;
  }

  bool take_from(const Bytes& piece) {
    std::size_t at = 0;
    std::size_t begin = 0;
    while (at < piece.size()) {
      const auto size = message_size(piece, at);
      if (!size) return false;
      if (skip_ > 0) {
        --skip_;
        begin = at + *size;
      } else {
        count(*size);
      }
      if (full_) break;
      at += *size;
      ++slice_.end.number;
    }
    slice_.end.position += at;
    if (at > begin) slice_.body.push_back(piece.slice(begin, at - begin));
    return true;
  }
  bool full() const { return full_; }
  MessageSlice take() { return std::move(slice_); }

 private:
  void count(std::size_t size) {
    full_ = slice_.count == count_max_ || (slice_.count > 0 && slice_.bytes + size > bytes_max_);
    if (full_) return;
    ++slice_.count;
    slice_.bytes += size;
  }

  std::uint32_t skip_;
  std::uint32_t count_max_;
  std::size_t bytes_max_;
  bool full_ = false;
  MessageSlice slice_;
};

std::optional<MessageSlice> slice_pieces(const std::vector<Bytes>& pieces, Slicer slicer) {
  for (const auto& piece : pieces) {
    if (!slicer.take_from(piece)) return std::nullopt;
    if (slicer.full()) break;
  }
  return slicer.take();
}

}  // namespace

MessageSlice slice_messages(const Entry& entry, std::uint32_t skip, std::uint32_t count_max,
                            std::size_t bytes_max, MessagePlace known) {
  if (!std::holds_alternative<Batch>(entry.content)) return {};
  const Slicer slicer(skip, count_max, bytes_max, known);
  const std::vector<Bytes> pieces = message_pieces(entry, known.position);
  if (auto slice = slice_pieces(pieces, slicer)) return *std::move(slice);
  std::string joined;
  for (const Bytes& piece : pieces) joined += piece.text();
  return slice_pieces({Bytes::of(std::move(joined))}, slicer).value_or(MessageSlice{});
}

MessageSlice slice_messages(const std::vector<Bytes>& pieces, std::uint32_t skip, std::uint32_t count_max,
                            std::size_t bytes_max) {
  return slice_pieces(pieces, Slicer(skip, count_max, bytes_max, {})).value_or(MessageSlice{});
}

void for_each_message(const std::vector<Bytes>& body, const std::function<void(std::string_view)>& visit) {
  for (const auto& piece : body) {
    std::size_t at = 0;
    while (const auto size = at < piece.size() ? message_size(piece, at) : std::nullopt) {
      visit(piece.text().substr(at + prefix_bytes, *size - prefix_bytes));
      at += *size;
    }
  }
}

}  // namespace bellwether::node
