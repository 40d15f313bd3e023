// A month of cron on three machines that share a job: they sleep, their clocks differ, summer time begins and ends, and the job
// fails, dies with its machine, or lasts longer than its period. A call has to run the command if its period has had no successful
// run yet, and otherwise not.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <random>
#include <vector>

#include "ctl/jobs/plan.hpp"

namespace bellwether::ctl::month_test {
namespace {

using namespace std::chrono_literals;
using std::chrono::sys_days;

constexpr Time month_begins = sys_days(std::chrono::March / 1 / 2026);
constexpr std::chrono::days month{31};
constexpr Time summer_begins = month_begins + 24h * 9 + 1h;  // both changes within this month
constexpr Time summer_ends = month_begins + 24h * 20 + 1h;

std::chrono::seconds zone_offset(Time time) { return time >= summer_begins && time < summer_ends ? 2h : 1h; }

struct Crontab {
  const char* name;
  Span step;  // between two lines that fire, on the clock on the wall
  Span every;
  bool is_by_the_wall;  // how the periods are counted
};

struct CronCall {
  Time at;    // in truth
  Time made;  // by the machine's clock
  std::int64_t period = 0;
  std::size_t machine = 0;
};

struct Machine {
  Span clock_error{0};
  std::vector<bool> sleeps_in_hour;
  bool sleeps(Time at) const {
    const auto hour = static_cast<std::size_t>((at - month_begins) / 1h);
    return hour < sleeps_in_hour.size() && sleeps_in_hour[hour];
  }
};

class Month {
 public:
  Month(const Crontab& crontab, std::uint64_t seed) : crontab_(crontab), random_(seed) {
    for (Machine& machine : machines_) {
      const auto error_ms = std::min<Span>(1min, crontab.every / 60).count();
      machine.clock_error = Span(std::uniform_int_distribution(-error_ms, error_ms)(random_));
      bool sleeps = false;
      for (int hour = 0; hour < month / 1h; ++hour) {
        if (chance(sleeps ? 0.1 : 0.02)) sleeps = !sleeps;
        machine.sleeps_in_hour.push_back(sleeps);
      }
    }
  }

  void run() {
    std::vector<CronCall> to_come = calls();
    std::vector<CronCall> waiting;
    Time now = month_begins;
    for (auto next = to_come.begin(); next != to_come.end() || !waiting.empty();) {
      if (waiting.empty()) now = std::max(now, next->at);
      while (next != to_come.end() && next->at <= now) waiting.push_back(*next++);
      const auto chosen = waiting.begin() + std::uniform_int_distribution<std::ptrdiff_t>(
                                                0, static_cast<std::ptrdiff_t>(waiting.size()) - 1)(random_);
      const CronCall call = *chosen;
      waiting.erase(chosen);
      if (!machines_[call.machine].sleeps(now)) now += take_lock(call, now);
    }
  }

  std::size_t runs = 0;

 private:
  bool chance(double part) { return std::bernoulli_distribution(part)(random_); }

  std::vector<CronCall> calls() {
    std::vector<CronCall> all;
    for (Time at = month_begins; at < month_begins + month; at += 1min) {
      const Span on_the_wall = at.time_since_epoch() + zone_offset(at) - 30min;
      if (on_the_wall % crontab_.step != 0ms) continue;
      const Span counted = crontab_.is_by_the_wall ? on_the_wall : at.time_since_epoch();
      if (all.empty()) first_ = counted;
      for (std::size_t machine = 0; machine < machines_.size(); ++machine) {
        const Span error = machines_[machine].clock_error;
        const Span late(std::uniform_int_distribution(0, 500)(random_));
        const CronCall call = {.at = at - error + late,
                               .made = at + late,
                               .period = (counted - first_) / crontab_.every,
                               .machine = machine};
        if (!machines_[machine].sleeps(call.at)) all.push_back(call);
      }
    }
    std::ranges::sort(all, {}, &CronCall::at);
    return all;
  }

  // Returns how long the command has taken.
  Span take_lock(const CronCall& call, Time now) {
    const Machine& machine = machines_[call.machine];
    const Time by_its_clock = now + machine.clock_error;
    const Decision decision = decide(
        plan_, last_success_, {.made = call.made, .now = by_its_clock, .every = crontab_.every}, zone_offset);
    EXPECT_EQ(!has_succeeded_[call.period], decision.runs)
        << crontab_.name << ", period " << call.period << ", machine " << call.machine << ", "
        << call.at.time_since_epoch().count();
    if (!decision.runs) return 0ms;
    ++runs;
    plan_ = decision.plan;
    const bool is_long = chance(0.03);
    const Span takes = crontab_.every * std::uniform_int_distribution(1, is_long ? 300 : 60)(random_) / 100;
    if (machine.sleeps(now + takes) || chance(0.1)) return takes;  // it has failed, or died
    last_success_ = std::chrono::floor<std::chrono::seconds>(by_its_clock + takes);
    plan_ = after_success(decision, *last_success_);
    has_succeeded_[call.period] = true;
    return takes;
  }

  const Crontab& crontab_;
  std::mt19937_64 random_;
  std::array<Machine, 3> machines_;
  Span first_{0};
  std::optional<Plan> plan_;
  std::optional<std::chrono::sys_seconds> last_success_;
  std::map<std::int64_t, bool> has_succeeded_;
};

TEST(Month, HasOneSuccessfulRunInEachPeriod) {
  constexpr std::array crontabs = {Crontab{"every night", 24h, 24h, true},
                                   Crontab{"hourly, a daily job", 1h, 24h, true},
                                   Crontab{"every six hours", 6h, 6h, true},
                                   Crontab{"hourly, a job of every twelve hours", 1h, 12h, true},
                                   Crontab{"hourly", 1h, 1h, false},
                                   Crontab{"every quarter of an hour, an hourly job", 15min, 1h, false}};
  for (const Crontab& crontab : crontabs) {
    for (std::uint64_t seed = 1; seed <= 40 && !testing::Test::HasFailure(); ++seed) {
      SCOPED_TRACE("seed " + std::to_string(seed));
      Month simulated(crontab, seed);
      simulated.run();
      EXPECT_GT(simulated.runs, 15U);
    }
  }
}

}  // namespace
}  // namespace bellwether::ctl::month_test
