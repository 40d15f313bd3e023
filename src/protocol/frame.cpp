#include "protocol/frame.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/assert.hpp"
#include "base/buffer_pool.hpp"
#include "base/json_bounds.hpp"
#include "base/lazy_memory.hpp"
#include "protocol/limits.hpp"

namespace bellwether {
namespace {

// Every line fits a chunk, so that a line which a chunk's end cuts is whole in the next one.
constexpr std::size_t chunk_bytes = 64 * limits::kib;
static_assert(chunk_bytes >= limits::header_line_bytes_max);

// With less than this left a read would not be worth its system call.
constexpr std::size_t space_bytes_min = 4 * limits::kib;

Bytes slice_of(const std::shared_ptr<std::byte[]>& bytes, std::size_t from, std::size_t count) {
  return Bytes(bytes, std::span<const std::byte>(bytes.get() + from, count));
}

std::string_view without_carriage_return(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

}  // namespace

// The length alone rules out nearly all lines, at no cost.
bool is_costly_line(std::string_view line) {
  constexpr std::size_t cheap_bytes_max = 4 * limits::kib;
  constexpr std::size_t cheap_values_max = 1024;
  return line.size() > cheap_bytes_max &&
         excess_of(line, {.values_max = cheap_values_max}) != JsonExcess::none;
}

FrameReader::FrameReader(std::size_t body_bytes_max, std::size_t body_bytes_trusted)
    : body_bytes_max_(body_bytes_max), body_bytes_trusted_(body_bytes_trusted) {}

void FrameReader::trust(std::size_t body_bytes_max) {
  body_bytes_max_ = body_bytes_max;
  body_bytes_trusted_ = SIZE_MAX;
}

std::span<std::byte> FrameReader::space() {
  if (!frame_ && chunk_.capacity - chunk_.filled < space_bytes_min) make_room();
  Buffer& buffer = body_ ? *body_ : chunk_;
  BELLWETHER_ASSERT(buffer.filled < buffer.capacity);
  return {buffer.bytes.get() + buffer.filled, buffer.capacity - buffer.filled};
}

void FrameReader::grew(std::size_t bytes) {
  Buffer& buffer = body_ ? *body_ : chunk_;
  BELLWETHER_ASSERT(bytes <= buffer.capacity - buffer.filled);
  buffer.filled += bytes;
}

bool FrameReader::is_empty() const { return !frame_ && unread().empty(); }

std::size_t FrameReader::held_bytes() const {
  const std::size_t body = !body_ ? 0 : body_->is_lazy ? body_->filled : body_->capacity;
  return unread().size() + body;
}
std::size_t FrameReader::large_append_bytes() const {
  if (!frame_ || frame_->header.body_bytes < chunk_bytes) return 0;
  return frame_->line.text().find("\"append") != std::string_view::npos ? frame_->header.body_bytes : 0;
}

std::string FrameReader::id() const { return frame_ ? frame_->header.id : std::string(); }

FrameReader::Next FrameReader::next(CostlyLines costly) {
  if (!frame_) {
    Next instead = find_line(costly);
    if (!frame_) return instead;
  }
  if (!body_is_complete()) return std::monostate{};
  return take_frame();
}

FrameReader::Buffer FrameReader::new_buffer(std::size_t capacity, std::span<const std::byte> front) {
  Buffer buffer{new_transfer_buffer(capacity), capacity, front.size(), false};
  if (!front.empty()) std::memcpy(buffer.bytes.get(), front.data(), front.size());
  return buffer;
}

// A line that already starts its chunk stays: a fresh one would have no more room for it.
void FrameReader::make_room() {
  if (chunk_.capacity > 0 && begin_ == 0) return;
  chunk_ = new_buffer(chunk_bytes, unread());
  begin_ = 0;
}

void FrameReader::skip_blank_lines() {
  const auto is_blank = [](std::byte byte) { return byte == std::byte{'\n'} || byte == std::byte{'\r'}; };
  if (scanned_ > 0) return;
  const auto rest = unread();
  const auto first = std::ranges::find_if_not(rest, is_blank);
  begin_ += static_cast<std::size_t>(first - rest.begin());
}

// Opens a frame if its line is complete. Otherwise returns what next() has to return.
FrameReader::Next FrameReader::find_line(CostlyLines costly) {
  skip_blank_lines();
  const auto arrived = unread();
  const std::string_view text(reinterpret_cast<const char*>(arrived.data()), arrived.size());
  const std::size_t end = text.find('\n', scanned_);
  scanned_ = std::min(end, text.size());
  if (scanned_ >= limits::header_line_bytes_max) return line_too_long();
  if (end == std::string_view::npos) return {};

  const std::string_view line = without_carriage_return(text.substr(0, end));
  if (costly == CostlyLines::hand_out && is_costly_line(line))
    return CostlyLine{slice_of(chunk_.bytes, begin_, line.size()), body_bytes_max_};
  auto header = read_header_line(line, body_bytes_max_);
  if (!header) return std::move(header).error();
  open_frame(line.size(), *std::move(header));
  return {};
}

void FrameReader::open_frame(std::size_t line_bytes, HeaderLine header) {
  Frame& frame = frame_.emplace();
  frame.line = slice_of(chunk_.bytes, begin_, line_bytes);
  frame.header = std::move(header);
  begin_ += std::exchange(scanned_, 0) + 1;
  if (begin_ + frame_->header.body_bytes > chunk_.capacity) receive_body_apart();
}

void FrameReader::receive_body_apart() {
  const std::size_t size = frame_->header.body_bytes;
  // The chunks of a snapshot are freed while another thread decodes them, and that thread cannot use what this one's heap keeps.
  const bool goes_back_to_system = frame_->line.text().starts_with(R"({"type":"snapshot")");
  if (size > std::max(goes_back_to_system ? 0 : body_bytes_trusted_, chunk_bytes)) {
    body_ = Buffer{lazy_memory(size), size, unread().size(), true};
    std::memcpy(body_->bytes.get(), unread().data(), unread().size());
  } else {
    body_ = new_buffer(size, unread());
  }
  chunk_.filled = begin_;  // nothing of what was just copied has been sliced
}

bool FrameReader::body_is_complete() const {
  const std::size_t arrived = body_ ? body_->filled : unread().size();
  return arrived >= frame_->header.body_bytes;
}

Frame FrameReader::take_frame() {
  Frame frame = *std::move(frame_);
  frame_.reset();
  const std::size_t size = frame.header.body_bytes;
  if (body_) {
    frame.body = slice_of(body_->bytes, 0, size);
    body_.reset();
  } else if (size > 0) {
    frame.body = slice_of(chunk_.bytes, begin_, size);
    begin_ += size;
  }
  return frame;
}

std::span<const std::byte> FrameReader::unread() const {
  return {chunk_.bytes.get() + begin_, chunk_.filled - begin_};
}

}  // namespace bellwether
