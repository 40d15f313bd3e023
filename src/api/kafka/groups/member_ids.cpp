#include "api/kafka/groups/member_ids.hpp"

#include <cstddef>

#include "base/hex.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::size_t id_epoch_digits = 8;
constexpr std::size_t id_serial_digits = 12;
constexpr std::size_t id_random_digits = 32;

// Returns the epoch and the serial number, which sort as text, or an empty string if the id has neither.
std::string_view issue_stamp_of(std::string_view id) {
  constexpr std::size_t stamp_bytes = id_epoch_digits + 1 + id_serial_digits + 1;
  if (id.size() < stamp_bytes + id_random_digits) return {};
  const std::string_view stamp = id.substr(id.size() - stamp_bytes - id_random_digits, stamp_bytes);
  return stamp.back() == '.' ? stamp : std::string_view();
}

}  // namespace

std::string member_id_ending(std::uint32_t epoch, std::uint64_t serial, std::string_view random) {
  return hex_of(epoch, id_epoch_digits) + "." + hex_of(serial, id_serial_digits) + "." + std::string(random);
}

bool is_newer_member_id(std::string_view id, std::string_view other) {
  return issue_stamp_of(id) > issue_stamp_of(other);
}

}  // namespace bellwether::kafka
