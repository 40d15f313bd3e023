#include "node/joining/join_plan.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::join_plan_test {
namespace {

using Addresses = std::vector<std::string>;

// As of `bellwether-node --myport 8002 --clusterip 127.0.0.1:8001`.
Options second_node() {
  Options options;
  options.port = 8002;
  options.advertise = "127.0.0.1:8002";
  options.seeds = {{"127.0.0.1", 8001}};
  options.seeds_are_given = true;
  return options;
}

storage::Identity member_two(storage::Membership membership) {
  storage::Identity identity;
  identity.cluster = "owls";
  identity.id = NodeId{2};
  identity.membership = membership;
  identity.contacts = {{NodeId{1}, "127.0.0.1:8001"}, {NodeId{4}, "127.0.0.1:8004"}};
  return identity;
}

JoinPlan plan_of(const Options& options, const std::optional<storage::Identity>& identity,
                 const std::optional<storage::Rejoin>& rejoin = std::nullopt) {
  return plan_to_join(options, "token", identity, rejoin);
}

TEST(JoinPlan, ANewNodeAsksOnlyWhomItWasTold) {
  const JoinPlan plan = plan_of(second_node(), std::nullopt);
  EXPECT_EQ(plan.search.seeds, Addresses{"127.0.0.1:8001"});
  EXPECT_EQ(plan.request.cluster, "");
}

// Of four nodes that had all left, three ended at once the next morning: each knew only its --clusterip.
TEST(JoinPlan, ANodeThatLeftAsksTheMembersThatItRemembers) {
  const JoinPlan plan = plan_of(second_node(), member_two(storage::Membership::left));
  EXPECT_EQ(plan.search.seeds, (Addresses{"127.0.0.1:8001", "127.0.0.1:8004"}));
  EXPECT_TRUE(whom_it_waits_for(member_two(storage::Membership::left))
                  .ends_with("node 1 (127.0.0.1:8001) and node 4 (127.0.0.1:8004)"));
  EXPECT_EQ(plan.request.cluster, "owls");
}

TEST(JoinPlan, ADamagedNodeAsksItsContactsAndNamesItsFormerId) {
  storage::Rejoin rejoin;
  rejoin.old = NodeId{2};
  rejoin.cluster = "owls";
  rejoin.contacts = {{NodeId{4}, "127.0.0.1:8004"}, {NodeId{2}, "127.0.0.1:8002"}};
  const JoinPlan plan = plan_of(second_node(), std::nullopt, rejoin);
  EXPECT_EQ(plan.search.seeds, (Addresses{"127.0.0.1:8001", "127.0.0.1:8004"}));
  EXPECT_EQ(plan.request.replaces, NodeId{2});
}

}  // namespace
}  // namespace bellwether::node::join_plan_test
