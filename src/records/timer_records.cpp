#include "records/timer_records.hpp"

#include <algorithm>
#include <chrono>
#include <ranges>

#include "base/parse_integer.hpp"

namespace bellwether::records {
namespace {

constexpr std::string_view decimal_digits = "0123456789";

// After the first mismatch the scanner stays bad, so the caller checks it once.
class TimeScanner {
 public:
  explicit TimeScanner(std::string_view text) : rest_(text) {}

  bool is_done() const { return is_good_ && rest_.empty(); }
  bool skip(std::string_view any_of) {
    if (rest_.empty() || any_of.find(rest_.front()) == std::string_view::npos) return false;
    rest_.remove_prefix(1);
    return true;
  }
  void expect(std::string_view any_of) { is_good_ = skip(any_of) && is_good_; }

  unsigned number(std::size_t length, unsigned most) {
    const std::string_view digits = take_digits();
    const unsigned value = parse_integer<unsigned>(digits).value_or(0);
    is_good_ = is_good_ && digits.size() == length && value <= most;
    return is_good_ ? value : 0;
  }

  std::chrono::milliseconds fraction() {
    const std::string_view digits = take_digits();
    is_good_ = is_good_ && !digits.empty();
    int ms = 0;
    for (std::size_t at = 0; at < 3; ++at) ms = 10 * ms + (at < digits.size() ? digits[at] - '0' : 0);
    return std::chrono::milliseconds(ms +
                                     (digits.find_first_not_of('0', 3) != std::string_view::npos ? 1 : 0));
  }

  std::chrono::minutes hours_and_minutes() {
    const std::chrono::hours hours(number(2, 23));
    expect(":");
    return hours + std::chrono::minutes(number(2, 59));
  }

 private:
  std::string_view take_digits() {
    const std::string_view digits = rest_.substr(0, rest_.find_first_not_of(decimal_digits));
    rest_.remove_prefix(digits.size());
    return digits;
  }

  std::string_view rest_;
  bool is_good_ = true;
};

// The seconds may be left out, as in the other times that bellwetherctl takes.
std::optional<std::int64_t> parse_rfc3339(std::string_view text) {
  TimeScanner in(text);
  const std::chrono::year year(static_cast<int>(in.number(4, 9999)));
  in.expect("-");
  const std::chrono::month month(in.number(2, 12));
  in.expect("-");
  const std::chrono::year_month_day date(year, month, std::chrono::day(in.number(2, 31)));
  in.expect("Tt ");
  std::chrono::milliseconds time = in.hours_and_minutes();
  if (in.skip(":")) {
    time += std::chrono::seconds(in.number(2, 60));
    if (in.skip(".")) time += in.fraction();
  }
  if (in.skip("+")) {
    time -= in.hours_and_minutes();
  } else if (in.skip("-")) {
    time += in.hours_and_minutes();
  } else {
    in.expect("Zz");
  }
  if (!in.is_done() || !date.ok()) return std::nullopt;
  return (std::chrono::sys_days(date).time_since_epoch() + time).count();
}

}  // namespace

std::optional<std::uint64_t> parse_due_time(std::string_view text) {
  auto ms = parse_integer<std::int64_t>(text);
  if (!ms) ms = parse_rfc3339(text);
  if (!ms || *ms < std::int64_t{due_ms_min} || *ms >= std::int64_t{due_ms_end}) return std::nullopt;
  return static_cast<std::uint64_t>(*ms);
}

OptionalBytes last_header(const Message& message, std::string_view name) {
  for (const Header& header : std::views::reverse(message.headers)) {
    if (header.name == name) return header.value;
  }
  return std::nullopt;
}

TimerFields TimerFields::of(const Message& message) {
  TimerFields fields{message.key, !message.value, last_header(message, due_header),
                     message.key.value_or("").size() + message.value.value_or("").size()};
  for (const Header& header : message.headers)
    fields.bytes += header.name.size() + header.value.value_or("").size();
  return fields;
}

std::string_view TimerFields::problem() const {
  if (!id || id->empty() || id->size() > timer_id_bytes_max) return timer_id_rule;
  if (is_tombstone) return {};
  if (!due) return "a timer needs its time in the header bellwether-at";
  if (!parse_due_time(*due)) return due_time_rule;
  return bytes > timer_bytes_max ? timer_size_rule : std::string_view();
}

void TimerCheck::add(const TimerFields& fields) {
  has_due_header = has_due_header || fields.due.has_value();
  only_cancels = only_cancels && fields.is_tombstone;
  if (expects_timers && problem.empty()) problem = fields.problem();
}

}  // namespace bellwether::records
