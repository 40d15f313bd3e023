#include "../../storage/transaction_entries.hpp"
#include "partition_reads_fixture.hpp"

namespace bellwether::node::committed_reads_test {
namespace {

using member_parts_test::one;
using member_parts_test::two;
using service::ReadError;

constexpr service::ReadPosition uncommitted{.partition = one, .isolation = service::Isolation::uncommitted};

class CommittedReads : public member_parts_test::PartitionReadsTest {
 protected:
  CommittedReads() {
    model_.add(RaiseLevel{state::transactions_level});
    model_.add(SetLog{"orders", 2, 0, "cleanup.policy=compact,delete\n"});
  }

  void add_aborts(std::uint64_t count) {
    for (std::uint64_t producer = 1; producer <= count; ++producer) {
      open_transaction(model_, producer, one);
      abort_transaction(model_, producer, one);
    }
  }
  // The read has its batches, and waits for the disk to search the abort list.
  void pause_between_searches() {
    add_aborts(1);
    model_.add_groups({{.part = 2}});
    start();
    begin_read({{one, 0}, {two, 0}});
    topic_.let_reads_through();
    io_.poll();
    ASSERT_EQ(topic_.reads.size(), 1u);
  }
  // Finishes that read on a disk that has lost the list.
  void expect_only_the_other_partition(ReadError fault) {
    topic_.the_base.index = model_.last();
    settle();
    EXPECT_EQ(read_.value().partitions[0].error, fault);
    EXPECT_EQ(read_->partitions[0].next, 0u);
    ASSERT_EQ(read_->batches.size(), 1u);
    EXPECT_EQ(read_->batches[0].part, two);
  }
  auto visible(const service::ReadPosition& from) {
    return std::ranges::count_if(read({from}).batches, records::has_messages);
  }
};

TEST_F(CommittedReads, EndAndWaitAtTheLastStableOffset) {
  start();
  decide({{.part = 1}});
  int woken = 0;
  const auto waiter = wait({{one, 1}}, woken);
  open_transaction(model_, 1, one);
  decide({{.part = 1}});
  EXPECT_EQ(visible(uncommitted), 3);
  EXPECT_EQ(visible({one, 0}), 1);
  EXPECT_EQ(read({{one, 2}}).partitions[0].next, 2u);
  EXPECT_EQ(woken, 0);
  abort_transaction(model_, 1, one);
  decide();
  // All of this is in the cache, so the disk is not asked.
  topic_.is_damaged = true;
  EXPECT_EQ(visible(uncommitted), 3);
  EXPECT_EQ(visible({one, 0}), 2);
  EXPECT_EQ(woken, 1);
}

TEST_F(CommittedReads, DoNotCrossAGapIntoAnOpenTransaction) {
  model_.recover();
  open_transaction(model_, 1, one);
  start();
  EXPECT_EQ(visible({one, 0}), 0);
  EXPECT_EQ(read_->partitions[0].next, state::offsets_passed_over);
}

TEST_F(CommittedReads, FollowALongListFromTheDiskIntoTheCache) {
  add_aborts(100);
  open_transaction(model_, 101, one);
  start();
  abort_transaction(model_, 101, one);
  decide({{.part = 1}});
  EXPECT_EQ(visible({one, 0}), 1);
  EXPECT_EQ(read_->partitions[0].next, 203u);
}

TEST_F(CommittedReads, FailIfTheListIsMissing) {
  pause_between_searches();
  expect_only_the_other_partition(ReadError::unreadable);
}

TEST_F(CommittedReads, FailIfTheListIsDamaged) {
  pause_between_searches();
  topic_.is_damaged = true;
  expect_only_the_other_partition(ReadError::unreadable);
  EXPECT_EQ(read_->damage, "it is damaged");
}

TEST_F(CommittedReads, NoticeATrimThatTakesTheList) {
  pause_between_searches();
  model_.add(TrimLog{orders(), {2, 0}});
  decide();
  expect_only_the_other_partition(ReadError::dropped);
}

TEST_F(CommittedReads, NoticeADropThatTakesTheList) {
  pause_between_searches();
  topic_.the_archive = std::make_shared<storage::Manifest>(storage::Manifest{.cut = {1, {{one, 2}}}});
  expect_only_the_other_partition(ReadError::dropped);
}

TEST_F(CommittedReads, NoticeAPassThatTakesTheList) {
  pause_between_searches();
  model_.add(Batch{{}, PassStep{.partition = one, .to = 2}});
  model_.add(Batch{{}, PassStep{one, model_.topics().find(one)->new_copy.id, 0, 2}});
  decide();
  expect_only_the_other_partition(ReadError::none);
}

TEST_F(CommittedReads, NeedEachItemExactlyAsLongAsItsMarker) {
  const auto first_live = [this](const storage::Cut& cut) {
    const auto table = state::live_table_of(model_.state_behind(model_.last()));
    return storage::first_live(table, cut, txn::abort_list_of(one), 1);
  };
  add_aborts(3);
  EXPECT_EQ(first_live({}), 0u);
  model_.add(TrimLog{orders(), {2, 0}});
  EXPECT_EQ(first_live({}), 2u);
  EXPECT_EQ(first_live({1, {{one, 4}}}), 4u);
  model_.add(RemoveLog{orders()});
  EXPECT_GT(first_live({}), 6u);
}

}  // namespace
}  // namespace bellwether::node::committed_reads_test
