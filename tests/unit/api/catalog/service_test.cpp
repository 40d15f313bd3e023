// Services and findings as bytes: whole, from a later release, and damaged.
#include "api/catalog/service.hpp"

#include <gtest/gtest.h>

#include "api/catalog/streak.hpp"

namespace bellwether::catalog {
namespace {

Service full_service() {
  Check check{.id = "service:web:1",
              .name = "answers",
              .notes = "n",
              .kind = Check::Kind::http,
              .target = "http://127.0.0.1/",
              .method = "GET",
              .headers = {{"X-A", "1"}, {"X-A", "2"}},
              .body = "b",
              .every_ms = 10'000,
              .timeout_ms = 500,
              .failures_before_critical = 3,
              .successes_before_passing = 2,
              .removes_after_ms = 60'000,
              .client = "10.0.0.2"};
  return {.id = "web-1",
          .name = "web",
          .tags = {"v1", ""},
          .address = "10.0.0.1",
          .port = 80,
          .meta = {{"zone", "a"}},
          .tagged_addresses = "{}",
          .weight_passing = 10,
          .weight_warning = 2,
          .has_tag_override = true,
          .checks = {check, {}}};
}

TEST(ServiceBytes, AreReadAsTheyWereWritten) {
  EXPECT_EQ(read_service(encoded(full_service())), full_service());
  const Finding finding{Health::warning, "slow", 1'700'000'000'000};
  EXPECT_EQ(read_finding(encoded(finding)), finding);
}

TEST(ServiceBytes, HaveTheAdditionsOfLevel4AfterTheOlderFields) {
  Service service = full_service();
  service.external_node = "rds";
  EXPECT_TRUE(encoded(service).starts_with(encoded(full_service())));
  service.checks.front().tls_server_name = "web.example";
  service.checks.front().disables_redirects = true;
  EXPECT_EQ(read_service(encoded(service)), service);
}

TEST(ServiceBytes, MayHaveFieldsOfALaterReleaseBehindThem) {
  EXPECT_EQ(read_service(encoded(full_service()) + "more"), full_service());
}

TEST(ServiceBytes, AreNoServiceWhenTheyEndTooEarly) {
  const std::string whole = encoded(full_service());
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(read_service(std::string_view(whole).substr(0, size))) << size;
}

TEST(Findings, AreNewsForAnotherHealthAtOnceAndForAnotherOutputAfterAWhile) {
  const Finding before{Health::passing, "12 ms", 1'000'000};
  EXPECT_TRUE(is_news(before, {Health::critical, "12 ms", 1'000'001}));
  EXPECT_FALSE(is_news(before, {Health::passing, "13 ms", 1'000'001}));
  EXPECT_TRUE(is_news(before, {Health::passing, "13 ms", 1'300'000}));
  EXPECT_FALSE(is_news(before, {Health::passing, "12 ms", 9'000'000}));
  EXPECT_TRUE(is_news(before, {Health::passing, "13 ms", 5})) << "the clock was set back";
}

TEST(Findings, FollowTheThresholdsAfterTheFirstResult) {
  Check check = full_service().checks.front();
  check.failures_before_warning = 2;
  Streak streak;
  Finding last;
  std::string seen;
  for (const char result : std::string_view("+-+---+--++")) {
    if (const auto health = streak.add(check, last, result == '+' ? Health::passing : Health::critical))
      last = {*health, "output"};
    seen += "pwc"[static_cast<int>(last.health)];
  }
  EXPECT_EQ(seen, "ppppwcccccp");
}

}  // namespace
}  // namespace bellwether::catalog
