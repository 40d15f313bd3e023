#include "api/http/permission.hpp"

#include <gmock/gmock.h>

#include "access/token.hpp"
#include "api/native/calls.hpp"
#include "base/base64.hpp"

namespace bellwether::http::permission_test {
namespace {

using testing::HasSubstr;
using transport::Standing;

constexpr std::uint64_t now_ms = 1'800'000'000'000;

Request request_to(Method method, std::string target, std::string header = {}, std::string value = {}) {
  Request request;
  request.method = method;
  request.target = std::move(target);
  if (!header.empty()) request.headers.push_back({std::move(header), std::move(value)});
  return request;
}

class PermissionTest : public testing::Test {
 protected:
  Permission permission(Standing::Kind kind = Standing::Kind::stranger) {
    return {native_routes(), keyring, {kind}};
  }
  std::string token(const std::string& grant) { return access::make_token(keyring->newest(), grant).value(); }
  int status(Permission& permission, const Request& request,
             std::optional<access::Right> of_front_end = std::nullopt) {
    const auto refusal = permission.refuse(request, of_front_end, now_ms);
    return refusal ? refusal->status : 200;
  }

  std::shared_ptr<access::Keyring> keyring =
      std::make_shared<access::Keyring>(*access::Keyring::read(line_of(access::new_secret())));
};

// tests/cluster/security/rights_test.py tries the calls that exist.
TEST_F(PermissionTest, ACallThatDoesNotExistNeedsAToken) {
  Permission one = permission();
  EXPECT_EQ(status(one, request_to(Method::get, "/nothing")), 401);
  EXPECT_EQ(status(one, request_to(Method::get, "/nothing", "authorization", token("billing"))), 200);
}

TEST_F(PermissionTest, TheTokenComesInEachWayThatClientsKnow) {
  const std::string known = token("app all");
  const std::pair<const char*, std::string> ways[] = {
      {"authorization", "Bearer " + known},
      {"authorization", "bearer  " + known},
      {"authorization", "Basic " + to_base64("anybody:" + known)},
      {"authorization", known},
      {"x-consul-token", known}};
  for (const auto& [header, value] : ways) {
    Permission one = permission();
    EXPECT_EQ(status(one, request_to(Method::get, "/v1/status", header, value)), 200)
        << header << ": " << value;
    ASSERT_NE(one.grant(), nullptr);
    EXPECT_EQ(one.grant()->name(), "app");
  }
  Permission one = permission();
  EXPECT_EQ(status(one, request_to(Method::get, "/v1/kv/a?token=" + known), access::Right::token), 200);
  EXPECT_EQ(status(one, request_to(Method::get, "/v1/status?token=" + known)), 401);
}

TEST_F(PermissionTest, AFrontEndSaysWhichCallsNeedNoToken) {
  Permission one = permission();
  EXPECT_EQ(status(one, request_to(Method::get, "/version"), access::Right::none), 200);
  EXPECT_EQ(status(one, request_to(Method::get, "/v1/kv/a"), access::Right::token), 401);
}

TEST_F(PermissionTest, EndsWithTheToken) {
  Permission one = permission();
  const Request request =
      request_to(Method::get, "/v1/status", "authorization", "Bearer " + token("app all until=2027-01-31"));
  EXPECT_EQ(status(one, request), 200);
  const auto refusal = one.refuse(request, std::nullopt, *one.grant()->ends_ms());
  ASSERT_TRUE(refusal);
  EXPECT_THAT(refusal->why.message, HasSubstr("has expired"));
}

TEST_F(PermissionTest, EndsWhenTheNameIsRevoked) {
  Permission one = permission();
  const Request request =
      request_to(Method::get, "/v1/status", "authorization", "Bearer " + token("app all"));
  keyring->await_revocations();
  EXPECT_EQ(status(one, request), 200);
  EXPECT_TRUE(one.may_be_revoked());
  keyring->revoke(std::make_shared<const access::RevokedNames>());
  EXPECT_EQ(status(one, request), 200);
  EXPECT_FALSE(one.may_be_revoked());
  const std::string name = access::to_string(keyring->newest().mark()) + " app";
  keyring->revoke(std::make_shared<const access::RevokedNames>(access::RevokedNames{name}));
  EXPECT_EQ(status(one, request), 401);
}

// A request may wait until the node knows whose tokens were revoked.
TEST_F(PermissionTest, OfALoginInFrontEndsAsWell) {
  Standing standing{Standing::Kind::program};
  standing.grant = *access::Grant::read("app all");
  standing.secret = keyring->newest().mark();
  Permission one(native_routes(), keyring, standing);
  const Request request = request_to(Method::post, "/v1/messages");
  EXPECT_EQ(status(one, request), 200);
  const std::string name = access::to_string(*standing.secret) + " app";
  keyring->revoke(std::make_shared<const access::RevokedNames>(access::RevokedNames{name}));
  EXPECT_EQ(status(one, request), 401);
}

TEST_F(PermissionTest, TenWrongTokensInARowEndTheConnection) {
  Permission one = permission();
  const Request wrong = request_to(Method::get, "/v1/status", "authorization", "Bearer bwt1_wrong");
  const Request right = request_to(Method::get, "/v1/status", "authorization", "Bearer " + token("app"));
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(one.refuse(wrong, std::nullopt, now_ms)->ends_connection);
  EXPECT_EQ(status(one, right), 200);
  for (int i = 0; i < 9; ++i) EXPECT_FALSE(one.refuse(wrong, std::nullopt, now_ms)->ends_connection);
  EXPECT_TRUE(one.refuse(wrong, std::nullopt, now_ms)->ends_connection);
}

TEST_F(PermissionTest, WithoutTlsOnlyHealthIsTold) {
  Permission one = permission(Standing::Kind::plain);
  EXPECT_EQ(status(one, request_to(Method::get, "/healthz")), 200);
  EXPECT_EQ(status(one, request_to(Method::get, "/")), 403);
  EXPECT_FALSE(one.take_exposed_token());
  EXPECT_EQ(status(one, request_to(Method::get, "/v1/status", "authorization", "Bearer " + token("app all"))),
            403);
  EXPECT_TRUE(one.take_exposed_token());
  EXPECT_FALSE(one.take_exposed_token());
}

// A node with --allow-open.
TEST_F(PermissionTest, IsEverybodysWhileThoseWithoutTlsAreServed) {
  Standing standing;
  standing.plain_from = "10.0.0.7";
  Permission one(native_routes(), keyring, standing);
  EXPECT_EQ(status(one, request_to(Method::get, "/healthz")), 200);
  EXPECT_FALSE(one.take_principal());
  EXPECT_EQ(status(one, request_to(Method::post, "/v1/messages")), 200);
  EXPECT_EQ(one.take_principal()->name, "10.0.0.7");
  EXPECT_FALSE(one.take_exposed_token());
  const Request exposed =
      request_to(Method::post, "/v1/messages", "authorization", "Bearer " + token("app all"));
  EXPECT_EQ(status(one, exposed), 200);
  EXPECT_TRUE(one.take_exposed_token());
  EXPECT_EQ(status(one, exposed), 200);
  EXPECT_FALSE(one.take_exposed_token());
  EXPECT_FALSE(one.take_principal());
  EXPECT_EQ(one.grant(), nullptr);
}

TEST_F(PermissionTest, AtAnOpenNodeIsEverybodys) {
  Permission open(native_routes(), nullptr, Standing());
  EXPECT_EQ(status(open, request_to(Method::post, "/v1/messages")), 200);
  EXPECT_EQ(open.grant(), nullptr);
}

}  // namespace
}  // namespace bellwether::http::permission_test
