#include "library/batch_queue.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace bellwether::library::batch_queue_test {
namespace {

using Counts = std::vector<std::uint32_t>;

constexpr std::string_view sampled = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01";
constexpr std::string_view not_sampled = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-00";

class BatchQueueTest : public testing::Test {
 protected:
  struct Sent {
    std::optional<std::string> key;
    std::string traceparent;
    std::string_view messages;
  };

  bool add(std::string_view message, const AppendOptions& options = {}) {
    return batches.add(message, options);
  }

  Counts pull() {
    Counts counts;
    while (auto batch = batches.take_next(outbox)) {
      counts.push_back(batch->count);
      sent.push_back({batch->key, batch->traceparent, batch->messages.text()});
      outbox.add(*std::move(batch));
      outbox.window().send_next();
    }
    return counts;
  }
  Counts acknowledge_and_pull() {
    outbox.window().acknowledge();
    return pull();
  }

  BatchQueue batches;
  client::Outbox outbox{{8, BatchQueue::batch_bytes_max, 1024 * 1024}};
  std::vector<Sent> sent;
};

TEST_F(BatchQueueTest, ASingleMessageIsSentAtOnceAndLaterOnesGatherUntilAnAcknowledgement) {
  for (std::size_t i = 0; i < BatchQueue::early_max; ++i) {
    EXPECT_TRUE(add("a"));
    EXPECT_EQ(pull(), Counts{1});
  }
  EXPECT_FALSE(add("b"));
  EXPECT_FALSE(add("c"));
  EXPECT_EQ(pull(), Counts{});
  EXPECT_EQ(acknowledge_and_pull(), Counts{2});
}

TEST_F(BatchQueueTest, OneWakeUpServesAllMessagesUntilThePull) {
  EXPECT_TRUE(add("a"));
  EXPECT_FALSE(add("b"));
  EXPECT_EQ(pull(), Counts{2});
  EXPECT_TRUE(add("c"));
}

TEST_F(BatchQueueTest, AFullBatchDoesNotWaitForAnAcknowledgement) {
  for (std::size_t i = 0; i < BatchQueue::early_max; ++i) add("a"), pull();
  EXPECT_FALSE(add(std::string(200'000, 'x')));
  EXPECT_TRUE(add(std::string(200'000, 'y')));
  EXPECT_EQ(pull(), Counts{1});
}

TEST_F(BatchQueueTest, ABatchHasOneKeyAndOneTrace) {
  add("a");
  add("b", {.traceparent = not_sampled});
  add("c", {.key = ""});
  add("d", {.key = ""});
  add("e", {.key = "", .traceparent = sampled});
  EXPECT_EQ(pull(), (Counts{2, 2, 1}));
  EXPECT_EQ(sent[0].key, std::nullopt);
  EXPECT_EQ(sent[1].key, "");
  EXPECT_EQ(sent[2].traceparent, sampled);
}

TEST_F(BatchQueueTest, ANamedMessageIsAlone) {
  add("a", {.once = "1"});
  add("b", {.once = "1"});
  EXPECT_EQ(pull(), (Counts{1, 1}));
}

TEST_F(BatchQueueTest, AMessageLargerThanTheWindowIsSentAlone) {
  add("a");
  add(std::string(2 * 1024 * 1024, 'x'));
  add("b");
  EXPECT_EQ(pull().size(), 1);
  EXPECT_FALSE(batches.has_room());
  EXPECT_EQ(acknowledge_and_pull().size(), 1);
  EXPECT_TRUE(batches.has_room());
  EXPECT_EQ(acknowledge_and_pull().size(), 1);
}

TEST_F(BatchQueueTest, TheBufferOfAnAcknowledgedBatchIsReusedAndNoOtherOneIsTouched) {
  const auto add_batch_of = [this](char letter) {
    for (int i = 0; i < 2; ++i) add(std::string(100'000, letter));
  };
  for (const char letter : {'a', 'b', 'c'}) add_batch_of(letter);
  ASSERT_EQ(pull().size(), 3);
  acknowledge_and_pull();
  acknowledge_and_pull();
  for (const char letter : {'d', 'e', 'f'}) add_batch_of(letter);
  ASSERT_EQ(pull().size(), 3);
  EXPECT_EQ(sent[4].messages.data(), sent[1].messages.data());
  for (std::size_t i = 2; i < 6; ++i) EXPECT_EQ(std::ranges::count(sent[i].messages, "abcdef"[i]), 200'000);
}

TEST_F(BatchQueueTest, ManySmallBatchesUseUpTheRoom) {
  std::size_t added = 0;
  for (; batches.has_room(); ++added) add("a", {.key = std::to_string(added)});
  EXPECT_EQ(added, BatchQueue::waiting_max + 1);
  EXPECT_EQ(pull().size(), 8);
}

// A message that neither wakes the client's thread nor is followed by an acknowledgement would never be sent.
TEST_F(BatchQueueTest, EveryMessageIsSentInOrderByWakeUpsAndAcknowledgementsAlone) {
  std::mt19937 random(1);
  std::uint32_t added = 0;
  std::uint32_t acknowledged = 0;
  bool is_woken = false;
  const auto acknowledge = [&] {
    const client::PendingGroup batch = outbox.window().acknowledge();
    const std::string number = std::to_string(acknowledged) + " ";
    EXPECT_EQ(batch.messages.text().substr(client::length_prefix_bytes, number.size()), number);
    acknowledged += batch.count;
    pull();
  };
  for (int round = 0; round < 200; ++round) {
    for (auto steps = random() % 60; steps > 0; --steps) {
      const auto choice = random() % 8;
      if (choice == 0 && !outbox.window().empty()) acknowledge();
      if (choice == 1 && std::exchange(is_woken, false)) pull();
      if (choice > 1 && add(std::to_string(added++) + std::string(choice > 5 ? 100'000 : 1, ' ')))
        is_woken = true;
    }
    if (std::exchange(is_woken, false)) pull();
    while (!outbox.window().empty()) acknowledge();
    ASSERT_EQ(acknowledged, added);
  }
}

}  // namespace
}  // namespace bellwether::library::batch_queue_test
