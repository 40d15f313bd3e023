#include "ctl/jobs/plan.hpp"

#include <algorithm>

namespace bellwether::ctl {
namespace {

using std::chrono::sys_seconds;

constexpr std::chrono::hours counted_on_the_wall_from{2};
constexpr std::chrono::hours months_differ_by{60};  // a month of 28 days is so much shorter than the average
constexpr std::chrono::days longest_month{31};
constexpr int room_part = 20;  // of a period
constexpr std::chrono::minutes room_max{4};

std::int64_t periods_in(Span span, Span every) {
  return span.count() / every.count() - (span.count() % every.count() < 0 ? 1 : 0);
}

class Calendar {
 public:
  Calendar(const Plan& plan, const ZoneOffset& zone_offset)
      : plan_(plan),
        zone_offset_(zone_offset),
        every_(plan.every),
        room_(std::min<Span>(plan.every / room_part, room_max)) {
    const auto months = std::chrono::round<std::chrono::months>(plan.every);
    goes_by_months_ = months.count() > 0 && std::chrono::abs(plan.every - months) <= months_differ_by;
    if (goes_by_months_) every_ = longest_month * months.count();
  }

  std::int64_t period_of(Time call) const {
    const Span at = since_first(call);
    const auto same = std::ranges::find_if(plan_.attempts, [&](const Attempt& attempt) {
      return std::chrono::abs(at - since_first(attempt.called)) <= room_;
    });
    if (same != plan_.attempts.end()) return same->period;  // the same line of the crontab, by another clock
    const std::int64_t period = periods_in(at + room_, every_);
    const std::int64_t next = periods_in(at + 2 * room_, every_);
    return next != period && is_a_period_behind(period, at) ? next : period;
  }

 private:
  // If the first run was made by hand, some minutes after the usual time, the calls of each night come now before and now behind
  // the beginning of a period. So one that is early by up to twice the room belongs to the next period, if it comes a whole period
  // after the attempt that its own one had. Without that rule some nights would have no run.
  bool is_a_period_behind(std::int64_t period, Span at) const {
    const auto attempt = std::ranges::find(plan_.attempts, period, &Attempt::period);
    return attempt != plan_.attempts.end() && at - since_first(attempt->called) >= every_ - room_;
  }

  Span since_first(Time time) const { return reading(time) - reading(plan_.first); }

  // What the clock on the wall shows, as a span since 1970. Where periods go by months, all of these have 31 days.
  Span reading(Time time) const {
    if (plan_.every < counted_on_the_wall_from) return time.time_since_epoch();
    const Time shown = time + zone_offset_(time);
    if (!goes_by_months_) return shown.time_since_epoch();
    const auto day = std::chrono::floor<std::chrono::days>(shown);
    const std::chrono::year_month_day date{day};
    const int month =
        static_cast<int>(date.year()) * 12 + static_cast<int>(static_cast<unsigned>(date.month()));
    return longest_month * month + std::chrono::days(static_cast<unsigned>(date.day())) + (shown - day);
  }

  const Plan& plan_;
  const ZoneOffset& zone_offset_;
  Span every_;  // on the scale of reading()
  const Span room_;
  bool goes_by_months_ = false;
};

void note(Plan& plan, const Attempt& attempt) {
  const auto place = std::ranges::lower_bound(plan.attempts, attempt.period, {}, &Attempt::period);
  if (place != plan.attempts.end() && place->period == attempt.period) {
    *place = attempt;
  } else {
    plan.attempts.insert(place, attempt);
  }
  if (plan.attempts.size() > Plan::attempts_max) plan.attempts.erase(plan.attempts.begin());
}

// A job without a plan was run by a release that knows only the time of its end. It ran if that was less than half a period ago.
bool has_run_lately(std::optional<sys_seconds> last_success, const Call& call) {
  return last_success && std::chrono::abs(call.now - *last_success) < call.every / 2;
}

bool is_due(const Plan& plan, std::int64_t period, bool once) {
  const auto attempt = std::ranges::find(plan.attempts, period, &Attempt::period);
  if (attempt != plan.attempts.end()) return !attempt->has_succeeded && !once;
  // What is older than all that is remembered has been served, or was given up.
  return plan.attempts.size() < Plan::attempts_max || plan.attempts.front().period < period;
}

}  // namespace

Decision decide(const std::optional<Plan>& known, std::optional<sys_seconds> last_success, const Call& call,
                const ZoneOffset& zone_offset) {
  Decision decision;
  Plan& plan = decision.plan;
  if (known && known->every == call.every) {
    plan = *known;
    const Calendar calendar(plan, zone_offset);
    if (last_success && last_success != plan.last_success)
      note(plan,
           {.period = calendar.period_of(*last_success), .called = *last_success, .has_succeeded = true});
    decision.period = calendar.period_of(call.made);
    const bool was_deleted = plan.last_success && !last_success;
    if (was_deleted)
      std::erase_if(plan.attempts, [&](const Attempt& attempt) { return attempt.period == decision.period; });
    decision.runs = is_due(plan, decision.period, call.once);
  } else {
    plan = {.first = call.made, .every = call.every};
    decision.runs = !has_run_lately(last_success, call);
  }
  plan.last_success = last_success;
  if (decision.runs) note(plan, {.period = decision.period, .called = call.made});
  return decision;
}

Plan after_success(const Decision& decision, sys_seconds ended) {
  Plan plan = decision.plan;
  plan.last_success = ended;
  std::ranges::find(plan.attempts, decision.period, &Attempt::period)->has_succeeded = true;
  return plan;
}

}  // namespace bellwether::ctl
