#include "api/syslog/refusal_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "api/syslog/limits.hpp"
#include "fixture.hpp"

namespace bellwether::syslog::refusal_log_test {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;

TEST(SyslogRefusalLog, NamesEachSenderOnceAMinute) {
  FakeService service;
  RefusalLog log(service);
  const RefusalLog::Time start{};
  log.say("10.0.0.1", "why", start);
  log.say("10.0.0.1", "why", start + seconds(59));
  log.say("10.0.0.2", "why", start + seconds(59));
  log.say("10.0.0.1", "still", start + seconds(60));
  EXPECT_THAT(service.warnings, ElementsAre("syslog from 10.0.0.1: why", "syslog from 10.0.0.2: why",
                                            "syslog from 10.0.0.1: still"));
}

TEST(SyslogRefusalLog, NamesABoundedNumberOfSendersInThatTime) {
  FakeService service;
  RefusalLog log(service);
  const RefusalLog::Time start{};
  for (std::size_t i = 0; i < 2 * limits::senders_named_max; ++i) log.say(std::to_string(i), "why", start);
  EXPECT_EQ(service.warnings.size(), limits::senders_named_max);
  log.say("another", "why", start + limits::named_again_after);
  EXPECT_EQ(service.warnings.size(), limits::senders_named_max + 1);
}

}  // namespace
}  // namespace bellwether::syslog::refusal_log_test
