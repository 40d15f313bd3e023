// Where a role's key comes from, and when it is fetched (docs/internals/bucket.md, OS15 and OS16). The addresses are
// only compared as strings. tests/cluster/backups/backup_role_test.py has the requests.
#include <gmock/gmock.h>

#include <atomic>
#include <future>
#include <thread>

#include "bucket/object_store.hpp"
#include "bucket/role_key.hpp"
#include "bucket/settings.hpp"

namespace bellwether::bucket::role_test {
namespace {

using namespace std::chrono_literals;
using settings::Environment;
using testing::HasSubstr;
using Kind = RoleSource::Kind;

constexpr const char* token_file = "AWS_WEB_IDENTITY_TOKEN_FILE";
constexpr const char* relative_uri = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI";
constexpr const char* full_uri = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
constexpr const char* instance_endpoint = "AWS_EC2_METADATA_SERVICE_ENDPOINT";

std::string url_of(const Environment& environment, const std::string& region = "eu-west-1") {
  const auto source = read_role_source(environment, region);
  return source ? source->server.text() : source.error().what;
}

TEST(RoleSources, TheFirstConfiguredSourceIsTheOnlyOne) {
  Environment environment{{token_file, "/token"},
                          {"AWS_ROLE_ARN", "arn"},
                          {relative_uri, "/v2/task"},
                          {full_uri, "http://127.0.0.1/pod"},
                          {instance_endpoint, "http://127.0.0.1:1338/"}};
  const auto expect_then_unset = [&](Kind kind, const std::string& url, const char* variable) {
    EXPECT_EQ(read_role_source(environment, "eu-west-1").value().kind, kind);
    EXPECT_EQ(url_of(environment), url);
    environment[variable] = "";
  };
  expect_then_unset(Kind::web_identity, "https://sts.eu-west-1.amazonaws.com/", token_file);
  expect_then_unset(Kind::container, "http://169.254.170.2/v2/task", relative_uri);
  expect_then_unset(Kind::container, "http://127.0.0.1/pod", full_uri);
  expect_then_unset(Kind::instance, "http://127.0.0.1:1338", instance_endpoint);
  EXPECT_EQ(url_of(environment), "http://169.254.169.254");
  EXPECT_EQ(url_of({{"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "IPv6"}}), "http://[fd00:ec2::254]");
}

TEST(RoleSources, AMistakeDoesNotLeadToAnotherIdentity) {
  EXPECT_THAT(url_of({{token_file, "/token"}, {full_uri, "http://127.0.0.1/"}}),
              HasSubstr("needs AWS_ROLE_ARN"));
  EXPECT_THAT(url_of({{full_uri, "127.0.0.1/pod"}}), HasSubstr(full_uri));
  EXPECT_THAT(url_of({{instance_endpoint, "127.0.0.1"}}), HasSubstr(instance_endpoint));
  EXPECT_THAT(url_of({{"AWS_EC2_METADATA_DISABLED", "True"}}),
              HasSubstr("AWS_EC2_METADATA_DISABLED is true"));
}

TEST(RoleSources, StsIsThatOfTheRegionUnlessAVariableNamesIt) {
  Environment environment{
      {token_file, "/token"}, {"AWS_ROLE_ARN", "arn"}, {"AWS_ENDPOINT_URL_S3", "http://s3"}};
  EXPECT_EQ(url_of(environment, "cn-north-1"), "https://sts.cn-north-1.amazonaws.com.cn/");
  EXPECT_EQ(url_of(environment, "eusc-de-east-1"), "https://sts.eusc-de-east-1.amazonaws.eu/");
  environment["AWS_ENDPOINT_URL"] = "http://all";
  EXPECT_EQ(url_of(environment), "http://all/");
  environment["AWS_ENDPOINT_URL_STS"] = "http://sts";
  EXPECT_EQ(url_of(environment), "http://sts/");
}

TEST(RoleSources, FipsAndDualStackChooseTheEndpointsUnlessAVariableNamesOne) {
  const auto hosts = [](const char* fips, const char* dual_stack, const std::string& region) {
    const Environment environment{{token_file, "/token"},
                                  {"AWS_ROLE_ARN", "arn"},
                                  {"AWS_REGION", region},
                                  {"AWS_USE_FIPS_ENDPOINT", fips},
                                  {"AWS_USE_DUALSTACK_ENDPOINT", dual_stack}};
    Files files;
    files.uses_role = true;
    const Settings read = read_settings("s3://acme", files, environment).value();
    return read.server.authority + " " + read.role->source().server.authority;
  };
  EXPECT_EQ(hosts("false", "", "us-east-2"), "acme.s3.us-east-2.amazonaws.com sts.us-east-2.amazonaws.com");
  EXPECT_EQ(hosts("True", "", "us-east-2"),
            "acme.s3-fips.us-east-2.amazonaws.com sts-fips.us-east-2.amazonaws.com");
  EXPECT_EQ(hosts("", "true", "us-east-2"),
            "acme.s3.dualstack.us-east-2.amazonaws.com sts.us-east-2.api.aws");
  EXPECT_EQ(hosts("true", "true", "us-east-2"),
            "acme.s3-fips.dualstack.us-east-2.amazonaws.com sts-fips.us-east-2.api.aws");
  EXPECT_EQ(hosts("true", "", "us-gov-west-1"),
            "acme.s3-fips.us-gov-west-1.amazonaws.com sts.us-gov-west-1.amazonaws.com");
  EXPECT_EQ(url_of({{token_file, "/token"},
                    {"AWS_ROLE_ARN", "arn"},
                    {"AWS_USE_FIPS_ENDPOINT", "true"},
                    {"AWS_ENDPOINT_URL", "http://all"}}),
            "http://all/");
}

TEST(RoleSources, AContainersTokenGoesInClearOnlyToLoopbackAndTheAgents) {
  for (const std::string url :
       {"http://127.0.0.9:80/a", "http://[::1]/a", "http://localhost/a", "http://169.254.170.2/a",
        "http://169.254.170.23/a", "http://[fd00:ec2::23]/a", "https://keys.example/a?b=c"})
    EXPECT_EQ(url_of({{full_uri, url}}), url);
  for (const std::string host :
       {"keys.example", "10.0.0.1", "169.254.169.254", "169.254.170.20", "[fd00:ec2::24]",
        "127.0.0.1.example", "localhost.example", "127.0.0.1@keys.example"})
    EXPECT_THAT(url_of({{full_uri, "http://" + host + "/hidden"}}),
                testing::AllOf(HasSubstr("cannot work"), testing::Not(HasSubstr("hidden"))));
  for (const char* path : {"@keys.example/a", ".example/a", "3/a", "//keys.example"})
    EXPECT_EQ(read_role_source({{relative_uri, path}}, "a").value().server.authority, "169.254.170.2");
  EXPECT_THAT(read_role_source({{relative_uri, "/hidden"}}, "a").value().name(),
              testing::Not(HasSubstr("hidden")));
}

TEST(RoleSources, OnlyTheFlagChoosesARole) {
  Environment environment{{full_uri, "http://127.0.0.1/"}};
  Files files;
  EXPECT_THAT(read_settings("s3://acme", files, environment).error().what, HasSubstr("--bucket-role"));
  environment.insert({{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret"}});
  EXPECT_FALSE(read_settings("s3://acme", files, environment).value().role);
  files.uses_role = true;
  const Settings read = read_settings("s3://acme", files, environment).value();
  EXPECT_TRUE(read.role && !read.access_key);
  files.credentials = "file";
  EXPECT_THAT(read_settings("s3://acme", files, environment).error().what, HasSubstr("exclude each other"));
}

class RoleKeys : public testing::Test {
 protected:
  // Each key's id is the number of its fetch.
  Result<AccessKey> fetch() {
    ++fetches_;
    if (is_down_) return failure(unavailable, "down");
    return AccessKey{std::to_string(fetches_), "secret"};
  }
  std::string id_after(std::chrono::seconds time) {
    now_ += time;
    const auto key = role_.get([this] { return fetch(); }, [this] { return is_cancelled_; });
    return key ? key->id : key.error().what;
  }
  // Runs `meanwhile` while another thread is in the middle of a fetch, which ends once `meanwhile` has returned.
  void during_fetch(const std::function<void()>& meanwhile) {
    std::promise<void> began;
    std::promise<void> may_end;
    const auto slow_fetch = [&] {
      began.set_value();
      may_end.get_future().wait();
      return fetch();
    };
    const std::jthread other([&] { EXPECT_TRUE(role_.get(slow_fetch, [] { return false; })); });
    began.get_future().wait();
    meanwhile();
    may_end.set_value();
  }

  RoleKey::Time now_;
  int fetches_ = 0;
  bool is_down_ = false;
  bool is_cancelled_ = false;
  RoleKey role_{{}, [this] { return now_; }};
};

TEST_F(RoleKeys, AKeyInUseIsFetchedEveryFourMinutes) {
  EXPECT_EQ(fetches_, 0);
  EXPECT_EQ(id_after(0s), "1");
  EXPECT_EQ(id_after(239s), "1");
  EXPECT_EQ(id_after(1s), "2");
  EXPECT_EQ(id_after(5h), "3");
}

TEST_F(RoleKeys, AFailedFetchKeepsTheLastKeyAndIsRetriedAfterTenSeconds) {
  EXPECT_EQ(id_after(0s), "1");
  is_down_ = true;
  EXPECT_EQ(id_after(4min), "1");
  is_down_ = false;
  EXPECT_EQ(id_after(9s), "1");
  EXPECT_FALSE(role_.last_fetch());
  EXPECT_EQ(id_after(1s), "3");
  EXPECT_TRUE(role_.last_fetch());
}

// A restore made three attempts within the pause, so a single 429 ended it.
TEST_F(RoleKeys, ACommandAsksAtEachAttemptUnlessItHasAKey) {
  role_.skip_pauses();
  is_down_ = true;
  EXPECT_EQ(id_after(0s), "down");
  is_down_ = false;
  EXPECT_EQ(id_after(1s), "2");
  is_down_ = true;
  EXPECT_EQ(id_after(4min), "2");
  EXPECT_EQ(id_after(1s), "2");
  EXPECT_EQ(fetches_, 3);
}

TEST_F(RoleKeys, AnExpiredKeyIsReplacedAtOnceAndOnlyOnce) {
  EXPECT_EQ(id_after(0s), "1");
  for (int threads = 0; threads < 3; ++threads) {
    role_.on_expired({"1", "secret"});
    EXPECT_EQ(id_after(0s), "2");
  }
}

TEST_F(RoleKeys, AnExpiredKeyDoesNotShortenThePauseOfAFailingSource) {
  EXPECT_EQ(id_after(0s), "1");
  is_down_ = true;
  EXPECT_EQ(id_after(4min), "1");
  role_.on_expired({"1", "secret"});
  is_down_ = false;
  EXPECT_EQ(id_after(9s), "down");
  EXPECT_EQ(id_after(1s), "3");
}

TEST_F(RoleKeys, ACancelledFetchDoesNotCountAgainstTheSource) {
  is_down_ = is_cancelled_ = true;
  EXPECT_EQ(id_after(0s), "down");
  is_down_ = is_cancelled_ = false;
  EXPECT_EQ(id_after(0s), "2");
}

TEST_F(RoleKeys, OtherThreadsUseTheLastKeyDuringAFetch) {
  EXPECT_EQ(id_after(0s), "1");
  now_ += 4min;
  during_fetch([this] { EXPECT_EQ(id_after(0s), "1"); });
  EXPECT_EQ(id_after(0s), "2");
}

TEST_F(RoleKeys, AThreadWithoutAKeyWaitsForTheFetchUnlessItIsCancelled) {
  std::future<Result<AccessKey>> waiting;
  std::atomic<bool> waits = false;
  const auto never_cancelled = [&waits] {
    waits = true;
    waits.notify_one();
    return false;
  };
  during_fetch([&] {
    is_cancelled_ = true;
    EXPECT_THAT(id_after(0s), HasSubstr("cancelled"));
    waiting = std::async(std::launch::async,
                         [&] { return role_.get([this] { return fetch(); }, never_cancelled); });
    waits.wait(false);
  });
  EXPECT_EQ(waiting.get().value().id, "1");
  EXPECT_EQ(fetches_, 1);
}

}  // namespace
}  // namespace bellwether::bucket::role_test
