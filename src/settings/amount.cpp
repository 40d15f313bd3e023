#include "settings/amount.hpp"

#include <algorithm>
#include <cmath>
#include <initializer_list>
#include <limits>
#include <string>

#include "settings/number.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

using std::chrono::nanoseconds;

struct DurationUnit {
  nanoseconds length;
  std::initializer_list<std::string_view> names;
};

const DurationUnit duration_units[] = {
    {nanoseconds(1), {"ns"}},
    {std::chrono::microseconds(1), {"us", "µs", "μs"}},  // the two signs look alike
    {std::chrono::milliseconds(1), {"ms", "msec", "msecs", "millisecond", "milliseconds"}},
    {std::chrono::seconds(1), {"s", "sec", "secs", "second", "seconds"}},
    {std::chrono::minutes(1), {"m", "min", "mins", "minute", "minutes"}},
    {std::chrono::hours(1), {"h", "hr", "hrs", "hour", "hours"}},
    {std::chrono::days(1), {"d", "day", "days"}},
    {std::chrono::weeks(1), {"w", "week", "weeks"}},
    {std::chrono::days(365), {"y", "year", "years"}},
};

struct Piece {
  std::string_view number;
  std::string_view unit;
};

// "1h 30m" gives 1 and h, and leaves 30m in `rest`.
Piece cut_piece(std::string_view& rest) {
  const auto unit_at = std::min(rest.find_first_not_of("0123456789.,_' "), rest.size());
  const auto end = std::min(rest.find_first_of("0123456789", unit_at), rest.size());
  const Piece piece{trimmed(rest.substr(0, unit_at)), trimmed(rest.substr(unit_at, end - unit_at))};
  rest.remove_prefix(end);
  return piece;
}

constexpr const char* duration_forms = "write it as 90s, 30m, 12h or 7d";

const DurationUnit* find_duration_unit(std::string_view name) {
  const std::string lowered = lower_case(name);
  const auto* unit = std::ranges::find_if(
      duration_units, [&](const DurationUnit& each) { return std::ranges::count(each.names, lowered) > 0; });
  return unit == std::end(duration_units) ? nullptr : unit;
}

Result<long double> nanoseconds_of(const Piece& piece, std::string_view text) {
  const auto number = read_number(piece.number);
  if (piece.number.empty()) return bad_value(text, std::string(" is not a duration; ") + duration_forms);
  if (!number) return std::unexpected(number.error());
  if (piece.unit.empty()) return bad_value(text, std::string(" has no unit; ") + duration_forms);
  if (piece.unit == "M") return bad_value(text, " may be minutes or months: write 5min or 150d");
  const auto* unit = find_duration_unit(piece.unit);
  if (unit == nullptr) return bad_value(text, std::string(" is not a duration; ") + duration_forms);
  return *number * static_cast<long double>(unit->length.count());
}

nanoseconds rounded(long double length) {
  const auto longest = static_cast<long double>(nanoseconds::max().count());
  return length >= longest ? nanoseconds::max() : nanoseconds(std::llround(length));
}

}  // namespace

Result<nanoseconds> read_duration(std::string_view text, std::optional<nanoseconds> bare_unit) {
  std::string_view rest = unquoted(text);
  if (rest.size() > 1 && rest.front() == '-') return bad_value(text, " is negative");
  if (bare_unit) {
    if (const auto number = read_number(rest))
      return rounded(*number * static_cast<long double>(bare_unit->count()));
  }
  long double sum = 0;
  do {
    const auto length = nanoseconds_of(cut_piece(rest), text);
    if (!length) return std::unexpected(length.error());
    sum += *length;
  } while (!rest.empty());
  return rounded(sum);
}

Result<std::uint64_t> read_size(std::string_view text) {
  const auto no_size = [&] {
    return bad_value(text, " is not a size; write it as 500M, 10G or 2T, or as a number of bytes");
  };
  std::string_view rest = unquoted(text);
  if (rest.size() > 1 && rest.front() == '-') return bad_value(text, " is negative");
  const Piece piece = cut_piece(rest);
  if (piece.number.empty() || !rest.empty()) return no_size();
  const auto number = read_number(piece.number);
  if (!number) return std::unexpected(number.error());

  std::string unit = lower_case(piece.unit);
  if (unit == "byte" || unit == "bytes") unit = "b";
  constexpr std::string_view letters = "bkmgtp";
  const auto power = unit.empty() ? 0 : letters.find(unit.front());
  const std::string_view behind = unit.empty() ? std::string_view() : std::string_view(unit).substr(1);
  if (power == letters.npos || !(behind.empty() || (power > 0 && (behind == "b" || behind == "ib"))))
    return no_size();
  const long double bytes = std::ldexp(*number, static_cast<int>(10 * power));
  const bool is_whole = bytes == std::floor(bytes) || power > 0;
  if (!is_whole || bytes > static_cast<long double>(std::numeric_limits<std::int64_t>::max()))
    return no_size();
  return static_cast<std::uint64_t>(bytes);
}

}  // namespace bellwether::settings
