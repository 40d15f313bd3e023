#include "ctl/jobs/plan.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <optional>

namespace bellwether::ctl::plan_test {
namespace {

using namespace std::chrono_literals;
using std::chrono::sys_days;
using std::chrono::sys_seconds;

constexpr sys_days summer_begins = std::chrono::March / 29 / 2026;

std::chrono::seconds in_berlin(Time time) { return time < summer_begins + 1h ? 1h : 2h; }

// What three machines share: they take the lock one after the other.
class Job {
 public:
  explicit Job(Span every) : every_(every) {}

  // Returns whether the command ran, for `takes`.
  bool call(Time made, Span takes = 1min, bool succeeds = true, bool once = false) {
    now_ = std::max(now_, made);
    const Decision decision =
        decide(plan, last_success, {.made = made, .now = now_, .every = every_, .once = once}, in_berlin);
    if (!decision.runs) return false;
    now_ += takes;
    plan = decision.plan;
    if (succeeds) {
      last_success = std::chrono::floor<std::chrono::seconds>(now_);
      plan = after_success(decision, *last_success);
    }
    return true;
  }

  std::optional<Plan> plan;
  std::optional<sys_seconds> last_success;

 private:
  const Span every_;
  Time now_{};
};

constexpr Time start = sys_days(std::chrono::January / 5 / 2026) + 3h;

TEST(Plan, ARunThatTakesMoreThanHalfAPeriodKeepsTheNextOneFromNothing) {
  Job job(1h);
  for (int hour = 0; hour < 5; ++hour) EXPECT_TRUE(job.call(start + hour * 1h, 35min)) << hour;
}

TEST(Plan, AnHourlyCrontabRunsADailyJobOnceADayAtTheSameTime) {
  Job job(24h);
  for (int hour = 0; hour < 24 * 10; ++hour) EXPECT_EQ(hour % 24 == 0, job.call(start + hour * 1h)) << hour;
}

TEST(Plan, ARunThatWasMadeUpForDoesNotMoveTheNextOne) {
  Job job(24h);
  job.call(start);
  EXPECT_TRUE(job.call(start + 24h + 9h)) << "all machines slept";
  EXPECT_TRUE(job.call(start + 48h));
}

TEST(Plan, ACallBelongsToThePeriodInWhichItWasMade) {
  Job job(1h);
  EXPECT_TRUE(job.call(start, 150min));
  EXPECT_TRUE(job.call(start + 2h)) << "it gets the lock before the one of an hour earlier";
  EXPECT_TRUE(job.call(start + 1h));
  EXPECT_FALSE(job.call(start + 1h)) << "another machine's";
  EXPECT_FALSE(job.call(start + 2h));
  EXPECT_FALSE(job.call(start));
}

TEST(Plan, AJobOfEveryNightAlsoRunsAfterTheNightOf23Hours) {
  Job job(24h);
  const Time last_of_winter = summer_begins - 24h + 2h;  // three o'clock
  EXPECT_TRUE(job.call(last_of_winter));
  EXPECT_TRUE(job.call(last_of_winter + 23h));
  EXPECT_FALSE(job.call(last_of_winter + 24h)) << "a machine whose crontab follows UTC";
  EXPECT_TRUE(job.call(last_of_winter + 47h));
}

Time first_of_month(int month) {
  return sys_days((std::chrono::January / 1 / 2026) + std::chrono::months(month)) + 2h;
}

TEST(Plan, AMonthlyCrontabRunsInEachMonth) {
  for (const auto every : {28, 30, 31}) {
    Job job(every * 24h);
    for (int month = 0; month < 120; ++month)
      EXPECT_TRUE(job.call(first_of_month(month))) << every << ", month " << month;
  }
  Job quarterly(90 * 24h);
  for (int month = 0; month < 120; ++month)
    EXPECT_EQ(month % 3 == 0, quarterly.call(first_of_month(month))) << month;
}

TEST(Plan, ADailyCrontabRunsAMonthlyJobOnceAMonth) {
  Job job(30 * 24h);
  for (Time day = first_of_month(0); day < first_of_month(24); day += 24h) {
    const bool is_first =
        std::chrono::year_month_day(std::chrono::floor<std::chrono::days>(day)).day() == std::chrono::day(1);
    EXPECT_EQ(is_first, job.call(day));
  }
}

TEST(Plan, AnHourlyJobFollowsTheRealTime) {
  Job job(1h);
  for (int hour = 0; hour < 5; ++hour) EXPECT_TRUE(job.call(summer_begins - 2h + hour * 1h)) << hour;
}

TEST(Plan, CallsThatAreALittleEarlyOrLateBelongToTheSamePeriod) {
  Job job(24h);
  EXPECT_TRUE(job.call(start + 5s));
  EXPECT_FALSE(job.call(start - 50s));
  EXPECT_TRUE(job.call(start + 24h - 3min));
  EXPECT_FALSE(job.call(start + 24h + 3min));
}

// The first run was made by hand, some minutes after the usual time: the calls of each night stand at the beginning of a period.
TEST(Plan, NoNightIsLeftOutWhereverPeriodsBegin) {
  for (const bool succeeds : {true, false}) {
    for (Span late = -10min; late < 10min; late += 7s) {
      Job job(24h);
      const auto call = [&](Time made) { return job.call(made, 1min, succeeds, !succeeds); };
      call(start - 24h + late);
      call(start);
      for (int night = 1; night < 9; ++night) {
        const Time usual = start + night * 24h;
        const Span jitter = night * 17s % 60s;
        const int runs = call(usual + jitter) + call(usual - jitter) + call(usual);
        EXPECT_EQ(1, runs) << succeeds << ", " << late.count() << " ms late, night " << night;
      }
    }
  }
}

TEST(Plan, AJobThatFailsIsTriedByEachMachineAndWithOnceByOne) {
  Job job(1h);
  EXPECT_TRUE(job.call(start, 1min, false));
  EXPECT_TRUE(job.call(start, 1min, false));
  EXPECT_FALSE(job.call(start, 1min, false, true));
  EXPECT_TRUE(job.call(start + 1h, 1min, false, true));
  EXPECT_FALSE(job.call(start + 1h, 1min, false, true));
  EXPECT_TRUE(job.call(start + 1h)) << "a person leaves out --once to try again";
}

TEST(Plan, WithoutItsLastSuccessAJobRunsOnceMore) {
  for (const bool once : {false, true}) {
    Job job(24h);
    job.call(start);
    job.last_success.reset();
    EXPECT_TRUE(job.call(start + 1h, 1min, true, once));
    EXPECT_FALSE(job.call(start + 2h, 1min, true, once));
    EXPECT_TRUE(job.call(start + 24h)) << "the periods stay where they were";
    job.last_success.reset();
    EXPECT_TRUE(job.call(start + 25h, 1min, false, once));
    EXPECT_EQ(!once, job.call(start + 25h, 1min, false, once));
  }
}

TEST(Plan, ASuccessThatAnOlderReleaseHasWrittenCounts) {
  Job job(24h);
  job.last_success = std::chrono::floor<std::chrono::seconds>(start) - 22h;
  EXPECT_TRUE(job.call(start)) << "the last one took two hours";
  job.last_success = *job.last_success + 24h;
  EXPECT_FALSE(job.call(start + 24h));
  EXPECT_TRUE(job.call(start + 48h));
}

TEST(Plan, AWrongClockKeepsNobodyElseFromRunning) {
  for (const Span off : {Span(-24h * 365 * 50), Span(24h * 365 * 100)}) {
    Job first(24h);
    first.call(start + off);
    Job later(24h);
    later.call(start);
    later.call(start + off);
    for (Job* job : {&first, &later}) {
      // The machine of the wrong clock was the last one that had the lock: the others go by their own clocks.
      Job others(24h);
      others.plan = job->plan;
      others.last_success = job->last_success;
      for (int night = 1; night < 80; ++night) EXPECT_TRUE(others.call(start + night * 24h)) << night;
    }
  }
}

TEST(Plan, AnotherPeriodBeginsANewPlan) {
  Job daily(24h);
  daily.call(start);
  Job hourly(1h);
  hourly.plan = daily.plan;
  hourly.last_success = daily.last_success;
  EXPECT_FALSE(hourly.call(start + 10min)) << "it has just run";
  EXPECT_TRUE(hourly.call(start + 1h));
  EXPECT_TRUE(hourly.call(start + 2h));
}

TEST(Plan, RemembersABoundedNumberOfPeriods) {
  Job job(1h);
  for (int hour = 0; hour < 500; ++hour) EXPECT_TRUE(job.call(start + hour * 1h));
  EXPECT_EQ(Plan::attempts_max, job.plan->attempts.size());
  EXPECT_FALSE(job.call(start + 3h)) << "it has waited for weeks";
}

}  // namespace
}  // namespace bellwether::ctl::plan_test
