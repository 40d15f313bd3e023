// api/grpc/byte_queue.hpp: bytes on their way out. Small pieces are copied together, and large ones stay where they are, from the
// handler that made them to the socket.
// Threads: one.
#pragma once

#include <asio/buffer.hpp>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"

namespace bellwether::grpc {

class ByteQueue {
 public:
  void push_copy(std::string_view text);
  void push(std::string text);
  void push_shared(Bytes bytes);
  // Moves the first bytes of `other` behind the last ones here.
  void take_from(ByteQueue& other, std::size_t bytes);

  bool is_empty() const { return bytes_ == 0; }
  std::size_t bytes() const { return bytes_; }

  // The front of the queue, for one write. Valid until the queue changes.
  std::span<const asio::const_buffer> buffers();
  void drop(std::size_t bytes);  // from the front

 private:
  struct Piece {
    std::string text;  // of the queue's own; empty: `shared` has the bytes
    Bytes shared;
    std::string_view view() const { return text.empty() ? shared.text() : std::string_view(text); }
  };

  std::vector<Piece> pieces_;
  std::size_t first_ = 0;          // the pieces before it are gone
  std::size_t first_dropped_ = 0;  // bytes of the first piece that are gone
  std::size_t bytes_ = 0;
  std::vector<asio::const_buffer> buffers_;
};

}  // namespace bellwether::grpc
