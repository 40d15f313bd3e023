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
  if (!read) return std::unexpected(read.error());
  return fingerprint_of(wanted.first(*read));
}

}  // namespace

Fingerprint fingerprint_of(std::span<const std::byte> bytes) {
  if (bytes.empty()) return {};
  return {static_cast<std::uint32_t>(bytes.size()), Checksum::of(bytes, bytes.size())};
}

Fingerprint fingerprint_of(std::string_view text) { return fingerprint_of(std::as_bytes(std::span(text))); }

Result<bool> fits(const OpenFile& file, const Content& content) {
  const Result<Fingerprint> head = fingerprint_at(file, 0, content.head.bytes);
  if (!head) return std::unexpected(head.error());
  return *head == content.head ? has_tail(file, content) : false;
}

Result<Content> content_up_to(const OpenFile& file, std::uint64_t place) {
  const auto head = fingerprint_at(file, 0, std::min<std::uint64_t>(place, head_bytes_max));
  if (!head) return std::unexpected(head.error());
  const auto tail = tail_at(file, place);
  if (!tail) return std::unexpected(tail.error());
  return Content{place, *head, *tail};
}

Result<bool> has_tail(const OpenFile& file, const Content& content) {
  return fingerprint_at(file, content.place - content.tail.bytes, content.tail.bytes)
      .transform([&](const Fingerprint& tail) { return tail == content.tail; });
}

Result<std::string> beginning_of(const OpenFile& file, std::uint64_t end) {
  std::string text(std::min<std::uint64_t>(end, head_bytes_max), '\0');
  return file.read(0, std::as_writable_bytes(std::span(text))).transform([&](std::size_t read) {
    text.resize(read);
    return std::move(text);
  });
}

bool has_head(std::string_view beginning, const Fingerprint& head) {
  return head.bytes <= beginning.size() && fingerprint_of(beginning.substr(0, head.bytes)) == head;
}

Result<Fingerprint> tail_at(const OpenFile& file, std::uint64_t place) {
  const auto bytes = std::min<std::uint64_t>(place, tail_bytes_max);
  return fingerprint_at(file, place - bytes, bytes);
}

}  // namespace bellwether::producer::files
