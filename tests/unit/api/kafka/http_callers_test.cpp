// The leader's memory of HTTP workers and of redrives (QU20, QU22).
#include "api/kafka/share/http_callers.hpp"

#include <gtest/gtest.h>

#include "api/kafka/share/redrive_claims.hpp"

namespace bellwether::kafka::http_callers_test {
namespace {

using namespace std::chrono_literals;

constexpr HttpCallers::Time began{1h};

TEST(HttpCallers, ACallCountsWhileItWaitsAndForFiveSecondsAfterIt) {
  HttpCallers callers;
  callers.begin("mailers", true);
  EXPECT_EQ(callers.quiet_at("mailers", began + 1min), began + 1min + 5s);
  callers.end("mailers", true, began);
  EXPECT_EQ(callers.quiet_at("mailers", began + 1s), began + 5s);
  EXPECT_LT(callers.quiet_at("billing", began), began);
}

TEST(HttpCallers, AFullTableErrsOnTheSideOfWorkers) {
  HttpCallers callers;
  for (std::size_t count = 0; count < limits::active_groups_max + 10; ++count) {
    callers.begin(std::to_string(count), false);
    callers.end(std::to_string(count), false, began);
  }
  std::size_t entries = 0;
  callers.visit(began, [&entries](const std::string&, std::uint32_t) { ++entries; });
  EXPECT_EQ(entries, limits::active_groups_max);
  EXPECT_EQ(callers.quiet_at(std::to_string(limits::active_groups_max + 5), began), began + 5s);
}

TEST(RedriveClaims, AClaimExcludesOthersUntilItIsGivenUpOrExpires) {
  using enum RedriveClaims::Outcome;
  RedriveClaims claims;
  const RedriveClaims::Key key{"mailers.redrive", "mailers.dead"};
  EXPECT_EQ(claims.claim(key, 1, 15s, began), granted);
  EXPECT_EQ(claims.claim(key, 2, 0s, began), held_by_another);
  EXPECT_EQ(claims.claim(key, 1, 15s, began + 10s), granted);
  EXPECT_EQ(claims.claim(key, 2, 15s, began + 24s), held_by_another);
  EXPECT_EQ(claims.claim(key, 2, 15s, began + 25s), granted);
  EXPECT_EQ(claims.claim(key, 2, 0s, began + 26s), granted);
  EXPECT_EQ(claims.claim(key, 3, 15s, began + 26s), granted);
}

}  // namespace
}  // namespace bellwether::kafka::http_callers_test
