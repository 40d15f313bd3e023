// storage/files/side_file.hpp: what a checkpoint and an index file have in common: 64 bytes of header that begin with
// eight of a name and end with the sum of everything else, then the contents (docs/internals/storage.md).
// Threads: no state; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "base/checksum.hpp"

namespace bellwether::storage {

constexpr std::size_t side_header_bytes = 64;

// `bytes`: the whole file, its header at least.
void seal_side_file(std::span<std::byte> bytes, std::string_view magic);  // its name and its sum
bool has_side_header(std::span<const std::byte> bytes, std::string_view magic);
bool has_its_sum(std::span<const std::byte> bytes);

// The sum of a file that is not in memory as a whole. Its header comes first, as it will be but for the sum.
class SideFileSum {
 public:
  explicit SideFileSum(std::span<const std::byte> header);
  void add(std::span<const std::byte> contents) { sum_.add(contents); }
  void seal(std::span<std::byte> header) const;  // puts the sum into its place
  bool fits(std::span<const std::byte> header) const;

 private:
  Checksum sum_{0};
};

}  // namespace bellwether::storage
