#include "node/report/step_meter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace bellwether::node::step_meter_test {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

StepMeter::Duration steady;
StepMeter::Duration cpu;
int cpu_looks = 0;

void work(StepMeter::Duration time) { steady += time, cpu += time; }
void wait(StepMeter::Duration time) { steady += time; }

class StepMeterTest : public testing::Test {
 protected:
  // The current name is global, and an earlier test of the program may have left one.
  static void SetUpTestSuite() { StepName().begin(); }

  std::string scrape() {
    metrics::Exposition exposition;
    meter.tell_metrics(exposition);
    return exposition.text();
  }
  static double value_in(const std::string& text, const std::string& name) {
    const auto at = text.find("\n" + name + " ");
    return at == std::string::npos ? -1 : std::stod(text.substr(at + name.size() + 2));
  }
  double longest(const std::string& name) {
    return value_in(scrape(), "bellwether_step_longest_seconds{step=\"" + name + "\"}");
  }

  const StepName lists{"lists"};
  const StepName sums{"sums"};
  std::vector<std::string> told;
  StepMeter meter{
      milliseconds(100),
      [this](StepName name, StepMeter::Duration took) {
        told.push_back(StepName::all()[name.number()] + " " + std::to_string(took / milliseconds(1)));
      },
      {[] { return steady; }, [] { return ++cpu_looks, cpu; }}};
};

TEST_F(StepMeterTest, ListsANameThatNeverCame) { EXPECT_EQ(longest("lists"), 0); }

TEST_F(StepMeterTest, CountsNeitherSleepNorWaiting) {
  wait(milliseconds(900));
  lists.begin();
  work(milliseconds(3));
  wait(milliseconds(900));
  meter.end_step();
  EXPECT_NEAR(longest("lists"), 0.003, 1e-6);
  EXPECT_NEAR(longest("other"), 0, 1e-6);
  EXPECT_THAT(told, ElementsAre());
}

TEST_F(StepMeterTest, CountsWorkBehindASleepThatSaysNoName) {
  wait(milliseconds(900));
  work(milliseconds(7));
  meter.end_step();
  EXPECT_NEAR(longest("other"), 0.007, 1e-6);
}

TEST_F(StepMeterTest, TheLargestShareCountsTheWholeStep) {
  for (int round = 0; round < 10; ++round) {
    lists.begin();
    work(milliseconds(8));
    sums.begin();
    work(milliseconds(3));
  }
  meter.end_step();
  EXPECT_NEAR(longest("lists"), 0.110, 1e-6);
  EXPECT_NEAR(longest("sums"), 0.030, 1e-6);
  EXPECT_THAT(told, ElementsAre("lists 110"));
  EXPECT_EQ(StepName::current().number(), StepName().number());
}

TEST_F(StepMeterTest, ShortStepsDoNotAddUpAndSeldomCostASystemCall) {
  cpu_looks = 0;
  for (int step = 0; step < 10'000; ++step) {
    lists.begin();
    work(microseconds(5));
    meter.end_step();
  }
  EXPECT_EQ(cpu_looks, 100);
  EXPECT_NEAR(longest("lists"), 5e-6, 1e-7);
  const std::string text = scrape();
  EXPECT_EQ(value_in(text, "bellwether_step_seconds_bucket{le=\"0.001\"}"), 10'000);
  EXPECT_NEAR(value_in(text, "bellwether_step_seconds_sum"), 0.05, 1e-4);
}

TEST_F(StepMeterTest, AScrapeForgetsTheRecentStepsAlone) {
  lists.begin();
  work(milliseconds(4));
  meter.end_step();
  const std::string recent = "bellwether_step_longest_recent_seconds{step=\"lists\"}";
  EXPECT_NEAR(value_in(scrape(), recent), 0.004, 1e-6);
  EXPECT_THAT(scrape(), Not(HasSubstr(recent)));
  EXPECT_NEAR(longest("lists"), 0.004, 1e-6);
}

TEST_F(StepMeterTest, TheTimeBeforeTheEventLoopDoesNotCount) {
  wait(milliseconds(500));
  cpu += milliseconds(70'000);
  meter.begin_on_this_thread();
  wait(milliseconds(500));
  work(milliseconds(2));
  meter.end_step();
  EXPECT_NEAR(longest("other"), 0.002, 1e-6);
}

}  // namespace
}  // namespace bellwether::node::step_meter_test
