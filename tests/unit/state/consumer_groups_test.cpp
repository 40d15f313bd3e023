// Readers, their places and what groups have agreed on (docs/internals/logs.md, LG9 to LG11).
#include "state/consumer_groups.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>

#include "protocol/entry_fields.hpp"
#include "state/command_cost.hpp"
#include "store_samples.hpp"

namespace bellwether::consumer_groups_test {
namespace {

using namespace store_samples;
using command::CommitOffsets;
using command::StoreAssignment;
using Why = FailedOperation::Why;

constexpr PartitionId one{1}, two{2}, three{3};

std::optional<Why> why(const Outcome& outcome) {
  return outcome.failures.empty() ? std::nullopt : std::optional(outcome.failures.front().why);
}
std::optional<Why> why(const state::ConsumerGroups::Failure& failure) {
  return failure ? std::optional(failure->why) : std::nullopt;
}

std::optional<Offset> offset_of(const state::Store& store, std::string_view name, PartitionId partition) {
  const state::ConsumerGroup* group = store.readers().find(name);
  const state::CommittedOffset* committed = group == nullptr ? nullptr : group->find(partition);
  return committed == nullptr ? std::nullopt : std::optional(committed->next);
}

StoreAssignment assignment(std::string_view name, std::uint32_t generation, std::uint32_t members,
                           std::uint32_t epoch = 1) {
  return {name, {generation - 1, epoch}, generation, members, "consumer", "terms"};
}

std::string names_in(const state::ConsumerGroups& groups) {
  std::string names;
  groups.visit([&](const state::ConsumerGroup& group) { names += group.name(); });
  return names;
}

TEST(Readers, APlaceHasNoRevisionAndLeavesCopiesAlone) {
  Writer writer;
  writer.run(CommitOffsets{"billing", {{one, 5, "note"}}});
  const state::Store copy = writer.store;
  writer.run(CommitOffsets{"billing", {{one, 6}}});
  EXPECT_EQ(copy.readers().find("billing")->find(one)->text(), "note");
  EXPECT_EQ(offset_of(copy, "billing", one), 5u);
  EXPECT_EQ(offset_of(writer.store, "billing", one), 6u);
  EXPECT_EQ(writer.store.revision(), 1u);
}

TEST(Readers, APlaceGoesBackOnlyIfTheCommandSaysSo) {
  Writer writer;
  writer.run(CommitOffsets{"billing", {{one, 5}, {two, 9}}});
  const Outcome refused = writer.run(CommitOffsets{"billing", {{one, 6}, {two, 8}}});
  ASSERT_EQ(refused.verdict, Outcome::Verdict::failed);
  EXPECT_EQ(refused.failures.front(), (FailedOperation{.operation = 1, .why = Why::behind, .modified = 9}));
  EXPECT_EQ(offset_of(writer.store, "billing", one), 5u) << "a command sets all places or none";
  EXPECT_EQ(why(writer.run(CommitOffsets{"billing", {{two, 9}}})), std::nullopt);
  writer.run(CommitOffsets{"billing", {{two, 0}}, true});
  EXPECT_EQ(offset_of(writer.store, "billing", two), 0u);
}

TEST(Readers, OnlyTheAgreedGenerationChangesAGroupWithMembers) {
  Writer writer;
  writer.run(assignment("g", 1, 2));
  EXPECT_EQ(why(writer.run(CommitOffsets{"g", {{one, 5}}})), Why::has_members);
  EXPECT_EQ(why(writer.run(command::DeleteOffsets{"g", {one}})), Why::has_members);
  EXPECT_EQ(why(writer.run(command::DeleteGroup{"g"})), Why::has_members);
  EXPECT_EQ(why(writer.run(CommitOffsets{"g", {{one, 5}}, true, {1, 1}})), std::nullopt);
  EXPECT_EQ(why(writer.run(assignment("g", 1, 3))), Why::other_generation);
  writer.run(assignment("g", 2, 0));
  EXPECT_EQ(why(writer.run(CommitOffsets{"g", {{one, 6}}, true, {1, 1}})), Why::other_generation);
  EXPECT_EQ(why(writer.run(CommitOffsets{"g", {{one, 7}}})), std::nullopt);
  EXPECT_EQ(why(writer.run(command::DeleteGroup{"g"})), std::nullopt);
  EXPECT_EQ(why(writer.run(command::DeleteGroup{"g"})), Why::group_absent);
}

TEST(Readers, ADeposedCoordinatorUndoesNothingOfItsSuccessor) {
  Writer writer;
  writer.run(assignment("g", 1, 2, 4));
  writer.run(CommitOffsets{"g", {{one, 20}}, true, {1, 5}});
  EXPECT_EQ(why(writer.run(CommitOffsets{"g", {{one, 10}}, true, {1, 4}})), Why::deposed);
  EXPECT_EQ(why(writer.run(assignment("g", 2, 0, 4))), Why::deposed);
  EXPECT_EQ(offset_of(writer.store, "g", one), 20u);
}

TEST(Readers, ARepeatedCommandRunsOnce) {
  Writer writer;
  const std::vector<Command> rewind = {CommitOffsets{"r", {{one, 3}}, true}, command::DeleteGroup{"other"}};
  writer.send(CallerId{7}, 1, rewind);
  writer.run(CommitOffsets{"r", {{one, 9}}});
  const auto again = writer.send(CallerId{7}, 1, rewind);
  EXPECT_EQ(why(again[0]), std::nullopt);
  EXPECT_EQ(why(again[1]), Why::group_absent);
  EXPECT_EQ(offset_of(writer.store, "r", one), 9u);
}

TEST(Readers, LoseTheirPlacesInPartsThatAreForgotten) {
  Writer writer;
  writer.run(CommitOffsets{"a", {{one, 1}, {three, 1}}});
  writer.run(CommitOffsets{"b", {{one, 1}, {two, 1}}});
  writer.run(CommitOffsets{"c", {{one, 1}}});
  writer.run(assignment("c", 1, 1));
  writer.run(command::ForgetPartitions{{three, one}});
  EXPECT_EQ(names_in(writer.store.readers()), "bc") << "a group stays without places";
  EXPECT_EQ(writer.store.readers().offset_count(), 1u);
  writer.run(command::DeleteOffsets{"b", {two}});
  EXPECT_EQ(names_in(writer.store.readers()), "c");
}

TEST(Readers, TheLongestUnchangedWithoutMembersMakesRoom) {
  state::ConsumerGroups groups({.readers_max = 4});
  groups.run(assignment("a", 1, 1));
  for (const char* name : {"b", "c", "b"}) groups.run(CommitOffsets{name, {{one, 1}}});
  groups.run(assignment("d", 1, 0));
  groups.run(CommitOffsets{"e", {{one, 1}}});
  EXPECT_EQ(names_in(groups), "abce") << "a reader without places goes first";
  groups.run(CommitOffsets{"f", {{one, 1}}});
  EXPECT_EQ(names_in(groups), "abef");
}

TEST(Readers, PlacesAndBytesAreBoundedAndARefusalForgetsNobody) {
  state::ConsumerGroups groups({.places_max = 2, .bytes_max = 20});
  groups.run(CommitOffsets{"a", {{one, 1}}});
  groups.run(CommitOffsets{"b", {{one, 1}, {two, 1}}});
  EXPECT_EQ(names_in(groups), "b");
  EXPECT_EQ(why(groups.run(CommitOffsets{"c", {{one, 1}, {two, 1}, {three, 1}}})), Why::groups_full);
  EXPECT_EQ(why(groups.run(assignment("d", 1, 1))), std::nullopt);
  EXPECT_EQ(why(groups.run(assignment("e", 1, 1))), Why::groups_full);
  EXPECT_EQ(names_in(groups), "bd");
}

TEST(Readers, TakeNoByteUntilThereIsOneAndComeBackAsTheyWere) {
  Writer writer;
  const std::string without = encoded(writer.store);
  writer.run(CommitOffsets{"r", {{PartitionId{0}, 3, "note"}, {two, 4}}});
  writer.run(assignment("g", 1, 2, 6));
  const std::string bytes = encoded(writer.store);
  EXPECT_TRUE(bytes.starts_with(without));
  for (std::size_t size = without.size() + 1; size <= bytes.size(); ++size) {
    FieldReader in(std::as_bytes(std::span(bytes).first(size)));
    state::Store store;
    ASSERT_EQ(store.decode(in, writer.index) && in.complete(), size == bytes.size()) << size;
    if (size < bytes.size()) continue;
    EXPECT_EQ(encoded(store), bytes);
    EXPECT_EQ(store.readers().find("g")->assignment()->encoded_members, "terms");
  }
  writer.run(command::DeleteGroup{"r"});
  EXPECT_LT(encoded(writer.store).size(), bytes.size());
}

TEST(Readers, ACommandIsLargeIfItMayMakeReadersGo) {
  Writer writer;
  const auto is_small = [&](const Command& command) {
    state::CommandCost cost(writer.store, {.records = 2'500, .bytes = 1024 * 1024});
    cost.add(command);
    return cost.is_within_limit();
  };
  for (std::uint64_t i = 0; i < state::GroupLimits().readers_max; ++i)
    writer.run(CommitOffsets{std::to_string(i), {{one, 1}}});
  EXPECT_TRUE(is_small(CommitOffsets{"17", {{one, 2}}}));
  EXPECT_FALSE(is_small(CommitOffsets{"new", {{one, 2}}}));
  EXPECT_FALSE(is_small(command::ForgetPartitions{{one}}));
}

TEST(Readers, TheirCommandsAreReadAsTheyWereWritten) {
  const std::vector<Command> commands = {put("key", "\7\7\7"),
                                         command::Revoke{"name", {}},
                                         CommitOffsets{"r", {{one, 1, "note"}}, true, {1, 2}},
                                         command::DeleteOffsets{"r", {one, two}, {.epoch = 2}},
                                         command::DeleteGroup{"r"},
                                         assignment("g", 3, 2),
                                         command::ForgetPartitions{{one}}};
  std::string bytes;
  for (const Command& command : commands) command::write(bytes, command);
  EXPECT_EQ(command::read(std::as_bytes(std::span(bytes)), 7), commands);
}

// Throwaway groups once evicted the offset that another application had committed seconds before.
TEST(Readers, TheApplicationWithTheMostGroupsLosesItsOwn) {
  std::mt19937 random(1);
  const auto word = [&random](std::string_view letters, int length) {
    std::string text;
    while (length-- > 0) text += letters[random() % letters.size()];
    return text;
  };
  const std::vector<std::function<std::string()>> kinds = {
      [&] { return "console-consumer-" + std::to_string(random() % 100'000); },
      [&] { return word("0123456789abcdef", 8) + '-' + word("0123456789abcdef", 4); },
      [&] { return "test_" + word("ghijklmnopqrstuvwxyz", 9); }};
  for (const auto& next_name : kinds) {
    for (const bool is_fair : {false, true}) {
      state::ConsumerGroups groups({.readers_max = 50});
      if (is_fair) groups.evict_fairly();
      groups.run(CommitOffsets{"billing", {{one, 5}}});
      for (int i = 0; i < 200; ++i)
        ASSERT_EQ(why(groups.run(CommitOffsets{next_name(), {{one, 1}}})), std::nullopt);
      EXPECT_EQ(groups.find("billing") != nullptr, is_fair) << next_name();
      EXPECT_EQ(groups.evictions().count, 151u);
    }
  }
}

}  // namespace
}  // namespace bellwether::consumer_groups_test
