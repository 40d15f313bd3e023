// Clients that log in with a JWT. tests/cluster/security/logins_programs_test.py keeps renewing it.
#include <future>
#include <string>

#include "stage.hpp"

namespace bellwether::login_cases {
namespace {

using stage::fails;
using stage::numbers;
using stage::order;
using stage::own_name;
using stage::texts_in;
using Kind = ClientError::Kind;

TEST(Jwt, NeedsTheClustersCaFile) {
  const std::string jwt = order({"jwt"});
  EXPECT_TRUE(fails(Client::try_open({.token_file = jwt}), Kind::invalid, "ca_file or BELLWETHER_CA"));
  EXPECT_TRUE(
      fails(Client::try_open_with({.token_file = jwt}, {.ca_file = jwt}), Kind::invalid, "no certificate"));
  Client client({.token_file = jwt}, {.ca_file = order({"ca"})});
  EXPECT_EQ(client.append(own_name(), "a").offset, 0);
}

// The member would close the first connection only when the former JWT expires.
TEST(Jwt, AKeptConnectionIsNotReusedAfterARenewal) {
  Client client({.token_file = order({"lasting_jwt", "team"})}, {.ca_file = order({"ca"})});
  EXPECT_TRUE(client.try_get("a"));
  order({"lasting_jwt", "strangers"});
  EXPECT_TRUE(fails(client.try_get("a"), Kind::refused, "rule"));
}

TEST(Jwt, ACallWaitsForALateRenewalWithinItsTimeout) {
  const TlsOptions tls{.ca_file = order({"ca"})};
  Client client({.token_file = order({"jwt"})}, tls);
  Client hasty({.token_file = order({"jwt"}), .patience = std::chrono::seconds(5)}, tls);
  client.put("late", "before");
  EXPECT_TRUE(hasty.try_get("late"));
  order({"let_jwt_expire"});
  auto stored = client.append_later(own_name(), "a");
  auto put = std::async(std::launch::async, [&client] { return client.try_put("late", "after"); });
  EXPECT_TRUE(fails(hasty.try_get("late"), Kind::unavailable, "has expired"));
  EXPECT_TRUE(
      fails(Client({.token_file = order({"jwt"})}, tls).try_get("late"), Kind::refused, "has expired"));
  order({"renew_jwt"});
  EXPECT_TRUE(stored.get());
  EXPECT_TRUE(put.get());
  EXPECT_EQ(hasty.get("late").value().value, "after");
}

TEST(JwtThroughDeaths, AClientGoesOnThroughFiveRenewalsAndTheLeadersDeath) {
  Client client({.token_file = order({"jwt"})}, {.ca_file = order({"ca"})});
  const Lead lead = client.lead("leader");
  Following following = client.follow(own_name(), "billing");
  Watch watch = client.watch("count");
  int count = 0;
  for (int renewal = 0; renewal < 5; ++renewal) {
    auto outlived = std::async(std::launch::async, [renewal] {
      if (renewal == 2) order({"kill_leader"});
      order({"outlive_jwt"});
    });
    while (outlived.wait_for(std::chrono::milliseconds(5)) != std::future_status::ready) {
      const std::string text = std::to_string(count++);
      client.append(own_name(), text, {.while_leading = &lead});
      client.put("count", text);
      ASSERT_EQ(following.next()->text, text);
      ASSERT_EQ(*watch.next(), text);
    }
  }
  following.done();
  EXPECT_TRUE(lead.holds());
  EXPECT_EQ(texts_in(client, own_name()), numbers(0, count));
}

}  // namespace
}  // namespace bellwether::login_cases
