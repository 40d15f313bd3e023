// No counter repeats after a restore or a forced recovery (docs/internals/backups.md, "Counters").
#include "backup/new_epoch.hpp"

#include <array>

#include "log_of_owls.hpp"
#include "replication/command_queue.hpp"
#include "replication/reset.hpp"
#include "state/epochs.hpp"

namespace bellwether::backup::new_epoch_test {
namespace {

constexpr std::uint64_t day_ms = 86'400'000;
constexpr std::uint64_t today = state::first_dated_epoch + 700 * day_ms;
constexpr PartitionId orders{1};

EntryPtr add(state::State& state, EntryContent content) {
  EntryPtr entry = make_entry(state.applied() + 1, test::ballot, 0, std::move(content));
  state.apply(state.applied() + 1, *entry);
  return entry;
}

state::State original() {
  state::State state = test::state_behind(test::log_of_owls());
  add(state, RaiseLevel{state::logs_level});
  add(state, SetLog{"orders", 2});
  return state;
}

ResetCluster reset_at(const state::State& state, std::uint64_t clock_ms) {
  ResetCluster reset{"crows", state.cluster(), 0, NodeId{1}, "token", "127.0.0.1:1"};
  const std::uint64_t reached_ms = replication::time_reached_by_counters(state, state.store().revision());
  replication::set_dated_epoch(reset, epoch_for(clock_ms, reached_ms, 0).value().epoch);
  return reset;
}

state::State restored(state::State state, std::uint64_t clock_ms) {
  add(state, reset_at(state, clock_ms));
  return state;
}

state::State used(state::State state) {
  add(state, Noop{});
  for (int count = 0; count < 100; ++count) add(state, RegisterProducer{});
  const Index index = state.applied() + 1;
  state.apply(index, *node::test::mixed(
                         index, {node::test::plain_group({"a"}, orders, state.logs().find(orders)->next)}));
  return state;
}

void expect_above(const state::State& later, const state::State& earlier) {
  EXPECT_GT(later.logs().find(orders)->next, earlier.logs().find(orders)->next);
  EXPECT_GT(later.store().revision(), earlier.store().revision());
  EXPECT_GT(later.first_producer_id(), number(earlier.id_at(earlier.applied())));
  EXPECT_GT(later.leaderships(), earlier.leaderships());
  EXPECT_LT(later.logs().total(), std::uint64_t{1} << 53);
  EXPECT_LT(later.leaderships(), std::uint64_t{1} << 31);
}

TEST(Counters, ASecondRestoreBeginsAboveTheFirstWhicheverBackupIsOlder) {
  const std::array backups{original(), used(original()), used(restored(original(), today - day_ms))};
  for (const state::State& first : backups) {
    for (const state::State& second : backups)
      expect_above(restored(second, today + 2'000), used(restored(first, today)));
  }
}

TEST(Counters, AWrongClockNeitherLowersNorRepeatsNorExhaustsThem) {
  const state::State backup = used(restored(original(), today));
  for (const std::uint64_t clock_ms : {std::uint64_t{5}, today - day_ms, 3 * today}) {
    EXPECT_TRUE(epoch_for(clock_ms, today, 0).value().doubts_clock);
    const state::State first = used(restored(backup, clock_ms));
    expect_above(first, used(backup));
    expect_above(restored(backup, clock_ms + 2'000), first);
    expect_above(restored(first, today + 9'000), first);
  }
  EXPECT_GT(epoch_for(today, 0, today + day_ms).value().epoch, today + day_ms);
  EXPECT_EQ(epoch_for(today, 0, 3 * today).value().epoch, today);
  EXPECT_FALSE(epoch_for(today, state::last_dated_epoch, 0));
}

TEST(Counters, TheyContinueAboveThoseOfAnUndatedEpoch) {
  state::State state = original();
  add(state, ResetCluster{"daws", "owls", 100, NodeId{1}, "token", "127.0.0.1:1"});
  expect_above(restored(state, today), used(state));
}

TEST(Counters, ManyGapsAreNoMessagesAndSurviveASnapshot) {
  state::State state = original();
  for (std::uint64_t day = 0; day < 20; ++day) state = used(restored(state, today + day * day_ms));
  const state::State decoded =
      replication::decoded_state_of({state.applied(), test::ballot, Bytes::of(state::encode(state))}).value();
  const state::Partition& partition = *decoded.logs().find(orders);
  EXPECT_EQ(partition.gaps.count(0, partition.next), 20U);
  EXPECT_EQ(decoded.id_at(9'000), state.id_at(9'000));
}

TEST(Counters, AMemberThatAppliesTheResetLaterReachesTheSameRevision) {
  state::State state = original();
  replication::CommandQueue queue(state.store());
  const EntryPtr entry = add(state, reset_at(state, today));
  queue.on_decided(state.applied(), entry, true);
  const auto run = queue.begin_large_run(false);
  run->run();
  ASSERT_TRUE(queue.end_large_run(*run));
  EXPECT_EQ(queue.tail_store({})->revision(), state.store().revision());
}

}  // namespace
}  // namespace bellwether::backup::new_epoch_test
