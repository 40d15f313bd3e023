// ctl/jobs/plan.hpp: which period of a job a call of `bellwetherctl lock --every` belongs to, and whether that call runs
// the command. Periods follow one another from the first run on, and each has one successful run.
//
//        first           + every         + 2 every
//     ----|---------------|---------------|---------------
//      [    period 0    )[    period 1   )[    period 2   )
//
// A period begins a little before its mark, because clocks differ and the call that made the first run may have been a slow one.
// Periods of two hours and more are counted on the clock on the wall, as crontabs are: so the day of 23 hours is one period, too. Those
// of about a month, or several, go by the calendar: a crontab for the first day of each month fires after 28 to 31 days.
// Threads: values; no clock and no I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace bellwether::ctl {

using Time = std::chrono::sys_time<std::chrono::milliseconds>;
using Span = std::chrono::milliseconds;

// What the clock on the wall is ahead of UTC at that time.
using ZoneOffset = std::function<std::chrono::seconds(Time)>;

// The last attempt at a period.
struct Attempt {
  std::int64_t period = 0;
  Time called;  // when the call was made, which may have waited long for the lock
  bool has_succeeded = false;

  friend bool operator==(const Attempt&, const Attempt&) = default;
};

// What the machines that share a job remember of it.
struct Plan {
  static constexpr std::size_t attempts_max = 50;

  Time first;  // the call that made the first run
  Span every{0};
  std::vector<Attempt> attempts = {};  // one for each period, in their order; the last ones
  // What KEY/last-success was when this plan was written. Somebody else has written the key if it is another one by now.
  std::optional<std::chrono::sys_seconds> last_success = {};

  friend bool operator==(const Plan&, const Plan&) = default;
};

struct Call {
  Time made;
  Time now;  // the call has waited for the lock until then
  Span every{0};
  bool once = false;  // a period that has failed is not tried again
};

struct Decision {
  bool runs = false;
  std::int64_t period = 0;
  Plan plan;  // to be stored before the command runs, so that the attempt is known
};

// `last_success` is what KEY/last-success has. A person deletes that key to have the command run again, and releases without
// plans read and write nothing else.
Decision decide(const std::optional<Plan>& known, std::optional<std::chrono::sys_seconds> last_success,
                const Call& call, const ZoneOffset& zone_offset);

// Returns the plan once the command of that decision has succeeded.
Plan after_success(const Decision& decision, std::chrono::sys_seconds ended);

}  // namespace bellwether::ctl
