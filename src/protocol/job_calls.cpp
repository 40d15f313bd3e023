#include "protocol/job_calls.hpp"

#include <span>

#include "base/checksum.hpp"
#include "base/hex.hpp"
#include "base/parse_integer.hpp"

namespace bellwether {
namespace {

constexpr std::size_t short_digits = 8;
constexpr std::size_t long_digits = 16;

}  // namespace

std::string JobReceipt::text(std::string_view scope) const {
  const std::string fields =
      hex_of(number(partition), short_digits) + hex_of(offset, long_digits) + hex_of(owner, long_digits);
  const std::uint64_t seed = Checksum::of(std::as_bytes(std::span(scope)), 0);
  return fields + hex_of(Checksum::of(std::as_bytes(std::span(fields)), seed), short_digits);
}

bool JobReceipt::is_well_formed(std::string_view text) {
  return text.size() == 2 * (short_digits + long_digits) &&
         text.find_first_not_of(hex_digits) == std::string_view::npos;
}

std::optional<JobReceipt> JobReceipt::read(std::string_view text, std::string_view scope) {
  constexpr int base = 16;
  if (!is_well_formed(text)) return std::nullopt;
  const JobReceipt receipt{
      PartitionId{leading_integer<std::uint32_t>(text.substr(0, short_digits), base)},
      leading_integer<Offset>(text.substr(short_digits, long_digits), base),
      leading_integer<std::uint64_t>(text.substr(short_digits + long_digits, long_digits), base)};
  if ((receipt.owner & owner_mark) == 0 || receipt.text(scope) != text) return std::nullopt;
  return receipt;
}

}  // namespace bellwether
