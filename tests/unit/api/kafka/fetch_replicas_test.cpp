#include "api/kafka/fetch/fetch_replicas.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::fetch_replicas_test {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

struct Topics : FakeLogs {
  MemberState state_of(NodeId id) const override { return states.at(number(id)); }
  std::vector<NodeId> voters() const override { return {NodeId{1}, NodeId{2}, NodeId{3}}; }
  std::optional<Spreading> spreading() const override { return spreads; }
  Leadership leadership() const override { return {NodeId{1}, leader, 7}; }
  std::vector<MemberState> states{4, {.rack = "a", .takes_consumers = true}};
  std::optional<Spreading> spreads = Spreading();
};

class KafkaReplicas : public testing::Test {
 protected:
  std::vector<NodeId> followers() const { return replicas_for(client, topics).followers; }

  Topics topics;
  FetchingClient client{.software = {.returns_from_follower = true}, .leader_epoch = 7};
  PartitionDealer dealer;
  FetchRedirects redirects;
};

TEST_F(KafkaReplicas, AreTheHealthyFollowersWhileTheUplinkIsFull) {
  EXPECT_THAT(followers(), ElementsAre(NodeId{2}, NodeId{3}));
  topics.states[2].takes_consumers = false;
  EXPECT_THAT(followers(), ElementsAre(NodeId{3}));
  topics.spreads.reset();
  EXPECT_THAT(followers(), IsEmpty());
}

TEST_F(KafkaReplicas, AreNotOfferedToAClientThatMayNotReachThemOrReturn) {
  topics.states[1].outside_address = "localhost:9001";
  EXPECT_THAT(followers(), IsEmpty());
  client.is_inside = true;
  EXPECT_EQ(followers().size(), 2U);
  client.is_local = true;
  EXPECT_THAT(followers(), IsEmpty());
  topics.spreads = {.is_forced = true};
  EXPECT_EQ(followers().size(), 2U);
  client.software = {};
  EXPECT_THAT(followers(), IsEmpty());
}

TEST_F(KafkaReplicas, AreThoseOfTheConsumersRackThatAreInSync) {
  client.rack = topics.states[3].rack = "b";
  EXPECT_THAT(followers(), ElementsAre(NodeId{3}));
  EXPECT_EQ(replicas_for(client, topics).own_weight, 0);
  topics.states[3].is_in_sync = false;
  EXPECT_THAT(followers(), IsEmpty());
  topics.spreads.reset();
  client = {.rack = "a"};
  EXPECT_THAT(followers(), ElementsAre(NodeId{2}));
  EXPECT_EQ(replicas_for(client, topics).own_weight, 1);
}

TEST_F(KafkaReplicas, AFollowerServesOnlyAConsumerThatKnowsTheLeader) {
  topics.leader = NodeId{2};
  EXPECT_EQ(role_for(client, topics), FetchRole::follower);
  topics.states[1] = {.is_in_sync = false, .rack = "a"};
  EXPECT_EQ(role_for(client, topics), FetchRole::other_follower);
  EXPECT_EQ(role_for({.rack = "a"}, topics), FetchRole::other_follower);
  client.leader_epoch = 6;
  EXPECT_EQ(role_for(client, topics), FetchRole::none);
  topics.leader = nobody;
  EXPECT_EQ(role_for({.rack = "a"}, topics), FetchRole::none);
}

TEST_F(KafkaReplicas, GetEqualSharesHoweverTheConsumersDivideThePartitions) {
  for (const std::uint32_t each : {1U, 3U, 30U}) {
    std::map<NodeId, int> counts;
    for (std::uint32_t consumer = 0; consumer < 30 / each; ++consumer) {
      FetchRedirects own;
      for (std::uint32_t at = 0; at < each; ++at) {
        const bool moves = own.moves(PartitionId{3 * at}, 1.0 / 3, dealer);
        EXPECT_EQ(own.moves(PartitionId{3 * at}, 1.0 / 3, dealer), moves);
        ++counts[moves ? dealer.next_of(followers()) : NodeId{1}];
      }
    }
    for (const NodeId voter : topics.voters()) EXPECT_NEAR(counts[voter], 10, 1) << each;
  }
}

TEST_F(KafkaReplicas, APartitionThatComesBackStaysForAMinuteAndThenForTwo) {
  FetchRedirects::Time now;
  for (const auto pause : {1min, 2min}) {
    redirects.on_redirected(PartitionId{4}, now);
    redirects.on_request((now += pause) - 1s);
    EXPECT_FALSE(redirects.moves(PartitionId{4}, 0, dealer));
    EXPECT_TRUE(redirects.moves(PartitionId{5}, 0, dealer));
    redirects.on_request(now);
    EXPECT_TRUE(redirects.moves(PartitionId{4}, 0, dealer));
  }
}

TEST(KafkaClientSoftware, ReturnsFromAFollowerOnlyIfItsReleaseIsKnownTo) {
  const auto returns = [](const char* name, const char* version) {
    return ClientSoftware::named(name, version).returns_from_follower;
  };
  EXPECT_TRUE(returns("librdkafka", "v2.14.1"));
  EXPECT_TRUE(returns("confluent-kafka-javascript", "1.9.0-librdkafka-2.14.0"));
  EXPECT_TRUE(returns("apache-kafka-java", "4.4.0"));
  EXPECT_FALSE(returns("confluent-kafka-python", "2.16.2-rdkafka-2.0.2"));
  EXPECT_FALSE(returns("sarama", "9.0.0"));
  for (const char* version : {"2.0.2", "", "unknown", "9", "99999999999.0"})
    EXPECT_FALSE(returns("librdkafka", version)) << version;
}

TEST(KafkaClientSoftware, GetsAWorkaroundOnlyInTheReleasesThatNeedIt) {
  const auto workarounds = [](const char* name, const char* version) {
    const auto software = ClientSoftware::named(name, version);
    return std::string(software.lists_offsets_at_follower ? "list" : "") +
           (software.waits_for_discarded_coordinator ? "close" : "");
  };
  EXPECT_EQ(workarounds("librdkafka", "2.6.0"), "list");
  EXPECT_EQ(workarounds("librdkafka", "2.6.1"), "");
  EXPECT_EQ(workarounds("librdkafka", "2.8.0-RC1"), "");
  EXPECT_EQ(workarounds("confluent-kafka-go", "v2.10.0"), "close");
  EXPECT_EQ(workarounds("karafka", "v2.4.0-rdkafka-ruby-v0.16.0-librdkafka-v2.4.0"), "list");
  EXPECT_EQ(workarounds("librdkafka", "unknown"), "listclose");
  EXPECT_EQ(workarounds("apache-kafka-java", "2.5.0"), "");
  EXPECT_EQ(workarounds("sarama", "1.0.0"), "");
}

}  // namespace
}  // namespace bellwether::kafka::fetch_replicas_test
