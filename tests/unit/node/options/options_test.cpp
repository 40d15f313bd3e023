#include "node/options/options.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <string>

#include "access/secret.hpp"

namespace bellwether::node::options_test {
namespace {

using testing::HasSubstr;

class OptionsTest : public testing::Test {
 protected:
  ~OptionsTest() override { std::filesystem::remove(file_); }

  Options good(const std::vector<std::string>& arguments) {
    auto parsed = parse_options(arguments, variables_);
    const auto* early = std::get_if<EarlyExit>(&parsed);
    EXPECT_EQ(early, nullptr) << early->text;
    return early ? Options{} : std::get<Options>(parsed);
  }
  std::string bad(const std::vector<std::string>& arguments) {
    auto parsed = parse_options(arguments, variables_);
    const auto* early = std::get_if<EarlyExit>(&parsed);
    if (early == nullptr) return "accepted";
    EXPECT_EQ(early->status, 2);
    EXPECT_EQ(std::count(early->text.begin(), early->text.end(), '\n'), 1) << "one line: " << early->text;
    return early->text;
  }
  std::string file_with(const std::string& text) {
    std::ofstream(file_) << text;
    return file_.string();
  }

  settings::Environment variables_;
  std::filesystem::path file_ =
      std::filesystem::temp_directory_path() / ("bellwether-options-" + std::to_string(::getpid()));
};

TEST_F(OptionsTest, SyslogByUdpIsOffUntilAFlagAVariableOrAFileTurnsItOn) {
  EXPECT_FALSE(good({}).syslog_udp);
  EXPECT_TRUE(good({"--syslog-udp"}).syslog_udp);
  EXPECT_TRUE(good({"--config", file_with("syslog-udp = true\n")}).syslog_udp);
  variables_ = {{"BELLWETHER_SYSLOG_UDP", "true"}};
  EXPECT_TRUE(good({}).syslog_udp);
}

// A node's output can be read without a token, and a purge does not reach it.
TEST_F(OptionsTest, ANodeWithASecretPrintsMessagesOnlyIfAskedTo) {
  const std::string secret = file_with(access::line_of(access::new_secret()));
  EXPECT_FALSE(good({}).quiet);
  EXPECT_TRUE(good({"--secret", secret}).quiet);
  EXPECT_TRUE(good({"--secret", secret, "--allow-open"}).quiet);
  EXPECT_FALSE(good({"--secret", secret, "--print-messages"}).quiet);
  EXPECT_TRUE(good({"--secret", secret, "--print-messages", "--quiet"}).quiet);
}

TEST_F(OptionsTest, TheDevVariableConfiguresAContainer) {
  variables_ = {{"BELLWETHER_DEV", "true"}, {"BELLWETHER_BIND", "0.0.0.0:7"}};
  EXPECT_TRUE(good({}).is_dev);
  EXPECT_EQ(good({}).advertise, "127.0.0.1:7");
  EXPECT_THAT(good({}).warnings, testing::Contains(HasSubstr("deletes its data")));
  variables_["BELLWETHER_DEV"] = "perhaps";
  EXPECT_THAT(bad({}), HasSubstr("BELLWETHER_DEV: "));
  variables_["BELLWETHER_DEV"] = "false";
  EXPECT_FALSE(good({"--advertise", "owl"}).is_dev);
}

TEST_F(OptionsTest, TheDevVariableIsIgnoredIfTheNodeLooksLikeARealMember) {
  const settings::Environment signs = {{"BELLWETHER_DATA_DIR", "data"},
                                       {"BELLWETHER_CLUSTERIP", "owl"},
                                       {"BELLWETHER_MAKEMASTERONERROR", "true"},
                                       {"BELLWETHER_LEARNER", "true"},
                                       {"BELLWETHER_REJOIN", "true"},
                                       {"BELLWETHER_CONFIG", file_with("quiet\n")}};
  for (const auto& sign : signs) {
    variables_ = {{"BELLWETHER_DEV", "true"}, sign};
    EXPECT_FALSE(good({}).is_dev) << sign.first;
    EXPECT_THAT(good({}).warnings, testing::Contains(HasSubstr("BELLWETHER_DEV has no effect")));
  }
}

TEST_F(OptionsTest, TheDevVariableIsIgnoredBesideTheDefaultDataDirectory) {
  const auto before = std::filesystem::current_path();
  std::filesystem::create_directories(file_ / "bellwether-data/7");
  std::filesystem::current_path(file_);
  variables_["BELLWETHER_DEV"] = "true";
  EXPECT_FALSE(good({"--myport", "7"}).is_dev);
  EXPECT_FALSE(good({"--bind", "127.0.0.1:7"}).is_dev);
  EXPECT_TRUE(good({"--myport", "8"}).is_dev);
  std::filesystem::current_path(before);
  std::filesystem::remove_all(file_);
}

TEST_F(OptionsTest, AVariableTakesSeveralNetworksOrNames) {
  variables_ = {{"BELLWETHER_DNS_FROM", "10.0.0.0/8, fc00::/7"}, {"BELLWETHER_NAME", "owl,lark"}};
  EXPECT_EQ(good({}).dns_from.size(), 2u);
  EXPECT_THAT(good({}).names, testing::ElementsAre("owl", "lark"));
}

TEST_F(OptionsTest, DefaultsAreThoseOfTheFirstNode) {
  const auto options = good({});
  EXPECT_EQ(options.port, 8001);
  EXPECT_TRUE(options.seeds.empty()) << "the default --clusterip is this node itself";
  EXPECT_EQ(options.advertise, "127.0.0.1:8001");
  EXPECT_EQ(options.data_directory, "bellwether-data/8001");
  EXPECT_EQ(options.join_timeout.count(), 3000);
  EXPECT_EQ(options.heartbeat.count(), 100);
  EXPECT_FALSE(options.make_master_on_error);
}

TEST_F(OptionsTest, ClusterIpMayBeGivenSeveralTimes) {
  const auto options = good({"--myport", "8003", "--clusterip", "127.0.0.1:8001", "--clusterip=owl:8002"});
  ASSERT_EQ(options.seeds.size(), 2u);
  EXPECT_EQ(options.seeds[1].host, "owl");
  EXPECT_EQ(options.seeds[1].port, 8002);
}

TEST_F(OptionsTest, OwnAddressIsNoSeedHoweverItIsWritten) {
  EXPECT_TRUE(good({"--myport", "8003", "--clusterip", "localhost:8003"}).seeds.empty());
  EXPECT_TRUE(good({"--bind", "127.0.0.2", "--clusterip", "127.0.0.2"}).seeds.empty());
  EXPECT_TRUE(good({"--bind", "0.0.0.0", "--advertise", "127.0.0.2"}).seeds.empty());
}

// A node at 127.0.0.2 took 127.0.0.1 for itself, and started a cluster beside the one that it was told to join.
TEST_F(OptionsTest, AnotherLoopbackAddressWithTheSamePortIsASeed) {
  for (const char* seed : {"127.0.0.1:8001", "localhost:8001", "[::1]:8001"})
    EXPECT_EQ(good({"--bind", "127.0.0.2", "--clusterip", seed}).seeds.size(), 1u) << seed;
  EXPECT_EQ(good({"--clusterip", "127.0.0.2:8001"}).seeds.size(), 1u);
}

TEST_F(OptionsTest, FlagBeatsEnvironmentBeatsFile) {
  const auto file = file_with("# a comment\nmyport = 1111\npriority=7\nheartbeat = 50\n");
  variables_ = {{"BELLWETHER_MYPORT", "2222"}, {"BELLWETHER_PRIORITY", "8"}};
  const auto options = good({"--config", file, "--myport", "3333"});
  EXPECT_EQ(options.port, 3333);
  EXPECT_EQ(options.priority, 8u);
  EXPECT_EQ(options.heartbeat.count(), 50);
}

TEST_F(OptionsTest, NoEnvIgnoresEveryVariableOfBellwether) {
  variables_ = {{"BELLWETHER_PRIORITY", "8"}, {"BELLWETHER_CONFIG", "/absent"}, {"BELLWETHER_DEV", "true"}};
  const auto options = good({"--no-env"});
  EXPECT_EQ(options.priority, 0u);
  EXPECT_FALSE(options.is_dev);
  variables_ = {{"BELLWETHER_PRIORITY", "8"}};
  EXPECT_EQ(good({"--no-env=false"}).priority, 8u);
}

TEST_F(OptionsTest, FlagReplacesTheListOfALowerSource) {
  variables_ = {{"BELLWETHER_CLUSTERIP", "a:1,b:2"}};
  EXPECT_EQ(good({}).seeds.size(), 2u);
  EXPECT_EQ(good({"--clusterip", "c:3"}).seeds.size(), 1u);
}

TEST_F(OptionsTest, SwitchesComeFromEnvironmentAndFileToo) {
  variables_ = {{"BELLWETHER_MAKEMASTERONERROR", "true"}, {"BELLWETHER_LEAVE_ON_TERMINATE", "1"}};
  const auto options = good({"--config", file_with("quiet = yes\nlearner = off\nrejoin = on\n")});
  EXPECT_TRUE(options.make_master_on_error);
  EXPECT_TRUE(options.leave_on_terminate);
  EXPECT_TRUE(options.rejoin);
  EXPECT_TRUE(options.quiet);
  EXPECT_FALSE(options.stays_learner);
}

TEST_F(OptionsTest, EmptyVariableCountsAsUnset) {
  variables_ = {{"BELLWETHER_MAKEMASTERONERROR", ""}, {"BELLWETHER_BIND", ""}, {"BELLWETHER_PRIORITY", ""}};
  const auto options = good({"--config", file_with("priority = 7\n")});
  EXPECT_FALSE(options.make_master_on_error);
  EXPECT_EQ(options.bind, "127.0.0.1");
  EXPECT_EQ(options.priority, 7u);
}

TEST_F(OptionsTest, UnknownFlagNamesTheNearest) {
  EXPECT_THAT(bad({"--makemasteronerorr"}), HasSubstr("did you mean --makeMasterOnError?"));
  EXPECT_THAT(bad({"--myprot", "1"}), HasSubstr("did you mean --myport?"));
  EXPECT_THAT(bad({"--xyzzyplugh"}), HasSubstr("unknown flag --xyzzyplugh;"));
  EXPECT_THAT(bad({"8002"}), HasSubstr("unexpected argument '8002'"));
}

TEST_F(OptionsTest, BadValuesAreRefused) {
  EXPECT_THAT(bad({"--myport", "0"}), HasSubstr("--myport"));
  EXPECT_THAT(bad({"--myport", "65536"}), HasSubstr("--myport"));
  EXPECT_THAT(bad({"--myport", "owl"}), HasSubstr("--myport"));
  EXPECT_THAT(bad({"--myport"}), HasSubstr("--myport"));
  EXPECT_THAT(bad({"--clusterip", "owl:99999"}), HasSubstr("--clusterip"));
  EXPECT_THAT(bad({"--heartbeat", "1"}), HasSubstr("--heartbeat"));
  EXPECT_THAT(bad({"--log-format", "xml"}), HasSubstr("--log-format"));
  EXPECT_THAT(bad({"--priority", "-1"}), HasSubstr("--priority"));
}

TEST_F(OptionsTest, MistakesOfLowerSourcesNameTheirPlace) {
  EXPECT_THAT(bad({"--config", "/nowhere/at/all"}),
              HasSubstr("/nowhere/at/all: cannot be read: No such file"));
  EXPECT_THAT(bad({"--config", "/"}), HasSubstr("/: cannot be read: Is a directory"));
  EXPECT_THAT(bad({"--config", file_with("quiet = yes\nmyprot = 1\n")}),
              HasSubstr("line 2: unknown name 'myprot' (did you"));
  EXPECT_THAT(bad({"--config", file_with("just words\n")}), HasSubstr("line 1"));
  EXPECT_THAT(bad({"--config", file_with("myport = owl\n")}), HasSubstr("line 1"));
  variables_ = {{"BELLWETHER_MYPORT", "owl"}};
  EXPECT_THAT(bad({}), HasSubstr("BELLWETHER_MYPORT"));
}

TEST_F(OptionsTest, RetentionHasUnitsAndIsOffByDefault) {
  EXPECT_TRUE(good({}).retention.keeps_all());
  EXPECT_EQ(good({"--retain-bytes", "10G"}).retention.bytes, 10ull << 30);
  EXPECT_EQ(good({"--retain-bytes", "67108864"}).retention.bytes, 64ull << 20);
  EXPECT_EQ(good({"--retain-age", "7d"}).retention.age_ms, 7ull * 24 * 3600 * 1000);
  variables_["BELLWETHER_RETAIN_AGE"] = "90s";
  EXPECT_EQ(good({}).retention.age_ms, 90'000u);
}

TEST_F(OptionsTest, RetentionThatMakesNoSenseIsRefused) {
  EXPECT_THAT(bad({"--retain-bytes", "10X"}), HasSubstr("write it as 500M, 10G or 2T"));
  EXPECT_THAT(bad({"--retain-bytes", "-1"}), HasSubstr("retain-bytes"));
  EXPECT_THAT(bad({"--retain-bytes", "10"}), HasSubstr("at least 64M stay"));
  EXPECT_THAT(bad({"--retain-bytes", "99999999999T"}), HasSubstr("is not a size"));
  EXPECT_EQ(good({}).store_bytes, 64ull << 20);
  EXPECT_EQ(good({"--store-bytes", "128M"}).store_bytes, 128ull << 20);
  EXPECT_EQ(good({"--store-bytes", "2G"}).store_bytes, 2ull << 30);
  EXPECT_THAT(bad({"--store-bytes", "2049M"}), HasSubstr("--store-bytes"));
  EXPECT_THAT(bad({"--retain-age", "7"}), HasSubstr("write it as 90s, 30m, 12h or 7d"));
  EXPECT_THAT(bad({"--retain-age", "0d"}), HasSubstr("nothing would stay"));
  EXPECT_THAT(bad({"--retain-age", "99999999999d"}), HasSubstr("more than 100 years"));
}

TEST_F(OptionsTest, PrefixLimitsAreSortedAndChecked) {
  const auto limits = good({"--prefix-limit", "shop.=100G,ads-=1M", "--prefix-limit", "b=2K"}).prefix_limits;
  ASSERT_EQ(limits.size(), 3U);
  EXPECT_EQ(limits.front().prefix, "ads-");
  EXPECT_EQ(limits.back().bytes, 100ULL << 30);
  for (const char* value : {"shop.", "=1G", "shop.*=1G"})
    EXPECT_THAT(bad({"--prefix-limit", value}), HasSubstr("write PREFIX=SIZE"));
  EXPECT_THAT(bad({"--prefix-limit", "shop.=100"}), HasSubstr("--prefix-limit"));
  EXPECT_THAT(bad({"--prefix-limit", "a=1G,a=2G"}), HasSubstr("has a limit already"));
  std::string many = "a=1G";
  for (std::size_t number = 0; number < prefix_limits_max; ++number)
    many += "," + std::to_string(number) + "=1G";
  EXPECT_THAT(bad({"--prefix-limit", many}), HasSubstr("at most 64"));
}

TEST_F(OptionsTest, WildcardNeedsAnAddressForTheOthers) {
  EXPECT_THAT(bad({"--bind", "0.0.0.0"}), HasSubstr("--advertise"));
  EXPECT_EQ(good({"--bind", "0.0.0.0", "--advertise", "owl"}).advertise, "owl:8001");
  EXPECT_EQ(good({"--bind", "::", "--advertise", "[fd00::1]:9"}).advertise, "[fd00::1]:9");
}

TEST_F(OptionsTest, WildcardIsNoAddressForTheOthers) {
  for (const char* wildcard : {"0.0.0.0", "[::]:8001", "::0", "*"})
    EXPECT_THAT(bad({"--bind", "0.0.0.0", "--advertise", wildcard}),
                HasSubstr("others cannot connect to that"))
        << wildcard;
}

TEST_F(OptionsTest, TheOutsideAddressIsCheckedLikeTheOtherOne) {
  EXPECT_EQ(good({"--advertise-outside", "owl"}).advertise_outside, "owl:8001");
  EXPECT_THAT(bad({"--advertise-outside", "0.0.0.0"}), HasSubstr("--advertise-outside 0.0.0.0 means every"));
  EXPECT_THAT(bad({"--inside", "10.0.0.0/8"}), HasSubstr("--advertise-outside"));
}

TEST_F(OptionsTest, BoundAddressMayHaveThePort) {
  EXPECT_EQ(good({"--bind", "127.0.0.1:8002"}).port, 8002);
  EXPECT_EQ(good({"--bind", "[::1]"}).advertise, "[::1]:8001");
  EXPECT_EQ(good({"--bind", "*:8002", "--advertise", "owl"}).bind, "0.0.0.0");
  EXPECT_THAT(bad({"--bind", "127.0.0.1:8002", "--myport", "8003"}), HasSubstr("name two ports"));
}

TEST_F(OptionsTest, AddressOfAPageIsThatOfTheMember) {
  const auto options = good({"--myport", "8002", "--clusterip", "http://127.0.0.1:8001, owl"});
  ASSERT_EQ(options.seeds.size(), 2u);
  EXPECT_EQ(options.seeds[0].host, "127.0.0.1");
  EXPECT_EQ(options.seeds[1].port, 8001);
  EXPECT_TRUE(good({"--clusterip", "http://127.0.0.1:8001"}).seeds.empty()) << "the node itself";
}

TEST_F(OptionsTest, TimesHaveUnits) {
  const auto options = good({"--heartbeat", "1s", "--join-timeout", "1m", "--evict-after", "1h"});
  EXPECT_EQ(options.heartbeat.count(), 1000);
  EXPECT_EQ(options.join_timeout.count(), 60'000);
  EXPECT_EQ(options.evict_rounds, 3600U);
}

TEST_F(OptionsTest, MisnamedVariableGivesAWarning) {
  variables_ = {{"BELLWETHER_PORT", "8002"}};
  EXPECT_THAT(good({}).warnings, testing::ElementsAre(HasSubstr("did you mean BELLWETHER_MYPORT?")));
  variables_ = {{"BELLWETHER_PORT", "tcp://10.0.0.1:8001"}};
  EXPECT_TRUE(good({}).warnings.empty());
}

TEST_F(OptionsTest, EvictionIsCountedInRounds) {
  EXPECT_EQ(good({}).evict_rounds, 0u);
  EXPECT_EQ(good({"--evict-after", "3", "--heartbeat", "200"}).evict_rounds, 15u);
}

TEST_F(OptionsTest, HelpNamesEveryFlag) {
  const auto parsed = parse_options({"--help"}, variables_);
  const auto& early = std::get<EarlyExit>(parsed);
  EXPECT_EQ(early.status, 0);
  for (const auto* flag :
       {"--myport", "--clusterip", "--makeMasterOnError", "--bind", "--advertise", "--join-timeout",
        "--data-dir", "--priority", "--heartbeat", "--quiet", "--log-level", "--log-format", "--config",
        "--learner", "--evict-after", "--leave-on-terminate", "--version"}) {
    EXPECT_THAT(early.text, HasSubstr(flag));
  }
}

// The service bellwether-dns once kept every pod from starting.
TEST_F(OptionsTest, TheVariablesOfServiceLinksAreNotSettings) {
  for (const char* address : {"udp://10.0.0.1:53", "tcp://[fd00::1]:53", "sctp://10.0.0.1:53"}) {
    variables_ = {{"BELLWETHER_DNS_PORT", address},
                  {"BELLWETHER_NAME", "/second/bellwether"},
                  {"BELLWETHER_1_NAME", "/second/bellwether_1"},
                  {"BELLWETHER_DNS_PORT_53_UDP", address},
                  {"BELLWETHER_ENV_NAME", "first"}};
    const Options options = good({});
    EXPECT_FALSE(options.dns_port);
    EXPECT_THAT(options.names, testing::IsEmpty());
    EXPECT_THAT(options.warnings, testing::IsEmpty());
    EXPECT_EQ(good({"--config", file_with("dns-port = 8600")}).dns_port, 8600);
  }
  variables_ = {{"BELLWETHER_DNS_PORT", "8600"}, {"BELLWETHER_NAME", "first"}};
  EXPECT_EQ(good({}).dns_port, 8600);
  EXPECT_THAT(good({}).names, testing::ElementsAre("first"));
  variables_ = {{"BELLWETHER_DNS_PORT", "http://10.0.0.1:53"}};
  EXPECT_THAT(bad({}), HasSubstr("BELLWETHER_DNS_PORT"));
}

}  // namespace
}  // namespace bellwether::node::options_test
