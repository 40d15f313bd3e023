#include "api/grpc/byte_queue.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace bellwether::grpc {
namespace {

constexpr std::size_t copied_bytes_max = 2048;         // to copy a larger piece costs more than to share it
constexpr std::size_t copied_piece_bytes = 64 * 1024;  // a piece of copies grows up to about that
constexpr std::size_t piece_bytes_min = 256;           // room for the frames of a small answer
constexpr std::size_t gone_pieces_max = 256;
constexpr std::size_t buffers_per_write_max = 64;  // Asio gathers no more in one system call

}  // namespace

void ByteQueue::push_copy(std::string_view text) {
  if (text.empty()) return;
  const bool may_grow = first_ < pieces_.size() && !pieces_.back().text.empty() &&
                        pieces_.back().text.size() < copied_piece_bytes;
  if (!may_grow) {
    pieces_.emplace_back();
    pieces_.back().text.reserve(std::max(piece_bytes_min, text.size()));
  }
  pieces_.back().text += text;
  bytes_ += text.size();
}

void ByteQueue::push(std::string text) {
  if (text.size() <= copied_bytes_max) return push_copy(text);
  push_shared(Bytes::of(std::move(text)));
}

void ByteQueue::push_shared(Bytes bytes) {
  bytes_ += bytes.size();
  pieces_.push_back({{}, std::move(bytes)});
}

void ByteQueue::take_from(ByteQueue& other, std::size_t bytes) {
  BELLWETHER_ASSERT(bytes <= other.bytes_);
  while (bytes > 0) {
    const Piece& piece = other.pieces_[other.first_];
    const std::size_t size = std::min(bytes, piece.view().size() - other.first_dropped_);
    if (size <= copied_bytes_max || !piece.text.empty()) {
      push_copy(piece.view().substr(other.first_dropped_, size));
    } else {
      pieces_.push_back({{}, piece.shared.slice(other.first_dropped_, size)});
      bytes_ += size;
    }
    other.drop(size);
    bytes -= size;
  }
}

std::span<const asio::const_buffer> ByteQueue::buffers() {
  buffers_.clear();
  const std::size_t end = std::min(pieces_.size(), first_ + buffers_per_write_max);
  for (std::size_t i = first_; i < end; ++i) {
    const std::string_view view = pieces_[i].view();
    buffers_.emplace_back(view.data(), view.size());
  }
  if (!buffers_.empty()) buffers_.front() += first_dropped_;
  return buffers_;
}

void ByteQueue::drop(std::size_t bytes) {
  BELLWETHER_ASSERT(bytes <= bytes_);
  bytes_ -= bytes;
  first_dropped_ += bytes;
  while (first_ < pieces_.size() && first_dropped_ >= pieces_[first_].view().size()) {
    first_dropped_ -= pieces_[first_].view().size();
    const Piece gone = std::move(pieces_[first_]);  // frees its memory
    ++first_;
  }
  if (first_ < pieces_.size() && first_ < gone_pieces_max) return;
  pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(first_));
  first_ = 0;
}

}  // namespace bellwether::grpc
