#include "node/options/published_addresses.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::published_addresses_test {
namespace {

const std::vector<PublishedAddresses::OfMember> composed = {
    {"node1:8001", "127.0.0.1:8001"}, {"node2:8001", "127.0.0.1:8002"}, {"node3:8001"}};
const std::string gateway = "172.29.81.1";

PublishedAddresses node_with(const std::vector<std::string>& flags) {
  return PublishedAddresses(std::get<Options>(parse_options(flags, {})));
}

std::string second_for(const PublishedAddresses& node, const service::ClientOrigin& client) {
  return node.shown_to(client, composed).of("node2:8001");
}

TEST(PublishedPorts, WithoutInsideOnlyAClientThatDialsAnOutsideAddressGetsTheOthers) {
  const auto node = node_with({"--advertise", "node1"});
  for (const char* dialled : {"127.0.0.1:8001", "LocalHost:8002", "http://127.0.0.1:8001"})
    EXPECT_EQ(second_for(node, {gateway, dialled}), "127.0.0.1:8002") << dialled;
  for (const char* dialled : {"node1:8001", "service:8001", ""})
    EXPECT_EQ(second_for(node, {gateway, dialled}), "node2:8001") << dialled;
  EXPECT_EQ(node.shown_to({gateway, "127.0.0.1:8001"}, composed).of("node3:8001"), "node3:8001");
}

TEST(PublishedPorts, InsideDecidesForAnyOtherName) {
  const auto node =
      node_with({"--advertise", "node1", "--advertise-outside", "127.0.0.1", "--inside", "172.29.81.128/25"});
  EXPECT_EQ(second_for(node, {gateway, "balancer:80"}), "127.0.0.1:8002");
  EXPECT_EQ(second_for(node, {"::ffff:172.29.81.130", "balancer:80"}), "node2:8001");
  EXPECT_EQ(second_for(node, {gateway, "node1:8001"}), "node2:8001");
  EXPECT_EQ(second_for(node, {"127.0.0.1", "127.0.0.1:8001"}), "node2:8001") << "docker exec";
}

TEST(PublishedPorts, ATunnelStandsOnlyForASingleMember) {
  const auto node = node_with({"--advertise", "node1"});
  const service::ClientOrigin client{"127.0.0.1", "localhost:9000"};
  EXPECT_EQ(node.shown_to(client, {{"node1:8001"}}).of("node1:8001"), "localhost:9000");
  EXPECT_TRUE(node.shown_to(client, composed).replaced.empty());
  EXPECT_EQ(node.shown_to(client, composed).tunnel, "localhost:9000");
}

TEST(PublishedPorts, ADevNodeRemembersTheLastValidProbeOfEachClient) {
  auto node = node_with({"--dev", "--bind", "0.0.0.0"});
  node.on_readiness_probe({"::ffff:" + gateway, "localhost:32768"});
  node.on_readiness_probe({"172.29.81.130", "broker:8001"});
  for (const char* malformed : {"", "example.com", "a\"b:1", "a:99999"})
    node.on_readiness_probe({gateway, malformed});
  EXPECT_EQ(node.mapped_address(gateway), "localhost:32768");
  EXPECT_EQ(node.mapped_address("172.29.81.130"), "broker:8001");
  node.on_readiness_probe({gateway, "localhost:8001"});
  EXPECT_EQ(node.mapped_address(gateway), "");
  for (std::size_t i = 0; i < PublishedAddresses::probes_max; ++i)
    node.on_readiness_probe({"10.0.0." + std::to_string(i), "broker:8001"});
  EXPECT_EQ(node.mapped_address("172.29.81.130"), "");
}

TEST(PublishedPorts, AProbeChangesNeitherARealNodeNorAConfiguredAddress) {
  for (auto node : {node_with({}), node_with({"--dev", "--advertise-outside", "gate:1"}),
                    node_with({"--dev", "--advertise", "proxy:1"})}) {
    node.on_readiness_probe({gateway, "localhost:32768"});
    EXPECT_EQ(node.mapped_address(gateway), "");
  }
}

}  // namespace
}  // namespace bellwether::node::published_addresses_test
