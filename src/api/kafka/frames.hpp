// api/kafka/frames.hpp: cuts the stream of one connection into frames, each of which follows its length in four bytes. It knows no socket:
// the connection reads into space() and says how much has arrived. A frame is read into the buffer that its slices share from then on.
// Bounds:  a long frame takes memory as it arrives, whatever length was announced.
// Errors:  behind a length over the limit nothing more is cut.
// Threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>

#include "base/bytes.hpp"

namespace bellwether::kafka {

class Frames {
 public:
  explicit Frames(std::size_t frame_bytes_max) : frame_bytes_max_(frame_bytes_max) {}
  void allow(std::size_t frame_bytes_max) { frame_bytes_max_ = frame_bytes_max; }

  // The space is never empty, and stays valid until grew().
  std::span<std::byte> space();
  void grew(std::size_t bytes);

  // The frames that are whole, without their lengths.
  const std::deque<Bytes>& whole() const { return whole_; }
  Bytes take();
  std::size_t whole_bytes() const { return whole_bytes_; }
  // Whether a further frame has begun to arrive.
  bool is_in_frame() const { return filled_ > begin_; }
  struct Unfinished {
    std::size_t length = 0;
    std::int16_t key = 0;
  };
  // Returns the frame that is arriving, once its length and the key of its call are there.
  std::optional<Unfinished> unfinished() const;
  std::size_t held_bytes() const;
  // Returns the length that was over the limit, if one has come.
  std::optional<std::uint32_t> refused_length() const { return refused_length_; }

 private:
  // Returns the length of the frame at begin_, with its own four bytes, if that is known.
  std::optional<std::size_t> next_bytes() const;

  std::size_t frame_bytes_max_;
  // What was sliced off the buffer, up to begin_, is never written again.
  std::shared_ptr<std::byte[]> buffer_;
  std::size_t capacity_ = 0;
  std::size_t begin_ = 0;
  std::size_t filled_ = 0;
  std::deque<Bytes> whole_;
  std::size_t whole_bytes_ = 0;
  std::optional<std::uint32_t> refused_length_;
};

}  // namespace bellwether::kafka
