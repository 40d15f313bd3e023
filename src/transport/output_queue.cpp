#include "transport/output_queue.hpp"

#include <algorithm>
#include <utility>

#include "transport/limits.hpp"

namespace bellwether::transport {
namespace {

constexpr std::size_t pieces_per_write_max = 64;       // Asio gathers no more in one system call
constexpr std::size_t copied_piece_bytes = 64 * 1024;  // a piece of our own grows up to about that
constexpr std::size_t copied_body_bytes_max = 512;     // a body so small costs less to copy than to gather
constexpr std::size_t usual_line_bytes = 120;

}  // namespace

const void* OutputQueue::Piece::data() const {
  return text.empty() ? static_cast<const void*>(shared.data()) : text.data();
}

void OutputQueue::push(EncodedPacket packet) {
  push_copy(packet.header);
  push_body(std::move(packet.body));
}

void OutputQueue::push(const Packet& packet, std::string_view id) {
  std::string& text = growing(usual_line_bytes);
  const std::size_t before = text.size();
  EncodedPacket encoded = encode(packet, id, std::move(text));
  text = std::move(encoded.header);
  bytes_ += text.size() - before;
  push_body(std::move(encoded.body));
}

void OutputQueue::push_body(std::vector<Bytes> body) {
  const auto is_large = [](const Bytes& part) { return part.size() > copied_body_bytes_max; };
  bool follows_large = false;
  for (std::size_t at = 0; at < body.size(); ++at) {
    Bytes& part = body[at];
    // A small part between two large ones, such as the head of a batch, would be a piece of its own even as a copy.
    const bool stands_alone =
        std::exchange(follows_large, is_large(part)) && at + 1 < body.size() && is_large(body[at + 1]);
    if (part.empty()) continue;
    if (!is_large(part) && !stands_alone) {
      push_copy(part.text());
      continue;
    }
    bytes_ += part.size();
    pieces_.push_back(Piece{{}, std::move(part)});
  }
}

void OutputQueue::push_copy(std::string_view text) {
  growing(text.size()) += text;
  bytes_ += text.size();
}

std::string& OutputQueue::growing(std::size_t bytes) {
  const bool may_grow = pieces_.size() > taken_ && !pieces_.back().text.empty() &&
                        pieces_.back().text.size() + bytes <= copied_piece_bytes;
  if (!may_grow) pieces_.emplace_back();
  return pieces_.back().text;
}

std::span<const asio::const_buffer> OutputQueue::take_buffers() {
  buffers_.clear();
  const std::size_t pieces = std::min(pieces_.size(), pieces_per_write_max);
  std::size_t room = moved_at_once_bytes_max;
  for (taken_ = 0; taken_ < pieces && room > 0; ++taken_) {
    asio::const_buffer piece(pieces_[taken_].data(), pieces_[taken_].size());
    if (taken_ == 0) piece += front_written_;
    room -= buffers_.emplace_back(asio::buffer(piece, room)).size();
  }
  return buffers_;
}

void OutputQueue::written(std::size_t bytes) {
  BELLWETHER_ASSERT(bytes <= bytes_);
  bytes_ -= bytes;
  front_written_ += bytes;
  while (!pieces_.empty() && front_written_ >= pieces_.front().size()) {
    front_written_ -= pieces_.front().size();
    pieces_.pop_front();
  }
  taken_ = 0;
}

}  // namespace bellwether::transport
