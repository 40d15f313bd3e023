#include "settings/point_in_time.hpp"

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>
#include <vector>

#include "settings/amount.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::settings {
namespace {

constexpr const char* time_forms =
    " is not a time; write it as 10m (that long ago), 2026-12-18, 2026-12-18T10:00 (of this machine) or "
    "2026-12-18T10:00Z";

struct CalendarTime {
  std::tm fields{};
  std::chrono::milliseconds fraction{};
  std::optional<std::chrono::seconds> east_of_utc;  // none: local time
};

// As many digits as the fraction has: .5 is half a second.
std::chrono::milliseconds cut_fraction(const char*& at) {
  if (*at != '.' && *at != ',') return {};
  std::chrono::microseconds fraction{};
  auto digit = std::chrono::microseconds(std::chrono::milliseconds(100));
  for (++at; *at >= '0' && *at <= '9'; ++at, digit /= 10) fraction += (*at - '0') * digit;
  return std::chrono::duration_cast<std::chrono::milliseconds>(fraction);
}

// Each step returns where it has read up to; null if the text does not fit.
const char* cut_clock(const char* at, CalendarTime& time) {
  at = ::strptime(at, "%H:%M", &time.fields);
  if (at == nullptr || *at != ':') return at;
  at = ::strptime(at + 1, "%S", &time.fields);
  if (at != nullptr) time.fraction = cut_fraction(at);
  return at;
}

const char* cut_zone(const char* at, CalendarTime& time) {
  while (*at == ' ') ++at;
  if (*at == '\0') return at;
  const std::string name = lower_case(at);
  if (name == "z" || name == "utc" || name == "gmt") {
    time.east_of_utc = std::chrono::seconds(0);
    return at + name.size();
  }
  std::tm zone{};
  if (*at != '+' && *at != '-') return nullptr;
  at = ::strptime(at, "%z", &zone);
  time.east_of_utc = std::chrono::seconds(zone.tm_gmtoff);
  return at;
}

std::optional<CalendarTime> read_calendar(const std::string& text) {
  CalendarTime time;
  const char* at = ::strptime(text.c_str(), "%Y-%m-%d", &time.fields);
  if (at == nullptr) return std::nullopt;
  const bool has_clock = (*at == 'T' || *at == 't' || *at == ' ') && at[1] >= '0' && at[1] <= '9';
  if (has_clock) at = cut_clock(at + 1, time);
  if (at != nullptr) at = cut_zone(at, time);
  if (at == nullptr || *at != '\0') return std::nullopt;
  std::tm day = time.fields;  // strptime takes the 30th of February, and timegm makes it a day in March
  ::timegm(&day);
  return day.tm_mday == time.fields.tm_mday ? std::optional(time) : std::nullopt;
}

// The moments at which the clocks of this machine showed that time: one, none in a gap, or two.
std::vector<std::time_t> local_moments(const std::tm& fields) {
  std::vector<std::time_t> moments;
  for (const int summer : {0, 1}) {
    std::tm asked = fields;
    asked.tm_isdst = summer;
    const std::time_t moment = std::mktime(&asked);
    const bool is_shown =
        asked.tm_hour == fields.tm_hour && asked.tm_min == fields.tm_min && asked.tm_mday == fields.tm_mday;
    if (is_shown && std::ranges::count(moments, moment) == 0) moments.push_back(moment);
  }
  return moments;
}

}  // namespace

Result<TimePoint> read_time(std::string_view text, TimePoint now) {
  const std::string bare(unquoted(text));
  if (bare.find_first_not_of("0123456789") == 4 && bare[4] == '-') {
    auto time = read_calendar(bare);
    if (!time) return bad_value(text, time_forms);
    if (time->east_of_utc)
      return std::chrono::system_clock::from_time_t(::timegm(&time->fields)) - *time->east_of_utc +
             time->fraction;
    const auto moments = local_moments(time->fields);
    if (moments.empty())
      return bad_value(
          text,
          " does not exist in this time zone, as the clocks were put forward then: write it with "
          "its offset, +01:00");
    if (moments.size() > 1)
      return bad_value(
          text,
          " occurred twice in this time zone, as the clocks were put back then: write it with its "
          "offset, +01:00");
    return std::chrono::system_clock::from_time_t(moments.front()) + time->fraction;
  }
  const auto ago = read_duration(bare.ends_with(" ago") ? bare.substr(0, bare.size() - 4) : bare);
  if (!ago) return bad_value(text, time_forms);
  const auto since_1970 = now.time_since_epoch();
  return TimePoint(since_1970 - std::min<TimePoint::duration>(
                                    std::chrono::duration_cast<TimePoint::duration>(*ago), since_1970));
}

}  // namespace bellwether::settings
