#include "api/kafka/frames.hpp"

#include <algorithm>
#include <utility>

#include "base/buffer_pool.hpp"
#include "base/lazy_memory.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::size_t frame_length_bytes = 4;
// Short frames share a buffer of this size.
constexpr std::size_t frames_chunk_bytes = 16 * 1024;
// Producers send up to 1 MiB per request by default. A frame up to this size is allocated in full at once.
constexpr std::size_t trusted_frame_bytes = 1088 * 1024;

}  // namespace

std::optional<std::size_t> Frames::next_bytes() const {
  if (filled_ - begin_ < frame_length_bytes) return std::nullopt;
  std::size_t length = 0;
  for (const std::byte byte : std::span(buffer_.get() + begin_, frame_length_bytes))
    length = length << 8 | std::to_integer<std::size_t>(byte);
  return frame_length_bytes + length;
}

void Frames::set_limit(std::size_t frame_bytes_max) {
  frame_bytes_max_ = frame_bytes_max;
  if (std::exchange(refused_length_, std::nullopt)) on_read(0);
}

std::span<std::byte> Frames::space() {
  BELLWETHER_ASSERT(!refused_length_);
  const std::size_t needed = next_bytes().value_or(frame_length_bytes);
  if (needed > capacity_ - begin_) {
    const std::size_t capacity = std::max(needed, frames_chunk_bytes);
    auto buffer = capacity > trusted_frame_bytes ? lazy_memory(capacity) : new_transfer_buffer(capacity);
    std::copy(buffer_.get() + begin_, buffer_.get() + filled_, buffer.get());
    buffer_ = std::move(buffer);
    capacity_ = capacity;
    filled_ -= std::exchange(begin_, 0);
  }
  return {buffer_.get() + filled_, capacity_ - filled_};
}

void Frames::on_read(std::size_t bytes) {
  filled_ += bytes;
  while (const auto next = next_bytes()) {
    const std::size_t length = *next - frame_length_bytes;
    if (length > frame_bytes_max_) refused_length_ = static_cast<std::uint32_t>(length);
    if (refused_length_ || *next > filled_ - begin_) return;
    complete_.emplace_back(buffer_, std::span(buffer_.get() + begin_ + frame_length_bytes, length));
    complete_bytes_ += *next;
    begin_ += *next;
  }
}

Bytes Frames::take() {
  Bytes frame = std::move(complete_.front());
  complete_.pop_front();
  complete_bytes_ -= frame_length_bytes + frame.size();
  return frame;
}

std::optional<Frames::Partial> Frames::partial() const {
  const auto bytes = next_bytes();
  if (!bytes || refused_length_ || filled_ - begin_ < frame_length_bytes + sizeof(std::int16_t))
    return std::nullopt;
  const std::byte* key = buffer_.get() + begin_ + frame_length_bytes;
  return Partial{*bytes - frame_length_bytes,
                 static_cast<std::int16_t>(std::to_integer<int>(key[0]) << 8 | std::to_integer<int>(key[1]))};
}

std::size_t Frames::held_bytes() const {
  const bool has_all_its_memory = capacity_ > frames_chunk_bytes && capacity_ <= trusted_frame_bytes;
  return complete_bytes_ + (has_all_its_memory ? capacity_ : filled_) - begin_;
}

}  // namespace bellwether::kafka
