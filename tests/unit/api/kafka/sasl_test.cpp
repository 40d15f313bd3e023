#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/authentication.hpp"
#include "access/token.hpp"
#include "api/kafka/sasl_mechanisms.hpp"
#include "fixture.hpp"

namespace bellwether::kafka::sasl_test {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::int16_t handshake_key = 17;
constexpr std::int16_t authenticate_key = 36;
// A JWT that has to expire during a test lasts this long, which leaves a busy machine time for the login.
constexpr std::chrono::milliseconds briefly = 500ms;

std::string bearer(const std::string& token) { return "n,,\1auth=Bearer " + token + "\1\1"; }

TEST(KafkaSaslMechanisms, OauthbearerIgnoresTheAuthorizationIdAndExtensions) {
  for (const char* message : {"n,,\1auth=Bearer T\1\1", "y,a=root,\1auth=bEARER   T\1\1",
                              "n,,\1host=a\1auth=Bearer T\1trace=auth=Bearer U\1author=\1\1"})
    EXPECT_EQ(token_in(oauthbearer_mechanism, message).value_or("refused"), "T") << message;
}

TEST(KafkaSaslMechanisms, MalformedOauthbearerMessagesAreRefused) {
  for (const char* message :
       {"", "\1", "\1\1", "n,,\1\1", "T", "n,,auth=Bearer T\1\1", "n,\1auth=Bearer T\1\1",
        "p=tls-unique,,\1auth=Bearer T\1\1", "n,,\1auth=Bearer T\1", "n,,\1auth=Bearer T\1\1x",
        "n,,\1auth=Bearer T\1\1\1", "n,,\1auth=\1\1", "n,,\1auth=Bearer \1\1", "n,,\1auth=BearerT\1\1",
        "n,,\1auth=Digest T\1\1", "n,,\1auth=Bearer T\1auth=Bearer U\1\1", "n,,\1auth=Bearer T\1word\1\1"})
    EXPECT_FALSE(token_in(oauthbearer_mechanism, message)) << message;
}

TEST(KafkaSaslMechanisms, AMessageIsBoundedEvenAfterALogin) {
  const std::string longest = "\0\0"s + std::string(limits::unauthenticated_request_bytes_max - 2, 'T');
  EXPECT_TRUE(token_in(plain_mechanism, longest));
  EXPECT_FALSE(token_in(plain_mechanism, longest + "T"));
}

// Each verification waits until the test gives its result.
struct FakeLogins : access::Logins {
  std::shared_ptr<const access::Grant> recall(std::string_view) override { return nullptr; }
  void verify(std::string jwt, access::OnAuthenticated done) override {
    last_jwt = std::move(jwt);
    waiting.push_back(std::move(done));
  }
  bool trusts(const access::Fingerprint&) const override { return true; }
  Result<SingleSignOn> single_sign_on() const override { return {}; }
  void request_tokens(const TokenRequest&, std::function<void(Result<Tokens>)>) override {}
  access::Fingerprint file_fingerprint() const override { return {}; }
  std::vector<Failure> failures() const override { return {}; }

  std::string last_jwt;
  std::deque<access::OnAuthenticated> waiting;
};

struct RestartedNode : FakeNode {
  void learn_revoked(OnAnswered done) override { learning.push_back(std::move(done)); }
  std::deque<OnAnswered> learning;
};

class KafkaSasl : public KafkaFixture {
 protected:
  struct Login {
    std::string name = "sso:ann";
    std::string rights = "read append";
    std::chrono::milliseconds lifetime = 1h;
    std::string key = "first key";
  };
  struct Outcome {
    Code code = Code::unknown_server_error;
    std::optional<std::string> message;
    std::int64_t lifetime_ms = -1;
  };

  void SetUp() override {
    keyring_->use_logins(logins_);
    options_.keyring = keyring_;
  }

  void open() { open_at(node_); }
  void open_at(service::Service& node) {
    const auto session = make_session(node, options_, {transport::Standing::Kind::stranger});
    session->on_known = [this](auto principal) { principals_.push_back(std::move(principal)); };
    session->on_locked_out = [this](const access::MissingCredential& lacks, std::string_view) {
      lacks_.push_back(lacks.text());
    };
    session->start();
  }

