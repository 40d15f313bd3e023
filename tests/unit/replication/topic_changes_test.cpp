#include "replication/topic_changes.hpp"

#include <gtest/gtest.h>

#include <string>

#include "protocol/limits.hpp"

namespace bellwether::replication::topic_changes_test {
namespace {

using Action = ChangeTopicRequest::Action;
constexpr TopicId orders{7};

class TopicChangesTest : public testing::Test {
 protected:
  TopicChangesTest() { topics.set({"orders", 3, 5'000}, orders); }

  EntryContent entry_for(const ChangeTopicRequest& change) const {
    return std::get<EntryContent>(decide_change(topics, change, true));
  }
  // Returns nullopt if the answer is that nothing is left to do.
  std::optional<ErrorCode> refusal_of(const ChangeTopicRequest& change, bool makes_topics = true) const {
    const Answer answer = std::get<Answer>(decide_change(topics, change, makes_topics));
    const auto* refused = std::get_if<Refused>(&answer);
    return refused == nullptr ? std::nullopt : std::optional(refused->code);
  }

  state::Topics topics;
};

TEST_F(TopicChangesTest, WhatAChangeLeavesOutStays) {
  EXPECT_EQ(entry_for({.action = Action::set, .log = "orders", .parts = 4}),
            EntryContent(SetLog{"orders", 4, 5'000}));
  EXPECT_EQ(entry_for({.action = Action::set, .log = "orders", .retain_ms = 0}),
            EntryContent(SetLog{"orders", 3, 0}));
  EXPECT_EQ(refusal_of({.action = Action::set, .log = "orders", .parts = 3}), std::nullopt);
  EXPECT_EQ(refusal_of({.action = Action::set, .log = "orders", .parts = 2}), ErrorCode::log_limit);
}

TEST_F(TopicChangesTest, ALeaderThatMakesNoLogsByItselfMakesThoseThatAreAskedFor) {
  EXPECT_EQ(refusal_of({.action = Action::ensure, .log = "bills"}, false), ErrorCode::no_log);
  EXPECT_EQ(refusal_of({.action = Action::ensure, .log = "orders"}, false), std::nullopt);
  EXPECT_TRUE(std::holds_alternative<EntryContent>(
      decide_change(topics, {.action = Action::make, .log = "bills"}, false)));
  EXPECT_EQ(refusal_of({.action = Action::make, .log = "orders"}), ErrorCode::log_exists);
}

TEST_F(TopicChangesTest, ARepeatedRequestLeavesALaterLogOfTheSameNameAlone) {
  EXPECT_EQ(entry_for({.action = Action::remove, .log = "orders", .id = orders}),
            EntryContent(RemoveLog{orders}));
  EXPECT_EQ(refusal_of({.action = Action::remove, .log = "orders", .id = TopicId{6}}), std::nullopt);
  EXPECT_EQ(refusal_of({.action = Action::trim, .log = "orders", .id = TopicId{6}}), ErrorCode::no_log);
}

TEST_F(TopicChangesTest, TheTopicMessagesTakesARetentionAndTrimsButNeverCompacts) {
  const ChangeTopicRequest retain{.action = Action::set, .log = "messages", .retain_ms = 9};
  const ChangeTopicRequest trim{.action = Action::trim, .log = "messages", .id = messages_log, .firsts = {1}};
  const ChangeTopicRequest compact{
      .action = Action::set, .log = "messages", .config_edits = "cleanup.policy=compact\n"};
  EXPECT_EQ(entry_for(retain), EntryContent(SetLog{"messages", 1, 9}));
  EXPECT_EQ(entry_for(trim), EntryContent(TrimLog{messages_log, {1}}));
  EXPECT_EQ(refusal_of(compact), ErrorCode::bad_packet);
  EXPECT_EQ(refusal_of({.action = Action::remove, .log = "messages", .id = messages_log}),
            ErrorCode::bad_packet);
}

TEST_F(TopicChangesTest, NoLogIsMadeBeyondTheLimits) {
  for (std::uint64_t i = 1; i < limits::logs_max; ++i)
    ASSERT_TRUE(topics.set({std::to_string(i), 10, 0}, TopicId{10 + i}));
  EXPECT_EQ(refusal_of({.action = Action::make, .log = "bills"}), ErrorCode::log_limit);
  EXPECT_EQ(entry_for({.action = Action::set, .log = "orders", .parts = 10}),
            EntryContent(SetLog{"orders", 10, 5'000}));
  EXPECT_EQ(refusal_of({.action = Action::set, .log = "orders", .parts = 11}), ErrorCode::log_limit);
}

TEST_F(TopicChangesTest, APartIsNamedOrHashedOrTakesItsTurn) {
  const state::Topic& topic = *topics.find(orders);
  PartChoice choice;
  EXPECT_EQ(choice.choose(topic, {.part = 2, .hash = 4}), topic.partitions[2]);
  EXPECT_EQ(choice.choose(topic, {.part = 3}), std::nullopt);
  EXPECT_EQ(choice.choose(topic, {.hash = 4}), topic.partitions[1]);
  for (const std::size_t turn : {0u, 1u, 2u, 0u}) EXPECT_EQ(choice.choose(topic, {}), topic.partitions[turn]);
}

TEST(KeyInLog, DiffersFromLogToLogAndStaysInMessages) {
  const AppendKey key{1, 2};
  EXPECT_EQ(key_in_topic(key, messages_log), key);
  EXPECT_NE(key_in_topic(key, orders), key);
  EXPECT_NE(key_in_topic(key, orders), key_in_topic(key, TopicId{8}));
}

TEST_F(TopicChangesTest, OnlyANewTopicThatDeletesGetsTheDefaultRetention) {
  const TopicDefaults defaults{2, 60'000, 1'000};
  EXPECT_EQ(settings_after(nullptr, {.log = "new"}, defaults),
            (SetLog{"new", 2, 60'000, "retention.bytes=1000\n"}));
  EXPECT_EQ(settings_after(topics.find("orders"), {.log = "orders"}, defaults), (SetLog{"orders", 3, 5'000}));
  const std::string unlimited = "retention.bytes=-1\n", compacted = "cleanup.policy=compact\n";
  EXPECT_EQ(settings_after(nullptr, {.log = "new", .retain_ms = 0, .config_edits = unlimited}, defaults),
            (SetLog{"new", 2, 0, unlimited}));
  EXPECT_EQ(settings_after(nullptr, {.log = "new", .config_edits = compacted}, defaults),
            (SetLog{"new", 2, 0, compacted}));
}

}  // namespace
}  // namespace bellwether::replication::topic_changes_test
