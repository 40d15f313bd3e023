#include "producer/files/content.hpp"

#include <algorithm>
#include <array>

#include "base/checksum.hpp"

namespace bellwether::producer::files {
namespace {

Result<Fingerprint> fingerprint_at(const OpenFile& file, std::uint64_t from, std::size_t bytes) {
  std::array<std::byte, std::max(head_bytes_max, tail_bytes_max)> buffer;
  const std::span<std::byte> wanted = std::span(buffer).first(bytes);
  const Result<std::size_t> read = file.read(from, wanted);
  if (!read) return tl::unexpected(read.error());
  return fingerprint_of(wanted.first(*read));
}

}  // namespace

Fingerprint fingerprint_of(std::span<const std::byte> bytes) {
  if (bytes.empty()) return {};
  return {static_cast<std::uint32_t>(bytes.size()), Checksum::of(bytes, bytes.size())};
}

Result<bool> fits(const OpenFile& file, const Content& content) {
  const Result<Fingerprint> head = fingerprint_at(file, 0, content.head.bytes);
  if (!head) return tl::unexpected(head.error());
  const Result<Fingerprint> tail =
      fingerprint_at(file, content.place - content.tail.bytes, content.tail.bytes);
  if (!tail) return tl::unexpected(tail.error());
  return *head == content.head && *tail == content.tail;
}

Result<Content> content_up_to(const OpenFile& file, std::uint64_t place) {
  const auto head = fingerprint_at(file, 0, std::min<std::uint64_t>(place, head_bytes_max));
  if (!head) return tl::unexpected(head.error());
  const auto tail_bytes = std::min<std::uint64_t>(place, tail_bytes_max);
  const auto tail = fingerprint_at(file, place - tail_bytes, tail_bytes);
  if (!tail) return tl::unexpected(tail.error());
  return Content{place, *head, *tail};
}

Result<void> complete_head(const OpenFile& file, std::uint64_t end, Content& content) {
  const auto bytes = std::min<std::uint64_t>(end, head_bytes_max);
  if (bytes == content.head.bytes) return {};
  const auto head = fingerprint_at(file, 0, bytes);
  if (!head) return tl::unexpected(head.error());
  content.head = *head;
  return {};
}

}  // namespace bellwether::producer::files
