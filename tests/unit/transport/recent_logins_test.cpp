#include "transport/recent_logins.hpp"

#include <gtest/gtest.h>

namespace bellwether::transport::recent_logins_test {
namespace {

using std::chrono::minutes;

const RecentLogins::Principal web{.secret = {}, .name = "10.0.0.7", .ends_ms = {}};

TEST(RecentLoginsTest, KnowsWhoIsThereAndForAWhileWhoWas) {
  RecentLogins book;
  const RecentLogins::Clock::time_point begin{};
  book.came(web, begin);
  book.came(web, begin);
  book.went(web, begin + minutes(1));
  EXPECT_EQ(book.all(begin + minutes(500)).size(), 1u);
  book.went(web, begin + minutes(500));
  EXPECT_EQ(book.all(begin + minutes(559)).size(), 1u);
  EXPECT_TRUE(book.all(begin + minutes(561)).empty());
}

TEST(RecentLoginsTest, KeepsTheLatestRefusedClientsAndReportsFewAsNew) {
  RecentLogins book;
  const RecentLogins::Clock::time_point begin{};
  for (std::size_t at = 0; at < 100; ++at)
    EXPECT_EQ(book.refuse(std::to_string(at), {}, begin), at < RecentLogins::refused_max);
  EXPECT_FALSE(book.refuse("late", {}, begin + minutes(30)));
  EXPECT_FALSE(book.refuse("late", {}, begin + minutes(60)));
  EXPECT_EQ(book.refused(begin + minutes(60)).size(), RecentLogins::refused_max);
  EXPECT_EQ(book.refused(begin + minutes(61)),
            std::vector<std::string>{"late without a valid token: 2 times, last 60 s ago"});
  EXPECT_TRUE(book.refuse("next", {}, begin + minutes(61)));
}

TEST(RecentLoginsTest, ListsAClientOnceForEachMissingCredentialWithItsLatestFailedCheck) {
  RecentLogins book;
  EXPECT_TRUE(book.refuse("a valid token", access::MissingCredential::tls(), {}));
  EXPECT_TRUE(book.refuse("a valid token", {.failed_check = "aud"}, {}));
  EXPECT_FALSE(book.refuse("a valid token", {.failed_check = "exp"}, {}));
  const std::vector<std::string> expected = {
      "a valid token without TLS: once, 0 s ago",
      "a valid token without a valid token (exp): 2 times, last 0 s ago"};
  EXPECT_EQ(book.refused({}), expected);
}

TEST(RecentLoginsTest, HasRoomForNewOnesWhenOldOnesAreLongGone) {
  RecentLogins book;
  const RecentLogins::Clock::time_point begin{};
  for (std::size_t i = 0; i < RecentLogins::principals_max; ++i) {
    const RecentLogins::Principal principal{.secret = {}, .name = std::to_string(i), .ends_ms = {}};
    book.came(principal, begin);
    book.went(principal, begin);
  }
  book.came(web, begin);
  book.went(web, begin);
  EXPECT_EQ(book.all(begin).size(), RecentLogins::principals_max);
  book.came(web, begin + minutes(61));
  EXPECT_EQ(book.all(begin + minutes(61)), std::vector{web});
}

TEST(RecentLoginsTest, ManyLoginsDoNotHideAToken) {
  RecentLogins book;
  const RecentLogins::Clock::time_point begin{};
  for (std::size_t i = 0; i < 2 * RecentLogins::principals_max; ++i)
    book.came({.secret = access::Mark{}, .name = "sso:" + std::to_string(i), .ends_ms = {}}, begin);
  EXPECT_EQ(book.all(begin).size(), RecentLogins::principals_max);
  book.came(web, begin);
  EXPECT_EQ(book.all(begin).size(), RecentLogins::principals_max + 1);
}

}  // namespace
}  // namespace bellwether::transport::recent_logins_test
