#include "api/kafka/groups/negative_offsets.hpp"

#include <charconv>

namespace bellwether::kafka {
namespace {

constexpr std::string_view offset_prefix_mark = "\xff\xfe";

}  // namespace

std::optional<std::string> encode_negative_offset(const SignedOffset& committed) {
  if (committed.offset >= 0 && !committed.metadata.starts_with(offset_prefix_mark)) return std::nullopt;
  return std::string(offset_prefix_mark) + std::to_string(committed.offset) + " " +
         std::string(committed.metadata);
}

SignedOffset committed_offset_in(const state::CommittedOffset& stored) {
  const SignedOffset plain{static_cast<std::int64_t>(stored.next), stored.text()};
  if (!plain.metadata.starts_with(offset_prefix_mark)) return plain;
  const std::string_view rest = plain.metadata.substr(offset_prefix_mark.size());
  const std::size_t space = rest.find(' ');
  std::int64_t offset = 0;
  if (space == std::string_view::npos) return plain;
  if (std::from_chars(rest.data(), rest.data() + space, offset).ec != std::errc()) return plain;
  // A restore may have moved a real offset across a gap (LG13), so the stored offset takes precedence.
  return {offset < 0 ? offset : plain.offset, rest.substr(space + 1)};
}

}  // namespace bellwether::kafka
