#include "node/joining/start_check.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::start_check_test {
namespace {

Options options_with(const std::string& advertise, bool seeds_are_given = true) {
  Options options;
  options.advertise = advertise;
  options.data_directory = "the/directory";
  options.seeds = {{"127.0.0.1", 8002}, {"127.0.0.1", 8003}};
  options.seeds_are_given = seeds_are_given;
  return options;
}

const std::string bound = "127.0.0.1:8001";

const std::vector<std::string> owls = {"127.0.0.1:8004"};

Inquiry::Finding finding(const std::string& address, const std::string& cluster, NodeId id) {
  StatusAnswer status;
  status.cluster = cluster;
  status.id = id;
  return {address, status};
}

using Addresses = std::vector<std::string>;

TEST(StartCheck, ANewNodeAsksNobody) {
  EXPECT_EQ(addresses_to_ask(options_with(bound), std::nullopt), Addresses{});
}

TEST(StartCheck, AnAddressOtherThanTheBoundOneIsAskedWhoIsThere) {
  EXPECT_EQ(addresses_to_ask(options_with("owl.example:1"), std::nullopt), Addresses{"owl.example:1"});
}

TEST(StartCheck, AMemberAsksThoseThatItWasToldToJoinAndNoDefaultOnes) {
  EXPECT_EQ(addresses_to_ask(options_with(bound), owls), (Addresses{"127.0.0.1:8002", "127.0.0.1:8003"}));
  EXPECT_EQ(addresses_to_ask(options_with(bound, false), owls), Addresses{});
}

TEST(StartCheck, AnAddressAtWhichAMemberAnswersIsNotThisNodes) {
  const auto why =
      why_not_to_start(options_with("owl.example:1"), {finding("owl.example:1", "owls", NodeId{5})});
  ASSERT_TRUE(why);
  EXPECT_NE(why->find("node 5 of cluster owls"), std::string::npos) << *why;
}

TEST(StartCheck, AMemberWithRejoinAlsoAsksTheOtherMembers) {
  Options options = options_with(bound, false);
  options.rejoin = true;
  EXPECT_EQ(addresses_to_ask(options, owls), owls);
}

TEST(StartCheck, AMemberAtAnotherAddressIsNoReason) {
  EXPECT_FALSE(why_not_to_start(options_with(bound), {finding("127.0.0.1:8002", "crows", NodeId{1})}));
}

TEST(StartCheck, NoAnswerIsNoReason) { EXPECT_FALSE(why_not_to_start(options_with("owl.example:1"), {})); }

TEST(StartCheck, ClusteripMovesNoLocalClusterToOtherMachines) {
  Options options = options_with(bound);
  options.seeds = {{"192.0.2.7", 8001}};
  EXPECT_EQ(likely_addresses(options, {}), Addresses{});
  EXPECT_EQ(likely_addresses(options, owls), owls);
  EXPECT_EQ(likely_addresses(options, {"192.0.2.1:8001"}), Addresses{"192.0.2.7:8001"});
}

TEST(StartCheck, AHostNameIsJudgedByTheAddressOnWhichTheNodeListens) {
  Options options = options_with("node1:8001");
  options.bind = "node1";
  EXPECT_TRUE(is_reached_from_here_only(options, "127.0.1.1"));
  EXPECT_NE(listening_warning(options, "127.0.1.1").find("loopback address 127.0.1.1"), std::string::npos);
  EXPECT_FALSE(is_reached_from_here_only(options, "192.0.2.1"));
  EXPECT_NE(listening_warning(options, "192.0.2.1").find("no authentication"), std::string::npos);
}

TEST(StartCheck, ANewNodeIsNotToChooseBetweenTwoClusters) {
  EXPECT_FALSE(why_not_to_join({}));
  EXPECT_FALSE(why_not_to_join({finding("a:1", "owls", NodeId{1}), finding("b:2", "owls", NodeId{2})}));
  const auto why = why_not_to_join({finding("a:1", "owls", NodeId{1}), finding("b:2", "crows", NodeId{1})});
  ASSERT_TRUE(why);
  EXPECT_NE(why->find("a:1 is a member of owls, and b:2 of crows"), std::string::npos) << *why;
}

TEST(StartCheck, ANodeOnLoopbackIsReachedFromElsewhereOnlyAtAnAddressThatWasGiven) {
  Options options = options_with(bound);
  EXPECT_TRUE(is_reached_from_here_only(options, options.bind));
  options.advertise = "owl.example:8001";
  EXPECT_FALSE(is_reached_from_here_only(options, options.bind));
  options.bind = "192.0.2.1";
  options.advertise = "192.0.2.1:8001";
  EXPECT_FALSE(is_reached_from_here_only(options, options.bind));
}

TEST(StartCheck, ANameThatLeadsEachMachineToItselfIsNoAddressForOthers) {
  Options options = options_with("localhost:8001");
  options.bind = "0.0.0.0";
  EXPECT_TRUE(is_reached_from_here_only(options, options.bind));
  const std::string text = out_of_reach(options, options.bind, {"192.0.2.7:8001"});
  EXPECT_NE(text.find("192.0.2.7:8001, and this node would tell them the address localhost:8001"),
            std::string::npos)
      << text;
}

}  // namespace
}  // namespace bellwether::node::start_check_test
