#include "ctl/jobs/record.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::ctl::record_test {
namespace {

using namespace std::chrono_literals;

JobRecord record_of_a_job() {
  const Time called(1'766'372'400'000ms);
  return {.machine = "web1 \"a\"",
          .process = 31'319,
          .session = "8f1c",
          .started = called + 5s,
          .ended = called + 35min,
          .status = 3,
          .plan = Plan{.first = called - 24h,
                       .every = 24h,
                       .attempts = {{.period = 0, .called = called - 24h, .has_succeeded = true},
                                    {.period = 1, .called = called}},
                       .last_success = std::chrono::sys_seconds(1'766'288'100s)}};
}

TEST(JobRecord, IsReadAsItWasWritten) {
  const JobRecord job = record_of_a_job();
  EXPECT_EQ(job, read_job_record(to_text(job)));
  JobRecord running = job;
  running.ended.reset();
  running.status = 0;
  running.plan.reset();
  EXPECT_EQ(running, read_job_record(to_text(running)));
}

TEST(JobRecord, WhatIsNoRecordIsNone) {
  const std::string text = to_text(record_of_a_job());
  for (const std::string& other :
       {std::string(), std::string("17"), std::string("[]"), std::string("{}"), text.substr(1)})
    EXPECT_FALSE(read_job_record(other)) << other;
}

TEST(JobRecord, ATimeThatCannotBeReckonedWithIsNone) {
  std::string text = to_text(record_of_a_job());
  text.replace(text.find("1766372405000"), 13, "9223372036854775807");
  EXPECT_FALSE(read_job_record(text));
}

}  // namespace
}  // namespace bellwether::ctl::record_test
