#include "storage/files/side_file.hpp"

#include <cstdint>
#include <cstring>

#include "base/little_endian.hpp"

namespace bellwether::storage {
namespace {

constexpr std::size_t side_sum_at = 56;

}  // namespace

SideFileSum::SideFileSum(std::span<const std::byte> header) { sum_.add(header.first(side_sum_at)); }

void SideFileSum::seal(std::span<std::byte> header) const {
  store_little_endian(header.data() + side_sum_at, sum_.value());
}

bool SideFileSum::fits(std::span<const std::byte> header) const {
  return load_little_endian<std::uint64_t>(header.data() + side_sum_at) == sum_.value();
}

void seal_side_file(std::span<std::byte> bytes, std::string_view magic) {
  std::memcpy(bytes.data(), magic.data(), magic.size());
  SideFileSum sum(bytes);
  sum.add(bytes.subspan(side_header_bytes));
  sum.seal(bytes);
}

bool has_side_header(std::span<const std::byte> bytes, std::string_view magic) {
  return bytes.size() >= side_header_bytes && std::memcmp(bytes.data(), magic.data(), magic.size()) == 0;
}

bool has_its_sum(std::span<const std::byte> bytes) {
  SideFileSum sum(bytes);
  sum.add(bytes.subspan(side_header_bytes));
  return sum.fits(bytes);
}

}  // namespace bellwether::storage
