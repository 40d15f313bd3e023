// A gap is in proportion to what can have been lost (docs/internals/backups.md, "Offsets").
#include "backup/offset_skips.hpp"

#include "log_of_owls.hpp"
#include "replication/reset.hpp"
#include "state/epochs.hpp"

namespace bellwether::backup::offset_skips_test {
namespace {

constexpr std::uint64_t day_s = 86'400;
constexpr Offset idle_day = 1'000'000 + 100 * day_s;
constexpr std::uint64_t ms_at(std::uint64_t second) { return state::first_dated_epoch + second * 1000; }

class OffsetSkips : public testing::Test {
 protected:
  OffsetSkips() { kept.set({"orders", 2}, TopicId{7}); }

  void write(std::uint64_t from_s, std::uint64_t to_s, std::uint32_t per_second,
             PartitionId id = PartitionId{1}) {
    for (std::uint64_t second = from_s; second < to_s; ++second, end += per_second)
      used.add({id, end, per_second, false, 0, ms_at(second), {}});
  }
  // The kept partitions are empty, so each skip is also the next offset.
  std::vector<Offset> skips_at(std::uint64_t second, SkipRule rule = {}) const {
    return used.skips_for(kept, rule, ms_at(second)).value();
  }

  state::Topics kept;
  UsedOffsets used;
  Offset end = 0;
};

TEST_F(OffsetSkips, OnlyABusyPartitionSkipsMore) {
  write(0, 7'200, 50'000);
  used.finish(kept, ms_at(7'200));
  const auto skips = skips_at(7'200 + day_s);
  EXPECT_GT(skips[0] - end, 100'000 * day_s);
  EXPECT_LT(skips[0] - end, 101'000 * day_s);
  EXPECT_EQ(skips[1], idle_day);
}

TEST_F(OffsetSkips, ASecondRestoreBeginsAboveWhatTheFirstHasWritten) {
  write(0, 20, 50'000);
  used.finish(kept, ms_at(20));
  for (std::uint64_t first = 20; first < 30 * day_s; first *= 2)
    EXPECT_GT(skips_at(first + 5)[0], skips_at(first)[0] + 250'000) << first;
}

TEST_F(OffsetSkips, TheLoadOfTheLastDayCountsButNoOlderOne) {
  write(0, 3'600, 50'000);
  used.finish(kept, ms_at(day_s / 2));
  EXPECT_GT(skips_at(day_s)[0] - end, 50'000 * day_s);
  used.finish(kept, ms_at(2 * day_s));
  EXPECT_EQ(skips_at(3 * day_s)[0] - end, idle_day);
}

TEST_F(OffsetSkips, NeitherOneBatchNorAnEarlierGapIsALoad) {
  write(0, 1, 1);
  end = 250'000'000'000'000;
  write(999, 1'000, 1'000);
  used.finish(kept, ms_at(1'000));
  EXPECT_LT(skips_at(1'000 + day_s)[0] - end, 2 * idle_day);
}

TEST_F(OffsetSkips, ADeletedTopicAndItsNamesakeBothCount) {
  write(0, 1, 5);
  state::Topics later = kept;
  later.remove({TopicId{7}});
  later.set({"orders", 2}, TopicId{8});
  write(1, 2, 4, PartitionId{4});
  used.finish(later, 0);
  EXPECT_EQ(skips_at(9, {SkipRule::Kind::fixed, 0}), (std::vector<Offset>{5, 9, 0}));
}

TEST_F(OffsetSkips, AnOlderSeriesContinuesWhereTheNewestOneWould) {
  write(0, 100, 50'000);
  UsedOffsets older = used;
  older.finish(kept, 0);
  write(100, 200, 10);
  used.finish(kept, 0);
  older.update(used);
  EXPECT_EQ(older.skips_for(kept, {}, ms_at(day_s)).value(), skips_at(day_s));
}

TEST_F(OffsetSkips, DataWithAWrongTimeGetsTheSmallestSkip) {
  for (const std::uint64_t end_ms : {std::uint64_t{5}, ms_at(2 * day_s)}) {
    used.finish(kept, end_ms);
    EXPECT_EQ(skips_at(day_s)[0], 1'000'000U);
  }
}

TEST_F(OffsetSkips, AResetNeedsOneSkipForEachPartition) {
  const auto after = [](std::vector<Offset> skips) -> std::optional<state::State> {
    state::State state = test::state_behind(test::log_of_owls());
    ResetCluster reset{"crows", state.cluster(), 0, NodeId{1}, "token", "127.0.0.1:1"};
    replication::set_dated_epoch(reset, ms_at(9), std::move(skips));
    for (const auto& content :
         std::vector<EntryContent>{RaiseLevel{state::logs_level}, SetLog{"orders", 2}, reset}) {
      const Index index = state.applied() + 1;
      if (!state.follow(index, *make_entry(index, test::ballot, 0, content))) return std::nullopt;
    }
    return replication::decoded_state_of({state.applied(), test::ballot, Bytes::of(state::encode(state))})
        .value();
  };
  EXPECT_FALSE(after({5, 0}));
  EXPECT_FALSE(after({5, 0, state::offsets_end}));
  const state::State state = after({5, 0, 70}).value();
  EXPECT_EQ(state.logs().next_offsets(), (state::NextOffsets{{PartitionId{1}, 5}, {PartitionId{2}, 0}}));
  const state::Partition& messages = state.logs().messages();
  EXPECT_EQ(messages.next - state.end_before_reset(messages), 70U);
  EXPECT_EQ(state::messages_gaps_in(Bytes::of(state::encode(state)).span()).lowest(messages.next),
            messages.next - 70);
  EXPECT_EQ(state.level(), state::messages_gaps_level);
}

}  // namespace
}  // namespace bellwether::backup::offset_skips_test
