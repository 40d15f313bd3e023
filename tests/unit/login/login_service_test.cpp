#include "login/login_service.hpp"

#include <gmock/gmock.h>

#include <asio/io_context.hpp>
#include <fstream>

#include "../access/example.hpp"
#include "access/authentication.hpp"
#include "base/wall_clock.hpp"
#include "signing.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::login::login_service_test {
namespace {

using namespace signing;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

struct Calls {
  std::deque<std::function<void(Fetched)>> fetches;
  std::deque<ProviderClient::OnTokens> token_requests;
};

struct FakeClient : ProviderClient {
  explicit FakeClient(Calls& to) : calls(to) {}
  void fetch(std::shared_ptr<const Provider>, std::function<void(Fetched)> done) override {
    calls.fetches.push_back(std::move(done));
  }
  void request_tokens(std::shared_ptr<const Provider>, Endpoints, access::Logins::TokenRequest,
                      OnTokens done) override {
    calls.token_requests.push_back(std::move(done));
  }
  Calls& calls;
};

struct HeldWorkers : service::WorkService {
  void add(std::unique_ptr<Job> job, service::Requester) override {
    jobs.push_back(std::move(job));
    if (!holds) finish_one();
  }
  void finish_one() {
    const auto job = std::move(jobs.front());
    jobs.pop_front();
    job->work();
    job->finish();
  }
  bool holds = false;
  std::deque<std::unique_ptr<Job>> jobs;
};

class Logins : public testing::Test {
 protected:
  void start(Trust stored = {}) {
    calls = {};
    service = std::make_shared<LoginService>(
        io.get_executor(), std::make_unique<FakeClient>(calls),
        LoginService::Node{[this]() -> service::WorkService& { return workers; }, [this] { ++withdrawals; },
                           [this](const std::string& text) { log.push_back(text); },
                           [this](const std::string& text) { log.push_back(text); }},
        std::move(stored), times);
    keyring->use_logins(service);
    use(entry);
  }
  void start_with_keys() {
    start();
    publish({key.jwk("one")});
  }
  void use(const Json& changed_entry) {
    service->use(parse_logins(Json{{"sso", changed_entry}}.dump(), "/"));
  }

  void run_until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + 30s;
    for (io.restart(); !condition(); io.restart()) {
      if (io.run_one_until(deadline) == 0) throw std::runtime_error("the condition was never met");
    }
  }
  void end_fetch(Fetched fetched) {
    run_until([this] { return !calls.fetches.empty(); });
    const auto done = std::move(calls.fetches.front());
    calls.fetches.pop_front();
    done(std::move(fetched));
    if (runs_next_step) step();
  }
  void step() {
    io.restart();
    io.poll();
  }
  void finish_job() {
    workers.finish_one();
    step();
  }
  void publish(const std::vector<Json>& jwks) { end_fetch({key_set_of(jwks)}); }
  void fail_fetch() { end_fetch({access::deferral("it is down")}); }

  std::string jwt(const std::string& kid = "one", const std::string& changes = "{}") const {
    return key.sign({{"alg", "ES256"}, {"kid", kid}}, changed(example_claims(), changes));
  }
  // The text is "waits" until it becomes the name, "deferred" or the refusal.
  std::shared_ptr<std::string> log_in(const std::string& token) {
    auto outcome = std::make_shared<std::string>("waits");
    access::authenticate(keyring, token, [this, outcome](const access::Authenticated& grant) {
      *outcome = grant                                ? (*grant)->name()
                 : access::is_deferred(grant.error()) ? "deferred"
                                                      : grant.error().what;
      if (grant) signer = (*grant)->signer();
    });
    return outcome;
  }

  const SigningKey key = new_ec_key();
  Json entry = example_entry();
  FetchTimes times{.refresh_after = 1h, .retry_after = 1h, .gap_min = 0ms, .wait_max = 1h};
  asio::io_context io;
  Calls calls;
  HeldWorkers workers;
  std::vector<std::string> log;
  bool runs_next_step = true;
  int withdrawals = 0;
  access::Fingerprint signer{};
  const std::shared_ptr<access::Keyring> keyring =
      std::make_shared<access::Keyring>(access::Keyring::read(access::example_line).value());
  std::shared_ptr<LoginService> service;
};

TEST_F(Logins, AreRefusedWithoutProvidersOrAboveTheSize) {
  EXPECT_THAT(*log_in(jwt()), HasSubstr("without --logins"));
  start_with_keys();
  EXPECT_EQ(*log_in(jwt("one", R"({"a": ")" + std::string(10'000, 'a') + "\"}")), "sso:ada");
  EXPECT_THAT(*log_in(jwt("one", R"({"a": ")" + std::string(11'000, 'a') + "\"}")),
              HasSubstr("the limit is 14336"));
}