  Code shake_hands(std::string_view mechanism = oauthbearer_mechanism, std::int16_t version = 1) {
    send(handshake_key, version, on_wire(mechanism));
    Wire io = receive();
    Code code = Code::unknown_server_error;
    io.field(code);
    io.field(mechanisms_);
    return code;
  }

  void begin_login(const std::string& message = bearer("eyJwt")) {
    ASSERT_EQ(shake_hands(), Code::none);
    send(authenticate_key, 1, on_wire(Bytes::of(message)));
  }

  void await_verification() {
    run_until([&] { return !logins_->waiting.empty(); });
  }
  void conclude(const access::Authenticated& result) {
    await_verification();
    const auto done = std::move(logins_->waiting.front());
    logins_->waiting.pop_front();
    done(result);
  }
  void accept(const Login& login) {
    await_verification();
    ends_ms_ = wall_clock_ms() + static_cast<std::uint64_t>(login.lifetime.count());
    conclude(std::make_shared<const access::Grant>(
        access::Grant::of_login(login.name, login.rights, ends_ms_, access::fingerprint_of(login.key))
            .value()));
  }

  Outcome receive_outcome() {
    Wire io = receive();
    Outcome outcome;
    io.field(outcome.code);
    io.field(outcome.message);
    io.constant(Bytes());
    io.field(outcome.lifetime_ms);
    EXPECT_EQ(io.error(), "");
    return outcome;
  }

  Outcome log_in(const Login& login) {
    begin_login();
    accept(login);
    return receive_outcome();
  }

  Code try_to_produce() {
    send(produce_key, 3, produce(batch_of("a")));
    run_until([&] { return !node_.topic.appends.empty() || client_.available() > 0; });
    if (!node_.topic.appends.empty()) answer(node_.topic.appends, Appended{0});
    return receive_error();
  }

  void await_expiry() {
    run_until([&] { return wall_clock_ms() >= ends_ms_; });
  }
  void expect_close_without_response() {
    run_until([&] { return is_closed(); });
    EXPECT_EQ(input_, "");
  }
  void revoke(const std::string& name) {
    keyring_->revoke(std::make_shared<const access::RevokedNames>(
        access::RevokedNames{access::to_string(access::login_mark) + " " + name}));
  }

  const std::shared_ptr<access::Keyring> keyring_ =
      std::make_shared<access::Keyring>(access::Keyring::read(access::line_of(access::new_secret())).value());
  RestartedNode restarted_;
  const std::shared_ptr<FakeLogins> logins_ = std::make_shared<FakeLogins>();
  Server::Options options_;
  std::vector<std::string> mechanisms_;
  std::vector<transport::RecentLogins::Principal> principals_;
  std::vector<std::string> lacks_;
  std::uint64_t ends_ms_ = 0;

