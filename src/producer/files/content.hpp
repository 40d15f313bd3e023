// producer/files/content.hpp: how a file is recognised by what is in it. Inode numbers are used again, files are truncated
// and written anew, and logrotate's copytruncate moves lines to a copy; sums over the first bytes of a file and over those in
// front of the place up to which it was read tell all of that apart.
// Threads: any.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "producer/files/file_system.hpp"

namespace bellwether::producer::files {

struct Fingerprint {
  std::uint32_t bytes = 0;  // none: it fits everything
  std::uint64_t sum = 0;
  friend bool operator==(const Fingerprint&, const Fingerprint&) = default;
};

constexpr std::size_t head_bytes_max = 1024;
constexpr std::size_t tail_bytes_max = 256;

Fingerprint fingerprint_of(std::span<const std::byte> bytes);
Fingerprint fingerprint_of(std::string_view text);

struct Content {
  std::uint64_t place = 0;  // what is in front of it was read
  Fingerprint head;         // of the first bytes, read or not
  Fingerprint tail;         // of the bytes that end at `place`
  friend bool operator==(const Content&, const Content&) = default;
};

// Whether the file begins with this content, and more may follow.
// Errors: the file cannot be read.
Result<bool> fits(const OpenFile& file, const Content& content);

// The content of a file of which everything in front of `place` counts as read.
Result<Content> content_up_to(const OpenFile& file, std::uint64_t place);

// Returns true if the file has the content's tail at its position.
Result<bool> has_tail(const OpenFile& file, const Content& content);

// Returns the first bytes of a file whose data ends at `end`, as many as a head can cover.
Result<std::string> beginning_of(const OpenFile& file, std::uint64_t end);
bool has_head(std::string_view beginning, const Fingerprint& head);

// Returns the fingerprint of the bytes that end at `place`.
Result<Fingerprint> tail_at(const OpenFile& file, std::uint64_t place);

}  // namespace bellwether::producer::files