TEST_F(Logins, FromTheCacheStillEndAndCanBeRevoked) {
  start_with_keys();
  const std::string token = jwt();
  EXPECT_EQ(*log_in(token), "sso:ada");
  workers.holds = true;
  EXPECT_EQ(*log_in(token), "sso:ada");
  EXPECT_EQ(access::authenticate_at_once(*keyring, token, 4'000'000'060'000)->error().code,
            std::errc::timed_out);
  const auto waiting = log_in(jwt());
  keyring->revoke(
      std::make_shared<access::RevokedNames>(access::RevokedNames{std::string(32, '0') + " sso:ada"}));
  finish_job();
  EXPECT_THAT(*log_in(token), HasSubstr("was revoked"));
  EXPECT_THAT(*waiting, HasSubstr("was revoked"));
  EXPECT_FALSE(keyring->still_accepts(signer, "sso:ada"));
  EXPECT_TRUE(keyring->still_accepts(signer, "sso:bob"));
}

TEST_F(Logins, WithAnUnknownKidWaitForAFetchThatBeginsLater) {
  start();
  run_until([this] { return !calls.fetches.empty(); });
  const auto rotated = log_in(jwt("two"));
  const auto invented = log_in(jwt("three"));
  publish({key.jwk("one")});
  EXPECT_EQ(*rotated, "waits");
  publish({key.jwk("one"), key.jwk("two")});
  EXPECT_EQ(*rotated, "sso:ada");
  EXPECT_THAT(*invented, HasSubstr("kid is \"three\""));
  EXPECT_EQ(withdrawals, 0);
}

TEST_F(Logins, AreDeferredIfTheFetchFailsWhileKnownKeysGoOn) {
  start_with_keys();
  const auto unknown = log_in(jwt("two"));
  fail_fetch();
  EXPECT_EQ(*unknown, "deferred");
  EXPECT_EQ(*log_in(jwt()), "sso:ada");
  EXPECT_EQ(service->failures().at(0).text,
            "the identity provider sso fails: it is down. Its known keys stay in use");
}

TEST_F(Logins, AreDeferredIfTheFetchIsLate) {
  times.wait_max = 1ms;
  start();
  const auto unknown = log_in(jwt());
  run_until([&] { return *unknown != "waits"; });
  EXPECT_EQ(*unknown, "deferred");
}

TEST_F(Logins, CannotMakeTheNodeFetchMoreOftenThanTheGapAllows) {
  times.gap_min = 1h;
  times.wait_max = 1ms;
  start_with_keys();
  const auto unknown = log_in(jwt("two"));
  run_until([&] { return *unknown != "waits"; });
  EXPECT_TRUE(calls.fetches.empty());
}

TEST_F(Logins, FetchAgainAfterAFailure) {
  times.retry_after = 1ms;
  start();
  fail_fetch();
  fail_fetch();
  publish({key.jwk("one")});
  EXPECT_TRUE(service->failures().empty());
  EXPECT_THAT(
      log, ElementsAre(HasSubstr("fingerprint"), HasSubstr("Nobody can log in"), HasSubstr("works again")));
}

TEST_F(Logins, EndWhenTheirKeyLeavesTheSet) {
  times.refresh_after = 1ms;
  start_with_keys();
  const std::string token = jwt();
  log_in(token);
  publish({key.jwk("one"), key.jwk("two")});
  EXPECT_TRUE(keyring->still_accepts(signer, "sso:ada"));
  publish({key.jwk("two")});
  EXPECT_FALSE(keyring->still_accepts(signer, "sso:ada"));
  EXPECT_EQ(withdrawals, 1);
  EXPECT_EQ(service->recall(token), nullptr);
}

TEST_F(Logins, SurviveAddedRulesAndABadFileButNoOtherChange) {
  start_with_keys();
  const std::string token = jwt();
  log_in(token);
  entry["rules"].push_back({{"if", {{"sub", "ada"}}}, {"allow", "operate"}});
  use(entry);
  use(changed(entry, R"({"issuer": null})"));
  EXPECT_THAT(service->failures().at(0).text, HasSubstr("the logins in use stay as they are"));
  EXPECT_EQ(withdrawals, 0);
  log_in(token);
  EXPECT_TRUE(service->recall(token)->has(access::Right::operate));
  use(example_entry());
  EXPECT_TRUE(service->failures().empty());
  EXPECT_EQ(withdrawals, 1);
  EXPECT_FALSE(service->trusts(signer));
  EXPECT_EQ(*log_in(token), "sso:ada");
  EXPECT_FALSE(service->recall(token)->has(access::Right::operate));
}