  // The server refers to a node that is destroyed before the base class.
  void TearDown() override { server_.reset(); }
};

TEST_F(KafkaSasl, TheSessionOfAJwtLastsUntilItExpires) {
  open();
  const Outcome outcome = log_in({});
  EXPECT_THAT(mechanisms_, ElementsAre("PLAIN", "OAUTHBEARER"));
  EXPECT_EQ(logins_->last_jwt, "eyJwt");
  EXPECT_EQ(outcome.code, Code::none);
  EXPECT_LE(outcome.lifetime_ms, 3'600'000);
  EXPECT_GE(outcome.lifetime_ms, static_cast<std::int64_t>(ends_ms_ - wall_clock_ms()));
  EXPECT_EQ(try_to_produce(), Code::none);
}

TEST_F(KafkaSasl, OauthbearerTakesATokenAndGivesItNoLifetime) {
  open();
  begin_login(bearer(access::make_token(keyring_->newest(), "app append until=2999-01-01").value()));
  const Outcome outcome = receive_outcome();
  EXPECT_EQ(outcome.code, Code::none);
  EXPECT_EQ(outcome.lifetime_ms, 0);
  EXPECT_EQ(try_to_produce(), Code::none);
}

TEST_F(KafkaSasl, PlainTakesTheLargestJwtAndVersionZeroHasNoLifetime) {
  open();
  const std::string jwt = "eyJ" + std::string(access::jwt_bytes_max - 3, 'a');
  ASSERT_EQ(shake_hands(plain_mechanism), Code::none);
  send(authenticate_key, 0, on_wire(Bytes::of("\0"s + std::string(1'000, 'u') + '\0' + jwt)));
  accept({});
  EXPECT_TRUE(logins_->last_jwt == jwt);
  EXPECT_EQ(receive().rest().text(), on_wire(Code::none, std::optional<std::string>(), Bytes()));
}

TEST_F(KafkaSasl, AfterHandshakeZeroTheLoginAndItsResponseAreRawFrames) {
  open();
  ASSERT_EQ(shake_hands(oauthbearer_mechanism, 0), Code::none);
  send_bytes(framed(bearer("eyJwt")));
  accept({});
  run_until([&] { return is_closed() || input_.size() >= 4; });
  EXPECT_EQ(std::exchange(input_, ""), framed(""));
  EXPECT_EQ(try_to_produce(), Code::none);
}

TEST_F(KafkaSasl, ARefusalNamesTheFailedCheckToTheClientAndInTheStatus) {
  open();
  begin_login();
  conclude(failure(std::errc::permission_denied, "the audience is wrong"));
  const Outcome outcome = receive_outcome();
  EXPECT_EQ(outcome.code, Code::sasl_authentication_failed);
  EXPECT_EQ(outcome.message, "the audience is wrong; docs/logins.md explains each check");
  EXPECT_THAT(lacks_, ElementsAre("a valid token (the audience is wrong)"));
  expect_close_without_response();
}

TEST_F(KafkaSasl, ADeferralDisconnectsWithoutARefusalAndRunsNoLaterRequest) {
  open();
  begin_login();
  send(api_versions_key, 0, "");
  conclude(access::deferral("the provider is down"));
  expect_close_without_response();
  EXPECT_THAT(lacks_, IsEmpty());
  EXPECT_THAT(node_.warnings, ElementsAre(HasSubstr("the provider is down")));
}

TEST_F(KafkaSasl, RequestsAfterALoginWaitForItAndMayBeLarge) {
  open();
  begin_login();
  send(produce_key, 3, produce(batch_of("small")));
  send(produce_key, 3, produce(batch_of(std::string(20'000, 'x'))));
  await_verification();
  io_.poll();
  EXPECT_THAT(node_.topic.batches, IsEmpty());
  accept({});
  EXPECT_EQ(receive_outcome().code, Code::none);
  for (const Offset offset : {0U, 1U}) {
    answer(node_.topic.appends, Appended{offset});
    EXPECT_EQ(receive_error(), Code::none);
  }
}

TEST_F(KafkaSasl, AClientThatLeavesDuringItsLoginDoesNotCount) {
  open();
  begin_login();
  await_verification();
  client_.close();
  run_until([&] { return memory_->held_bytes() == 0; });
  accept({});
  EXPECT_THAT(principals_, IsEmpty());
}

TEST_F(KafkaSasl, ANameThatIsRevokedDuringItsLoginIsRefused) {
  open();
  begin_login();
  await_verification();
  revoke("sso:ann");
  accept({});
  EXPECT_THAT(receive_outcome().message.value_or(""), HasSubstr("was revoked"));
}

TEST_F(KafkaSasl, ARestartedNodeLearnsTheRevocationsBeforeItAcceptsAJwt) {
  keyring_->await_revocations();
  open_at(restarted_);
  begin_login();
  accept({});
  revoke("sso:ann");
  answer(restarted_.learning, Done{});
  accept({});
  EXPECT_THAT(receive_outcome().message.value_or(""), HasSubstr("was revoked"));
}

TEST_F(KafkaSasl, ReauthenticationReplacesThePermissionsAndTheKey) {
  open();
  log_in({});
  EXPECT_EQ(log_in({.rights = "read", .key = "second key"}).code, Code::none);
  EXPECT_EQ(try_to_produce(), Code::topic_authorization_failed);
  // The listener closes connections by their principals, which must not differ by a JWT's end (LI9, LI11).
  using Principal = transport::RecentLogins::Principal;
  EXPECT_THAT(principals_,
              ElementsAre(Principal{access::fingerprint_of("first key"), "sso:ann", {}, "read append"},
                          Principal{access::fingerprint_of("second key"), "sso:ann", {}, "read"}));
}

TEST_F(KafkaSasl, ReauthenticationWaitsForTheRequestsInFlight) {
  open();
  log_in({});
  send(produce_key, 3, produce(batch_of("a")));
  send(handshake_key, 1, on_wire(oauthbearer_mechanism));
  send(authenticate_key, 1, on_wire(Bytes::of(bearer("eyJwt"))));
  run_until([&] { return !node_.topic.appends.empty(); });
  io_.poll();
  EXPECT_THAT(logins_->waiting, IsEmpty());
  answer(node_.topic.appends, Appended{0});
  EXPECT_EQ(receive_error(), Code::none);
  receive();
  accept({});
  EXPECT_EQ(receive_outcome().code, Code::none);
}

TEST_F(KafkaSasl, ReauthenticationUnderAnotherNameFails) {
  open();
  log_in({});
  const Outcome outcome = log_in({.name = "sso:bob"});
  EXPECT_EQ(outcome.code, Code::sasl_authentication_failed);
  EXPECT_EQ(outcome.message,
            "this connection has logged in as sso:ann, and cannot reauthenticate as sso:bob");
  expect_close_without_response();
}

TEST_F(KafkaSasl, ReauthenticationWithAnotherMechanismFails) {
  open();
  log_in({});
  EXPECT_EQ(shake_hands(plain_mechanism), Code::unsupported_sasl_mechanism);
  EXPECT_THAT(mechanisms_, ElementsAre("OAUTHBEARER"));
  expect_close_without_response();
}

TEST_F(KafkaSasl, AHandshakeDoesNotFollowAHandshake) {
  open();
  ASSERT_EQ(shake_hands(), Code::none);
  EXPECT_EQ(shake_hands(), Code::illegal_sasl_state);
  expect_close_without_response();
}

TEST_F(KafkaSasl, TheTimeoutOfTheFirstLoginDoesNotApplyToAReauthentication) {
  options_.limits.first_byte_within = briefly;
  open();
  log_in({});
  begin_login();
  await_verification();
  io_.run_for(2 * briefly);
  accept({});
  EXPECT_EQ(receive_outcome().code, Code::none);
}

TEST_F(KafkaSasl, AfterTheExpiryRequestsInFlightCompleteAndTheNextOneCloses) {
  open();
  log_in({.lifetime = briefly});
  send(produce_key, 3, produce(batch_of("in time")));
  await_expiry();
  send(produce_key, 3, produce(batch_of("late")));
  io_.poll();
  answer(node_.topic.appends, Appended{0});
  EXPECT_EQ(receive_error(), Code::none);
  expect_close_without_response();
  EXPECT_EQ(node_.topic.batches.size(), 1U);
  EXPECT_THAT(node_.warnings, IsEmpty());
}

TEST_F(KafkaSasl, AnUnfinishedReauthenticationDoesNotExtendTheSession) {
  open();
  log_in({.lifetime = briefly});
  ASSERT_EQ(shake_hands(), Code::none);
  await_expiry();
  send(produce_key, 3, produce(batch_of("late")));
  expect_close_without_response();
  EXPECT_THAT(node_.topic.batches, IsEmpty());
}

TEST_F(KafkaSasl, AWaitingFetchEndsAtTheExpiryAndItsClientMayStillReauthenticate) {
  open();
  log_in({.lifetime = briefly});
  const std::int64_t offset = 0;
  send(1, 6,
       on_wire(-1, 3'600'000, 1, 1000, std::int8_t{0}) + part_of_log("messages") +
           on_wire(offset, offset, 1000));
  EXPECT_EQ(receive_error(4), Code::none);
  EXPECT_GE(wall_clock_ms(), ends_ms_);
  send(api_versions_key, 0, "");
  receive();
  EXPECT_EQ(log_in({}).code, Code::none);
  EXPECT_EQ(try_to_produce(), Code::none);
}

TEST_F(KafkaSasl, AnIdleConnectionClosesSomeTimeAfterItsLatestJwtHasExpired) {
  options_.reauthentication_timeout = 100ms;
  open();
  log_in({.lifetime = briefly});
  log_in({.lifetime = briefly + 100ms});
  expect_close_without_response();
  EXPECT_GE(wall_clock_ms(), ends_ms_ + 100);
}

}  // namespace
}  // namespace bellwether::kafka::sasl_test
