#include "api/kafka/special_offsets.hpp"

#include <charconv>

namespace bellwether::kafka {
namespace {

constexpr std::string_view special_offset_mark = "\xff\xfe";

}  // namespace

std::optional<std::string> special_text_for(const CommittedOffset& committed) {
  if (committed.offset >= 0 && !committed.metadata.starts_with(special_offset_mark)) return std::nullopt;
  return std::string(special_offset_mark) + std::to_string(committed.offset) + " " +
         std::string(committed.metadata);
}

CommittedOffset committed_offset_in(const state::Place& place) {
  const CommittedOffset plain{static_cast<std::int64_t>(place.next), place.text()};
  if (!plain.metadata.starts_with(special_offset_mark)) return plain;
  const std::string_view rest = plain.metadata.substr(special_offset_mark.size());
  const std::size_t blank = rest.find(' ');
  std::int64_t offset = 0;
  if (blank == std::string_view::npos) return plain;
  if (std::from_chars(rest.data(), rest.data() + blank, offset).ec != std::errc()) return plain;
  // A restore may have moved a real offset over a gap (LG13).
  return {offset < 0 ? offset : plain.offset, rest.substr(blank + 1)};
}

}  // namespace bellwether::kafka
