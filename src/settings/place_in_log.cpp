#include "settings/place_in_log.hpp"

#include <algorithm>
#include <string>

#include "settings/number.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

ReadFrom last_messages(std::uint64_t count) {
  return count == 0 ? ReadFrom{ReadFrom::Kind::end, 0} : ReadFrom{ReadFrom::Kind::last, count};
}

}  // namespace

Result<ReadFrom> read_from(std::string_view text) {
  const std::string_view bare = unquoted(text);
  const std::string word = lower_case(bare);
  if (word == "latest") return ReadFrom{ReadFrom::Kind::end, 0};
  // Offset 0 may have been dropped. A search for the time 0 finds the oldest retained message of each partition.
  if (word == "earliest") return ReadFrom{ReadFrom::Kind::time, 0};
  const bool is_last = bare.starts_with('-');
  const auto number = read_whole_number(is_last ? bare.substr(1) : bare);
  if (!number)
    return bad_value(
        text, " is not a position; write an offset, -10 for the last ten messages, earliest or latest");
  return is_last ? last_messages(*number) : ReadFrom{ReadFrom::Kind::offset, *number};
}

Result<ReadFrom> read_last(std::string_view text) {
  const std::string_view bare = unquoted(text);
  // Lines of a file are counted from 1, messages from 0.
  if (bare.starts_with('+')) return bad_value(text, " is for lines; --from begins at an offset");
  const auto number = read_whole_number(bare.starts_with('-') ? bare.substr(1) : bare);
  if (!number) return std::unexpected(number.error());
  return last_messages(*number);
}

Result<ReadFrom> read_since(std::string_view text, TimePoint now) {
  const auto time = read_time(text, now);
  if (!time) return std::unexpected(time.error());
  const auto since_1970 = std::chrono::duration_cast<std::chrono::milliseconds>(time->time_since_epoch());
  return ReadFrom{ReadFrom::Kind::time,
                  static_cast<std::uint64_t>(std::max<std::int64_t>(0, since_1970.count()))};
}

}  // namespace bellwether::settings
