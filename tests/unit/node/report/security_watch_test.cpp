#include "node/report/security_watch.hpp"

#include <gmock/gmock.h>

#include "access/secret.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::node::security_watch_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using transport::RecentLogins;

constexpr std::uint64_t day_ms = 24ull * 60 * 60 * 1000;

class SecurityWatchTest : public testing::Test {
 protected:
  void come(std::optional<access::Mark> secret, std::string name, std::optional<std::uint64_t> ends_ms = {}) {
    principals.came({secret, std::move(name), ends_ms}, RecentLogins::Clock::now());
  }

  RecentLogins principals;
  std::shared_ptr<access::Keyring> keyring = std::make_shared<access::Keyring>(
      *access::Keyring::read(line_of(access::new_secret()) + "\n" + line_of(access::new_secret())));
  const access::Mark newest = keyring->all()[0].mark(), former = keyring->all()[1].mark();
  asio::io_context io;
  SecurityWatch door{io, principals, keyring, false};
};

TEST_F(SecurityWatchTest, SaysNothingAsLongAsNobodyHasToDoAnything) {
  come(newest, "billing");
  come(newest, "batch", wall_clock_ms() + 40 * day_ms);
  EXPECT_TRUE(door.in_words().empty());
}

TEST_F(SecurityWatchTest, NamesWhoUsesAnOlderSecretAndWhoseTokenEndsSoon) {
  come(former, "billing");
  come(newest, "batch", wall_clock_ms() / day_ms * day_ms + 2 * day_ms);  // the end of tomorrow
  EXPECT_THAT(door.in_words(), ElementsAre(HasSubstr("billing"), HasSubstr("batch 2")));
}

TEST_F(SecurityWatchTest, NamesAnExpiredTokenUntilItIsReplaced) {
  const auto grant = access::Grant::read("billing put until=2025-01-31");
  ASSERT_TRUE(grant);
  EXPECT_TRUE(keyring->refuses_as_expired(*grant, wall_clock_ms() - 120'000));
  ASSERT_EQ(door.expiries().size(), 1U);
  EXPECT_THAT(door.expiries()[0].text, HasSubstr("billing has expired"));
  come(newest, "billing");
  EXPECT_TRUE(door.expiries().empty());
  EXPECT_TRUE(keyring->refuses_as_expired(*grant, wall_clock_ms()));
  EXPECT_EQ(door.expiries().size(), 1U) << "another instance still has the old token";
}

TEST_F(SecurityWatchTest, LI11ListsALoginOnceAndNamesNobodyInARotation) {
  come(access::fingerprint_of("a key"), "sso:ann");
  come(access::fingerprint_of("the next key"), "sso:ann");
  come(access::fingerprint_of("a dropped secret"), "billing");
  ASSERT_EQ(door.in_words().size(), 1U);
  EXPECT_NE(door.in_words().front().find("each needs the new ca.pem"), std::string::npos);
  EXPECT_EQ(door.in_words().front().find("sso:"), std::string::npos);
  ASSERT_EQ(door.tokens().size(), 1U);
  EXPECT_EQ(door.tokens()[0].name, "sso:ann");
  EXPECT_FALSE(door.tokens()[0].is_revoked);
  keyring->revoke(
      std::make_shared<access::RevokedNames>(access::RevokedNames{std::string(32, '0') + " sso:ann"}));
  EXPECT_TRUE(door.tokens()[0].is_revoked);
}

TEST_F(SecurityWatchTest, LI11TheMetricsNameOnlyTheProviderOfALogin) {
  come(access::fingerprint_of("a key"), "sso:ann");
  metrics::Exposition exposition;
  door.tell_metrics(exposition);
  EXPECT_THAT(exposition.text(), HasSubstr("bellwether_program_in_use{program=\"sso\"} 1"));
  EXPECT_THAT(exposition.text(), testing::Not(HasSubstr("sso:")));
}

TEST_F(SecurityWatchTest, NamesWhoSpeaksWithoutTlsWhileThatIsAllowed) {
  const SecurityWatch open(io, principals, keyring, true);
  EXPECT_THAT(open.in_words(), ElementsAre(HasSubstr("nobody did")));
  come({}, "10.0.0.7");
  EXPECT_THAT(open.in_words(), ElementsAre(HasSubstr("this came from 10.0.0.7")));
}

}  // namespace
}  // namespace bellwether::node::security_watch_test
