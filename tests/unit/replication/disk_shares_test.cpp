// The arithmetic of the disk's shares (SH2 to SH4). The simulator's scenarios show it in a cluster.
#include "replication/disk_shares.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace bellwether::replication::disk_shares_test {
namespace {

using limits::mib;

std::string retention_of(std::uint64_t bytes) { return "retention.bytes=" + std::to_string(bytes) + "\n"; }

class Shares : public testing::Test {
 protected:
  Shares() {
    facts.survey.emplace();
    facts.message_bytes_max = 2'100 * mib;
  }

  TopicId hold(const std::string& name, std::uint64_t bytes, const std::string& configs = {},
               std::uint32_t partitions = 1) {
    EXPECT_TRUE(topics.set({name, partitions, 0, configs}, TopicId{topics.all().size() + 100}));
    const TopicId id = topics.find(name)->id;
    facts.survey->topics[id].live_bytes = bytes;
    shares().recount();
    return id;
  }
  DiskShares& shares() {
    if (!shares_) {
      shares_.emplace(DiskShares::Terms{prefix_limits, retain_bytes, [] { return false; }}, facts,
                      [this]() -> const state::Topics& { return topics; });
    }
    return *shares_;
  }
  std::string refusal(TopicId topic, std::uint64_t bytes = 1) {
    return shares().refuse(topic, bytes, false).value_or("");
  }

  state::Topics topics;
  DiskFacts facts;
  std::vector<PrefixLimit> prefix_limits;
  std::uint64_t retain_bytes = 0;

