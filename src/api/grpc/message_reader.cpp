#include "api/grpc/message_reader.hpp"

#include <algorithm>
#include <cstdint>

#include "api/grpc/limits.hpp"

namespace bellwether::grpc {

std::optional<std::string_view> MessageReader::next(std::string_view& bytes) {
  if (is_delivered_) {
    std::string().swap(partial_);  // an assignment would keep its memory
    is_delivered_ = false;
  }
  if (problem_ != Problem::none || bytes.empty()) return std::nullopt;
  if (partial_.empty() && bytes.size() >= message_prefix_bytes) {
    if (const auto message = read_whole(bytes)) return message;
    if (problem_ != Problem::none) return std::nullopt;
  }
  // Memory is taken as the message comes, and not as its length promises.
  const auto take = [&](std::size_t size) {
    const std::size_t taken = std::min(bytes.size(), size - std::min(size, partial_.size()));
    partial_ += bytes.substr(0, taken);
    bytes.remove_prefix(taken);
  };
  take(message_prefix_bytes);
  if (partial_.size() < message_prefix_bytes) return std::nullopt;
  const std::size_t size = size_by(partial_);
  if (problem_ != Problem::none) return std::nullopt;
  take(size);
  if (partial_.size() < size) return std::nullopt;
  is_delivered_ = true;
  return std::string_view(partial_).substr(message_prefix_bytes);
}

// The usual case: the message is used where it was received.
std::optional<std::string_view> MessageReader::read_whole(std::string_view& bytes) {
  const std::size_t size = size_by(bytes);
  if (problem_ != Problem::none || bytes.size() < size) return std::nullopt;
  const auto message = bytes.substr(message_prefix_bytes, size - message_prefix_bytes);
  bytes.remove_prefix(size);
  return message;
}

std::size_t MessageReader::size_by(std::string_view prefix) {
  std::uint32_t size = 0;
  for (std::size_t i = 1; i < message_prefix_bytes; ++i)
    size = size << 8 | static_cast<unsigned char>(prefix[i]);
  if (prefix.front() != 0) problem_ = Problem::compressed;
  if (size > limits::message_bytes_max) problem_ = Problem::too_large;
  return message_prefix_bytes + size;
}

std::string prefix_of_message(std::size_t bytes) {
  std::string prefix(message_prefix_bytes, '\0');
  for (std::size_t i = message_prefix_bytes - 1; i > 0; --i, bytes >>= 8)
    prefix[i] = static_cast<char>(bytes);
  return prefix;
}

}  // namespace bellwether::grpc