TEST_F(Logins, InFlightAreCheckedAgainAfterAChange) {
  start_with_keys();
  const auto awaiting_keys = log_in(jwt("two"));
  workers.holds = true;
  const auto in_flight = log_in(jwt());
  use(changed(entry, R"({"audience": ["other"]})"));
  finish_job();
  finish_job();
  EXPECT_THAT(*in_flight, HasSubstr("aud is"));
  EXPECT_EQ(*awaiting_keys, "deferred");
}

TEST_F(Logins, UseOneWorkerAndAreDeferredAboveTheLimits) {
  start_with_keys();
  workers.holds = true;
  const std::string token = jwt("two");
  std::vector<std::shared_ptr<std::string>> outcomes;
  const auto waiting = [&] {
    return std::ranges::count(outcomes, "waits", [](const auto& text) { return *text; });
  };
  for (int i = 0; i < 2000; ++i) outcomes.push_back(log_in(token));
  EXPECT_EQ(waiting(), 1 + LoginService::queued_logins_max);
  for (; !workers.jobs.empty(); finish_job()) ASSERT_EQ(workers.jobs.size(), 1U);
  EXPECT_EQ(waiting(), LoginService::logins_awaiting_keys_max);
  fail_fetch();
  // The first login has started that fetch, so the later ones wait for the next.
  EXPECT_EQ(waiting(), LoginService::logins_awaiting_keys_max - 1);
  fail_fetch();
  EXPECT_EQ(std::ranges::count(outcomes, "deferred", [](const auto& text) { return *text; }), 2000);
}

// A node that is still joining runs its jobs on the I/O thread.
TEST_F(Logins, ThatHaveWaitedForKeysAreVerifiedInSeveralSteps) {
  start();
  runs_next_step = false;
  std::vector<std::shared_ptr<std::string>> outcomes(40);
  std::ranges::generate(outcomes, [this] { return log_in(jwt()); });
  publish({key.jwk("one")});
  run_until([&] { return *outcomes.front() == "sso:ada"; });
  EXPECT_EQ(*outcomes.back(), "waits");
  run_until([&] { return *outcomes.back() == "sso:ada"; });
}

TEST_F(Logins, KeepTheirKeysOverARestartUntilTheSourceChanges) {
  storage::ScratchDirectory scratch;
  const std::filesystem::path directory = scratch.create("bellwether-logins").value();
  start();
  service->keep_keys_in(directory);
  publish({key.jwk("one")});
  service.reset();
  start(read_key_file(directory));
  EXPECT_EQ(*log_in(jwt()), "sso:ada");
  entry["keys"] = "https://keys.example.com";
  start(read_key_file(directory));
  EXPECT_EQ(*log_in(jwt()), "waits");
  for (const char* damaged : {"", "{", R"({"version": 1, "providers": [7, {"key_set": []}]})"}) {
    std::ofstream(directory / "login-keys.json") << damaged;
    EXPECT_TRUE(read_key_file(directory).empty());
  }
}

TEST_F(Logins, LogTheWholeOfAShortenedNameOnce) {
  start_with_keys();
  const std::string changes = R"({"sub": ")" + std::string(70, 'a') + "\"}";
  log_in(jwt("one", changes));
  const std::string name = *log_in(jwt("one", changes));
  EXPECT_THAT(log,
              ElementsAre(testing::_, "the login sso:" + std::string(70, 'a') + " has the name " + name));
}

TEST_F(Logins, RelayFewTokenRequests) {
  start();
  EXPECT_EQ(service->single_sign_on().error().code, std::errc::no_such_file_or_directory);
  entry["dashboard"] = {{"client_id", "bellwether"}};
  start();
  EXPECT_TRUE(access::is_deferred(service->single_sign_on().error()));
  end_fetch({key_set_of({key.jwk("one")}),
             Endpoints{"https://id.example.com/auth", "https://id.example.com/token"}});
  EXPECT_EQ(service->single_sign_on()->authorization_endpoint, "https://id.example.com/auth");
  int busy = 0;
  const auto request = [&] {
    service->request_tokens({.refresh_token = "a"}, [&busy](const auto& tokens) {
      busy += !tokens && tokens.error().code == std::errc::device_or_resource_busy ? 1 : 0;
    });
  };
  for (int i = 0; i < 5; ++i) request();
  EXPECT_EQ(busy, 1);
  const auto began = std::chrono::steady_clock::now();
  int relayed = 0;
  for (; relayed < 1000 && !calls.token_requests.empty(); ++relayed, request()) {
    calls.token_requests.front()(access::Logins::Tokens());
    calls.token_requests.pop_front();
  }
  EXPECT_GE(relayed, 10);
  EXPECT_LE(relayed, 10 * (2 + (std::chrono::steady_clock::now() - began) / 1s));
}

}  // namespace
}  // namespace bellwether::login::login_service_test