 private:
  std::optional<DiskShares> shares_;
};

TEST_F(Shares, ATopicLeavesATwentiethOfItsSize) {
  const TopicId clicks = hold("clicks", 1'999 * mib);
  EXPECT_EQ(refusal(clicks, mib), "");
  shares().on_appended(clicks, mib);
  EXPECT_EQ(refusal(clicks),
            "the topic clicks holds 2.0 GiB, and the last 100 MiB of the disk are kept for smaller topics");
}

TEST_F(Shares, OnlyATopicAbove64MibLeaves64Mib) {
  facts.message_bytes_max = 180 * mib;
  const TopicId large = hold("large", 64 * mib + 1);
  const TopicId small = hold("small", 64 * mib);
  EXPECT_NE(refusal(large), "");
  EXPECT_EQ(refusal(small, 8 * mib), "");
}

TEST_F(Shares, TheArchivesListsAreNotFree) {
  facts.survey->index_bytes = 2 * mib;
  EXPECT_NE(refusal(hold("clicks", 1'999 * mib)), "");
}

TEST_F(Shares, ADiskOfUnknownSizeHasOnlyPrefixLimits) {
  facts.message_bytes_max.reset();
  prefix_limits = {{"shop.", mib}};
  EXPECT_EQ(refusal(hold("clicks", 9'000 * mib)), "");
  EXPECT_NE(refusal(hold("shop.orders", mib)), "");
}

TEST_F(Shares, NoSmallAppendOvertakesARefusedOne) {
  const TopicId clicks = hold("clicks", 1'999 * mib);
  EXPECT_NE(refusal(clicks, 8 * mib), "");
  EXPECT_NE(refusal(clicks), "");
  shares().recount();
  EXPECT_EQ(refusal(clicks), "");
  EXPECT_TRUE(shares().is_refused(clicks));
  hold("clicks", 1'900 * mib);
  EXPECT_FALSE(shares().is_refused(clicks));
}

TEST_F(Shares, DeletingATopicFreesItsBytesBeforeTheNextSurvey) {
  const TopicId old = hold("old", 200 * mib);
  const TopicId clicks = hold("clicks", 1'850 * mib);
  EXPECT_NE(refusal(clicks), "");
  EXPECT_NE(refusal(old), "");
  ASSERT_TRUE(topics.remove({old}));
  EXPECT_EQ(shares().used_up().size(), 1U);
  shares().recount();
  EXPECT_EQ(refusal(clicks), "");
  EXPECT_TRUE(shares().used_up().empty());
}

TEST_F(Shares, EveryLimitThatCoversATopicBindsIt) {
  prefix_limits = {{"shop.", 10 * mib}, {"shop.eu.", 4 * mib}};
  const TopicId europe = hold("shop.eu.orders", 4 * mib);
  const TopicId america = hold("shop.us.orders", 5 * mib, retention_of(7 * mib));
  EXPECT_EQ(refusal(europe),
            "the topics with the prefix shop.eu. hold 4.0 MiB, and --prefix-limit allows them 4.0 MiB");
  EXPECT_EQ(refusal(america), "");
  EXPECT_FALSE(shares().is_refused(america));
  shares().on_appended(america, mib);
  EXPECT_NE(refusal(america), "");
  EXPECT_TRUE(shares().refuse_new("shop.asia"));
  EXPECT_FALSE(shares().refuse_new("shopping"));
  EXPECT_EQ(shares().used_up().size(), 2U);
}

TEST_F(Shares, ALimitSparesARetentionThatFitsItWhileThatRetentionWorks) {
  prefix_limits = {{"shop.", 100 * mib}};
  const TopicId orders = hold("shop.orders", 244 * mib, retention_of(100 * mib));
  EXPECT_NE(refusal(hold("shop.users", 0)), "");
  EXPECT_EQ(refusal(orders, mib), "");
  EXPECT_FALSE(shares().is_refused(orders));
  shares().on_appended(orders, 1);
  EXPECT_NE(refusal(orders), "");
  hold("shop.orders", 101 * mib, retention_of(101 * mib));
  EXPECT_NE(refusal(orders), "");
}

TEST_F(Shares, TheExcessOfAnIdleTopicKeepsNoOtherFromItsRetention) {
  prefix_limits = {{"shop.", 300 * mib}};
  hold("shop.idle", 200 * mib, retention_of(150 * mib));
  const TopicId orders = hold("shop.orders", 110 * mib, retention_of(150 * mib));
  EXPECT_EQ(refusal(orders), "");
  hold("shop.users", 1);
  EXPECT_NE(refusal(orders), "");
}

TEST_F(Shares, OnlyALimitThatTheNodesRetentionFitsSparesItsTopics) {
  prefix_limits = {{"shop.", 200 * mib}, {"ads.", 10 * mib}};
  retain_bytes = 180 * mib;
  EXPECT_EQ(refusal(hold("shop.orders", 220 * mib)), "");
  EXPECT_NE(refusal(hold("shop.users", 0, "cleanup.policy=compact\n")), "");
  EXPECT_NE(refusal(hold("ads.clicks", 10 * mib)), "");
}

TEST_F(Shares, AllTopicsOfARefusedPrefixAreCompactedUrgently) {
  prefix_limits = {{"shop.", 10 * mib}};
  const TopicId users = hold("shop.users", 10 * mib, "cleanup.policy=compact\n");
  EXPECT_NE(refusal(hold("shop.orders", 0)), "");
  EXPECT_TRUE(shares().is_refused(users));
}

TEST_F(Shares, DeadLettersPassUntilTheyHaveTaken8Mib) {
  const TopicId letters = hold("letters", 2'000 * mib);
  for (int count = 0; count < 8; ++count) {
    EXPECT_FALSE(shares().refuse(letters, mib, true));
    hold("letters", 2'001 * mib);
  }
  EXPECT_TRUE(shares().refuse(letters, mib, true));
  hold("letters", 0);
  hold("letters", 2'001 * mib);
  EXPECT_FALSE(shares().refuse(letters, mib, true));
}

TEST_F(Shares, ARetentionBySizeCountsForEachPartitionAndWithoutHeaders) {
  const std::string configs = "retention.bytes=" + std::to_string(900 * mib) + "\n";
  const TopicId metrics = hold("metrics", 2'050 * mib, configs, 2);
  EXPECT_NE(refusal(metrics), "");
  facts.survey->topics[metrics].header_bytes = 200 * mib;
  shares().recount();
  EXPECT_EQ(refusal(metrics), "");
}

// A producer with one key fills one partition, whose retention fits the disk although that of both would not.
TEST_F(Shares, EmptyPartitionsDoNotCountForARetention) {
  const TopicId metrics = hold("metrics", 2'050 * mib, retention_of(2'000 * mib), 2);
  const auto write_to = [&](std::size_t partition) {
    const Group group{.count = 1, .bytes = 1, .part = topics.find(metrics)->partitions.at(partition)};
    ASSERT_NE(topics.place(group, true), nullptr);
    shares().recount();
  };
  write_to(0);
  EXPECT_EQ(refusal(metrics), "");
  write_to(1);
  EXPECT_NE(refusal(metrics), "");
}

TEST_F(Shares, OnlyARetentionThatFitsTheDiskLetsATopicTakeAllOfIt) {
  const TopicId metrics = hold("metrics", 2'099 * mib, retention_of(2'100 * mib));
  EXPECT_EQ(refusal(metrics, mib), "");
  hold("metrics", 2'099 * mib, retention_of(2'100 * mib + 1));
  EXPECT_NE(refusal(metrics, mib), "");
}

// On a disk of 512 MiB, this retention first deletes when the last segment is nearly full.
TEST_F(Shares, TheNodesRetentionMayNeedTheLastBytesOfTheDisk) {
  facts.message_bytes_max = 256 * mib;
  retain_bytes = 180 * mib;
  EXPECT_EQ(refusal(hold("clicks", 255 * mib), mib), "");
}

TEST_F(Shares, TheNodesRetentionSparesTheTopicsThatItBounds) {
  retain_bytes = 1'000 * mib;
  const TopicId users = hold("users", 1'010 * mib, "cleanup.policy=compact\n");
  const TopicId clicks = hold("clicks", 1'050 * mib);
  EXPECT_EQ(refusal(clicks), "");
  EXPECT_NE(refusal(users), "");
  hold("clicks", 950 * mib);
  hold("users", 1'100 * mib, "cleanup.policy=compact\n");
  EXPECT_EQ(refusal(clicks), "");
  hold("users", 1'101 * mib, "cleanup.policy=compact\n");
  EXPECT_NE(refusal(clicks), "");
}

// The topics share files, so each keeps only a part of one file beyond its size.
TEST_F(Shares, SeveralRetentionsNeedNoFileOfHeadroomEach) {
  facts.message_bytes_max = 690 * mib;
  TopicId last{};
  for (const std::string name : {"a", "b", "c", "d"})
    last = hold(name, 160 * mib, "retention.bytes=" + std::to_string(150 * mib) + "\n");
  EXPECT_EQ(refusal(last, mib), "");
}

}  // namespace
}  // namespace bellwether::replication::disk_shares_test
