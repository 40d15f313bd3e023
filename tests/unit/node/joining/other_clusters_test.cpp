#include "node/joining/other_clusters.hpp"

#include <gtest/gtest.h>

namespace bellwether::node::other_clusters_test {
namespace {

std::vector<Inquiry::Finding> member_of(const std::string& cluster, std::vector<std::string> former = {}) {
  StatusAnswer status;
  status.cluster = cluster;
  status.former = std::move(former);
  return {{"127.0.0.1:8001", status}};
}

TEST(OtherClusters, AMemberOfAnotherClusterIsAStranger) {
  EXPECT_EQ(unrelated_among(member_of("crows"), "owls", {}).size(), 1u);
  EXPECT_EQ(unrelated_among(member_of("owls"), "owls", {}).size(), 0u);
}

TEST(OtherClusters, WhatAClusterWasRecoveredAsIsNoStranger) {
  EXPECT_EQ(unrelated_among(member_of("crows"), "owls", {"crows"}).size(), 0u);
  EXPECT_EQ(unrelated_among(member_of("crows", {"owls"}), "owls", {}).size(), 0u);
}

}  // namespace
}  // namespace bellwether::node::other_clusters_test
