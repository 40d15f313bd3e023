#include "state/state_encoding.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

namespace bellwether::state::state_encoding_test {
namespace {

constexpr Ballot ballot{.round = 2, .priority = 0, .id = NodeId{1}};

class StateEncodingTest : public testing::Test {
 protected:
  void apply(State& state, EntryContent content, std::vector<Bytes> messages = {}) {
    const Index index = state.applied() + 1;
    state.apply(index, *make_entry(index, ballot, 0, std::move(content), std::move(messages)));
  }
  void apply_group(State& state, ProducerId producer, Sequence sequence, std::uint32_t count) {
    const Group group{.producer = producer, .sequence = sequence, .count = count, .bytes = 4 * count};
    apply(state, Batch{{group}}, {Bytes::copy_of(std::string(group.bytes, '\0'))});
  }
  State sample() {
    State state;
    apply(state, InitCluster{.cluster = "owls", .token = "first", .address = "a:1", .priority = 7});
    apply(state, AddMember{NodeId{2}, "second", "b:2", 3, false});
    apply(state, PromoteMember{NodeId{2}});
    apply(state, AddMember{NodeId{3}, "third", "c:3", 0, true});
    apply(state, RegisterProducer{});
    apply(state, RegisterProducer{});
    apply_group(state, ProducerId{6}, 1, 4);
    apply_group(state, ProducerId{5}, 1, 2);
    apply_group(state, ProducerId{6}, 2, 1);
    return state;
  }
  State recovered_sample() {
    State state = sample();
    apply(state, ResetCluster{"crows", "owls", 1, NodeId{2}, "second", "b:2", 3});
    return state;
  }
  void apply_keyed(State& state, std::string_view name, std::uint32_t count) {
    Group group{.count = count, .bytes = 4 * count};
    group.key = key_of(name);
    apply(state, Batch{{group}}, {Bytes::copy_of(std::string(group.bytes, '\0'))});
  }
  State sample_with_keys() {
    State state = recovered_sample();
    apply_keyed(state, "first", 2);
    apply_keyed(state, "second", 1);
    return state;
  }
  static std::span<const std::byte> bytes_of(const std::string& text) {
    return std::as_bytes(std::span(text));
  }
};

TEST_F(StateEncodingTest, AStateComesBackAsItWas) {
  const State state = sample();
  const auto decoded = decode_state(bytes_of(encode(state)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(decoded->applied(), state.applied());
  EXPECT_EQ(decoded->next_offset(), 7u);
  EXPECT_EQ(decoded->cluster(), "owls");
  EXPECT_EQ(decoded->members(), state.members());
  EXPECT_EQ(decoded->producers().last_sequence(ProducerId{6}), 2u);
  EXPECT_EQ(*decoded->producers().find(ProducerId{6}, 2), *state.producers().find(ProducerId{6}, 2));
  EXPECT_EQ(encode(*decoded), encode(state));
}

TEST_F(StateEncodingTest, AStateAfterARecoveryComesBackAsItWas) {
  State state = sample();
  apply(state, ResetCluster{"crows", "owls", 1, NodeId{2}, "second", "b:2", 3});
  apply(state, ResetCluster{"daws", "crows", 2, NodeId{2}, "second", "b:2", 3});
  const auto decoded = decode_state(bytes_of(encode(state)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  EXPECT_EQ(decoded->cluster(), "daws");
  EXPECT_EQ(decoded->epoch(), 2u);
  EXPECT_EQ(decoded->former(), (std::vector<std::string>{"owls", "crows"}));
  EXPECT_EQ(decoded->members(), state.members());
  EXPECT_EQ(decoded->next_offset(), 7u);
  EXPECT_EQ(encode(*decoded), encode(state));
}

TEST_F(StateEncodingTest, KeysComeBackAsTheyWere) {
  const State state = sample_with_keys();
  const auto decoded = decode_state(bytes_of(encode(state)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  ASSERT_NE(decoded->keys().find(key_of("second")), nullptr);
  EXPECT_EQ(*decoded->keys().find(key_of("second")), *state.keys().find(key_of("second")));
  EXPECT_EQ(decoded->keys().find(key_of("second"))->offset, 9u);
  EXPECT_EQ(encode(*decoded), encode(state));
}

TEST_F(StateEncodingTest, OwnersOfProducersComeBackAsTheyWere) {
  State state = sample();
  apply(state, RegisterProducer{"billing"});
  apply_keyed(state, "first", 2);
  const auto decoded = decode_state(bytes_of(encode(state)));
  ASSERT_TRUE(decoded) << decoded.error().what;
  const ProducerId owned{10};
  EXPECT_TRUE(decoded->producers().knows(owned, "billing"));
  EXPECT_TRUE(decoded->producers().knows(owned, std::nullopt));
  EXPECT_FALSE(decoded->producers().knows(owned, "thief"));
  EXPECT_FALSE(decoded->producers().knows(ProducerId{6}, "billing"));  // nobody's
  EXPECT_EQ(encode(*decoded), encode(state));
}

// So that an older release reads what one that was never sent a key has written.
TEST_F(StateEncodingTest, AStateWithoutKeysIsWrittenAsBeforeThereWereAny) {
  const std::string bytes = encode(sample());
  EXPECT_EQ(bytes.substr(0, 8), std::string("\1\0\0\0\0\0\0\0", 8));
}

TEST_F(StateEncodingTest, AnEmptyStateComesBackToo) {
  const auto decoded = decode_state(bytes_of(encode(State())));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(encode(*decoded), encode(State()));
}

// The bytes depend on what was applied alone, not on the way there: here one went through its encoding in
// between. Small bounds, so that groups are forgotten all the time.
TEST_F(StateEncodingTest, ADecodedStateGoesOnExactlyAsTheOneThatWasEncoded) {
  const ProducerLimits limits{
      .producers_max = 6, .groups_per_producer_max = 5, .groups_max = 12, .keys_max = 7};
  for (unsigned seed = 1; seed <= 30; ++seed) {
    std::mt19937 random(seed);
    State straight(limits);
    State detoured(limits);
    std::vector<ProducerId> producers;
    for (int step = 0; step < 200; ++step) {
      if (producers.empty() || random() % 12 == 0) {
        producers.push_back(producer_id(0, straight.applied() + 1));
        apply(straight, RegisterProducer{});
        apply(detoured, RegisterProducer{});
      }
      const ProducerId producer = producers[random() % producers.size()];
      if (!straight.producers().knows(producer)) continue;
      const Sequence next = straight.producers().last_sequence(producer) + 1;
      const auto count = static_cast<std::uint32_t>(1 + random() % 3);
      apply_group(straight, producer, next, count);
      apply_group(detoured, producer, next, count);
      const std::string name = std::to_string(step);
      apply_keyed(straight, name, count);
      apply_keyed(detoured, name, count);
      if (random() % 5 == 0) {
        auto decoded = decode_state(bytes_of(encode(detoured)), limits);
        ASSERT_TRUE(decoded) << "seed " << seed << ", step " << step << ": " << decoded.error().what;
        detoured = *std::move(decoded);
      }
      ASSERT_EQ(encode(straight), encode(detoured)) << "seed " << seed << ", step " << step;
    }
  }
}

TEST_F(StateEncodingTest, OneThatIsCutShortOrTooLongIsRefused) {
  const std::string good = encode(sample_with_keys());
  for (std::size_t size = 0; size < good.size(); ++size) {
    EXPECT_FALSE(decode_state(bytes_of(good.substr(0, size)))) << size << " bytes";
  }
  EXPECT_FALSE(decode_state(bytes_of(good + '\0')));
}

TEST_F(StateEncodingTest, WhateverIsReadIsWrittenTheSameWay) {
  const std::string good = encode(sample_with_keys());
  for (std::size_t bit = 0; bit < 8 * good.size(); ++bit) {
    std::string changed = good;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    const auto decoded = decode_state(bytes_of(changed));
    if (!decoded) continue;
    EXPECT_EQ(encode(*decoded), changed) << "bit " << bit;
  }
}

// A node of level 9 replays a log of level 10 and writes checkpoints of it, which must open after the next upgrade.
TEST_F(StateEncodingTest, TheLevelOfJobsChangesOnlyTheNumberOfTheLevel) {
  constexpr std::uint32_t jobs_level = 10;
  const auto encoded_at = [&](std::uint32_t level) {
    State state = sample();
    apply(state, RaiseLevel{level});
    return encode(state);
  };
  std::string older = encoded_at(jobs_level - 1);
  const auto level = std::ranges::mismatch(older, encoded_at(jobs_level)).in1;
  ASSERT_NE(level, older.end());
  *level += 1;
  EXPECT_EQ(older, encoded_at(jobs_level));
  EXPECT_EQ(decode_state(bytes_of(older)).value().level(), jobs_level);
}

TEST_F(StateEncodingTest, AnotherVersionIsRefused) {
  std::string changed = encode(sample());
  changed[0] = 2;
  const auto decoded = decode_state(bytes_of(changed));
  ASSERT_FALSE(decoded);
  EXPECT_NE(decoded.error().what.find("version"), std::string::npos);
}

}  // namespace
}  // namespace bellwether::state::state_encoding_test
