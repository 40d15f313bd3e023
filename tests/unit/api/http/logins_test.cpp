// JWTs at an HTTP session (docs/internals/logins.md, LI5, LI7, LI8 and LI13). The calls of LI15 need TLS, so
// tests/cluster/security/logins_http_test.py has most of their tests.
#include "access/token.hpp"
#include "api/http/limits.hpp"
#include "base/base64.hpp"
#include "fake_logins.hpp"
#include "fixture.hpp"

namespace bellwether::http::logins_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

// Keeps each request for /wait until the test responds, as a blocking query does. /open needs no token.
class Waiter : public FrontEnd {
 public:
  bool has(std::string_view path) const override { return path == "/wait" || path == "/open"; }
  Subscription answer(const Request&, asio::any_io_executor, OnResponse done) override {
    respond = std::move(done);
    return std::make_shared<int>(0);
  }
  access::Right right_for(std::string_view path) const override {
    return path == "/open" ? access::Right::none : access::Right::token;
  }
  void reword(const Request&, Refusal&) const override {}

  OnResponse respond;
};

class HttpLogins : public SessionTest {
 protected:
  HttpLogins() {
    keyring = keys;
    front_end = waiter;
    standing.kind = transport::Standing::Kind::stranger;
  }
  void connect() {
    SessionTest::connect();
    session->on_locked_out = [this](const access::MissingCredential& lacks, std::string_view) {
      lacking.push_back(lacks.text());
    };
    session->on_known = [this](const transport::RecentLogins::Principal& one) { known.push_back(one.name); };
  }
  void get(const std::string& target, const std::string& authorization = "Bearer eyJa") {
    received.clear();
    const std::string header = authorization.empty() ? "" : "Authorization: " + authorization + "\r\n";
    send("GET " + target + " HTTP/1.1\r\nHost: x\r\n" + header + "\r\n");
  }
  bool is_verifying() {
    return run([this] { return !logins->waiting.empty(); });
  }

  std::shared_ptr<FakeLogins> logins = std::make_shared<FakeLogins>();
  std::shared_ptr<access::Keyring> keys = FakeLogins::keyring_with(logins);
  std::shared_ptr<Waiter> waiter = std::make_shared<Waiter>();
  std::vector<std::string> lacking;
  std::vector<std::string> known;
  const std::string longest_jwt = "eyJ" + std::string(access::jwt_bytes_max - 3, 'a');
};

TEST_F(HttpLogins, ARequestWaitsForItsJwtOnlyOnce) {
  connect();
  get("/v1/token");
  ASSERT_TRUE(is_verifying());
  EXPECT_THAT(received, IsEmpty());
  logins->decide(FakeLogins::grant_of("read"));
  EXPECT_TRUE(wait_for(R"("name":"sso:ada")"));
  get("/v1/token");
  EXPECT_TRUE(wait_for(R"("name":"sso:ada")"));
  EXPECT_THAT(known, ElementsAre("sso:ada"));
  EXPECT_THAT(lacking, IsEmpty());
}

