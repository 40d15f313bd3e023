#include "service/audit_trail.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace bellwether::service::audit_trail_test {
namespace {

using namespace std::chrono_literals;
using Kind = AuditTrail::Kind;

class AuditBounds : public testing::Test {
 protected:
  int admitted(Kind kind, const std::string& name, int tries, std::chrono::seconds after = {}) {
    int count = 0;
    for (int i = 0; i < tries; ++i) count += trail.admits(kind, name, start + after) ? 1 : 0;
    return count;
  }

  const AuditTrail::Clock::time_point start = AuditTrail::Clock::now();
  AuditTrail::Clock::time_point wake;
  std::vector<std::string> lines;
  AuditTrail trail{[this](const std::string& line) { lines.push_back(line); },
                   [this](auto time) { wake = time; }};
};

TEST_F(AuditBounds, EachNameHasItsOwnMinuteForEachKindAndTheRestIsCounted) {
  EXPECT_EQ(admitted(Kind::change, "shop", 130), 100);
  EXPECT_EQ(admitted(Kind::refusal, "shop", 100), 100);
  EXPECT_EQ(admitted(Kind::refusal, "mail", 105, 30s), 100);
  EXPECT_EQ(wake, start + 60s);
  trail.end_periods(wake);
  EXPECT_THAT(
      lines, testing::ElementsAre("audit: shop had 30 more changes of keys and services in the last minute"));
  EXPECT_EQ(admitted(Kind::change, "shop", 1, 61s), 1);
  EXPECT_EQ(admitted(Kind::refusal, "mail", 1, 61s), 0);
  EXPECT_EQ(wake, start + 90s);
  trail.end_periods(wake);
  EXPECT_EQ(lines.back(), "audit: mail had 6 more refusals in the last minute");
}

TEST_F(AuditBounds, NamesBeyondTheLimitShareOneAllowance) {
  int count = 0;
  for (std::size_t i = 0; i < AuditTrail::audit_names_max + 150; ++i)
    count += admitted(Kind::refusal, std::to_string(i), 1);
  EXPECT_EQ(count, AuditTrail::audit_names_max + 100);
  trail.end_periods(wake);
  EXPECT_THAT(lines, testing::ElementsAre("audit: other names had 50 more refusals in the last minute"));
}

TEST_F(AuditBounds, ACreationIsRememberedOnlyWhileARequestIsInFlight) {
  auto first = trail.creation_of("orders");
  *first = true;
  EXPECT_TRUE(*trail.creation_of("orders"));
  first.reset();
  EXPECT_FALSE(*trail.creation_of("orders"));
}

}  // namespace
}  // namespace bellwether::service::audit_trail_test