TEST_F(HttpLogins, APipelinedRequestDoesNotInheritTheResult) {
  connect();
  get("/v1/token");
  get("/v1/token", "Bearer eyJb");
  ASSERT_TRUE(is_verifying());
  logins->decide(FakeLogins::grant_of("read"));
  ASSERT_TRUE(is_verifying());
  EXPECT_EQ(logins->waiting.front().first, "eyJb");
  logins->decide(FakeLogins::wrong_audience());
  EXPECT_TRUE(wait_for("401 Unauthorized"));
  EXPECT_THAT(received, StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpLogins, TheBodyIsAskedForOnlyAfterTheVerification) {
  connect();
  service.answer = Appended{};
  send(
      "POST /v1/messages HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer eyJa\r\nExpect: 100-continue\r\n"
      "Content-Length: 2\r\n\r\n");
  ASSERT_TRUE(is_verifying());
  EXPECT_THAT(received, IsEmpty());
  logins->decide(FakeLogins::grant_of("append"));
  ASSERT_TRUE(wait_for("100 Continue"));
  // A change of the keys empties the cache while the body arrives.
  logins->cache.clear();
  send("hi");
  ASSERT_TRUE(is_verifying());
  EXPECT_THAT(service.appended, IsEmpty());
  logins->decide(FakeLogins::grant_of("append"));
  EXPECT_TRUE(wait_for("200 OK"));
  EXPECT_EQ(service.appended.size(), 1U);
}

TEST_F(HttpLogins, ARefusalNamesTheCheckToTheClientAndInTheStatus) {
  connect();
  get("/v1/status");
  ASSERT_TRUE(is_verifying());
  logins->decide(FakeLogins::wrong_audience());
  ASSERT_TRUE(wait_for("the JWT's aud is wrong"));
  EXPECT_THAT(received, AllOf(StartsWith("HTTP/1.1 401"), HasSubstr("WWW-Authenticate: Bearer")));
  EXPECT_THAT(lacking, ElementsAre("a valid token (the JWT's aud is wrong)"));
  EXPECT_THAT(known, IsEmpty());
}

TEST_F(HttpLogins, ADeferralIsNoWrongToken) {
  connect();
  for (int i = 0; i < 12; ++i) {
    get("/v1/status");
    ASSERT_TRUE(is_verifying());
    logins->decide(access::deferral("the provider is down"));
    ASSERT_TRUE(wait_for("the provider is down"));
    EXPECT_THAT(received, AllOf(StartsWith("HTTP/1.1 503"), HasSubstr("Retry-After: 1")));
  }
  EXPECT_THAT(lacking, IsEmpty());
}

TEST_F(HttpLogins, TenRefusedJwtsEndTheConnection) {
  connect();
  for (int i = 0; i < 10; ++i) {
    get("/v1/status");
    ASSERT_TRUE(is_verifying());
    logins->decide(FakeLogins::wrong_audience());
    ASSERT_TRUE(wait_for("aud is wrong"));
  }
  EXPECT_TRUE(wait_for_end());
}

TEST_F(HttpLogins, AKeyThatIsWithdrawnBeforeTheRequestResumesLetsNobodyIn) {
  connect();
  get("/v1/token");
  ASSERT_TRUE(is_verifying());
  logins->decide(FakeLogins::grant_of("read"));
  logins->trusts_keys = false;
  EXPECT_TRUE(wait_for("HTTP/1.1 503"));
  EXPECT_THAT(known, IsEmpty());
}

TEST_F(HttpLogins, AVerificationDoesNotKeepAClosedConnection) {
  connect();
  get("/v1/token");
  ASSERT_TRUE(is_verifying());
  session->close();
  ASSERT_TRUE(run([this] { return session.use_count() == 1; }));
  logins->decide(FakeLogins::grant_of("read"));
  EXPECT_THAT(known, IsEmpty());
}

TEST_F(HttpLogins, ABlockingQueryStopsAtTheEndOfItsJwt) {
  connect();
  get("/wait");
  ASSERT_TRUE(is_verifying());
  logins->decide(FakeLogins::grant_of("get", 300));
  ASSERT_TRUE(wait_for("the JWT of sso:ada has expired"));
  EXPECT_THAT(received, StartsWith("HTTP/1.1 401"));
  EXPECT_TRUE(waiter->respond);
}

// The dashboard refreshes its JWT on a connection that has used the expired one, which used to close at once.
TEST_F(HttpLogins, ACallWithoutATokenOutlastsTheConnectionsEarlierJwt) {
  connect();
  const auto grant = logins->cache["eyJa"] = FakeLogins::grant_of("get", 300);
  get("/v1/token");
  ASSERT_TRUE(wait_for("200 OK"));
  ASSERT_TRUE(run([&] { return grant->has_ended(wall_clock_ms()); }));
  get("/open", "");
  ASSERT_TRUE(run([this] { return waiter->respond != nullptr; }));
  io.poll();
  waiter->respond({200, "text/plain", "served", {}});
  EXPECT_TRUE(wait_for("served"));
}

TEST_F(HttpLogins, TheLongestJwtFitsIntoBasicAuthentication) {
  connect();
  logins->cache[longest_jwt] = FakeLogins::grant_of("read");
  get("/v1/token", "Basic " + to_base64("anybody:" + longest_jwt));
  EXPECT_TRUE(wait_for("sso:ada")) << received;
}

TEST_F(HttpLogins, TheLongestJwtFitsIntoTheLongestTarget) {
  connect();
  logins->cache[longest_jwt] = FakeLogins::grant_of("read");
  get("/wait?" + std::string(limits::target_bytes_max - 13, 'a') + "&token=" + longest_jwt, "");
  EXPECT_TRUE(run([this] { return waiter->respond != nullptr; })) << received;
}

TEST_F(HttpLogins, TheRestOfATargetKeepsItsLimit) {
  connect();
  get("/wait?" + std::string(limits::target_bytes_max - 12, 'a') + "&token=eyJa", "");
  EXPECT_TRUE(wait_for("HTTP/1.1 414"));
}

TEST_F(HttpLogins, ANodeWithoutLoginsKeepsTheShorterLimitForHeads) {
  logins.reset();
  connect();
  get("/v1/token", "Basic " + to_base64("anybody:" + longest_jwt));
  EXPECT_TRUE(wait_for("HTTP/1.1 431"));
}

TEST_F(HttpLogins, AJwtWithoutTlsIsNotVerifiedAndWarnedOfOnce) {
  standing = {.plain_from = "10.0.0.7"};
  connect();
  for (const std::string& token :
       {std::string("eyJa"), std::string("eyJb"), access::make_token(keys->newest(), "app").value()}) {
    get("/v1/token", "Bearer " + token);
    ASSERT_TRUE(wait_for("200 OK"));
  }
  EXPECT_THAT(logins->waiting, IsEmpty());
  EXPECT_THAT(service.warnings, ElementsAre(AllOf(StartsWith("a JWT came"), HasSubstr("revoke")),
                                            AllOf(StartsWith("a token came"), HasSubstr("new secret"))));
}

TEST_F(HttpLogins, TheLoginCallsNeedTlsEvenWithAllowOpen) {
  standing = {.plain_from = "10.0.0.7"};
  connect();
  get("/v1/login", "");
  send("POST /v1/login HTTP/1.1\r\nHost: x\r\nContent-Length: 21\r\n\r\n{\"refresh_token\":\"a\"}");
  EXPECT_TRUE(wait_for("403 Forbidden", 2));
  EXPECT_THAT(logins->token_requests, IsEmpty());
}

TEST_F(HttpLogins, ALongBodyForALoginIsRefusedByItsHead) {
  connect();
  send("POST /v1/login HTTP/1.1\r\nHost: x\r\nContent-Length: 16385\r\n\r\n");
  EXPECT_TRUE(wait_for("HTTP/1.1 413"));
}

}  // namespace
}  // namespace bellwether::http::logins_test
