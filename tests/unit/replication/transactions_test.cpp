// The rules of docs/internals/transactions.md, at the leader of three members.
#include <gtest/gtest.h>

#include <string>

#include "protocol/command.hpp"
#include "records/batch.hpp"
#include "records/markers.hpp"
#include "replication/transaction_rules.hpp"
#include "state/state_encoding.hpp"
#include "table.hpp"

namespace bellwether::replication::transactions_test {
namespace {

using enum txn::Request::Action;
using enum txn::Status;
using txn::Producer;

constexpr PartitionId p0{1}, p1{2}, p2{3};
constexpr std::uint32_t timeout_ms = 5'000;
constexpr state::ProducerLimits small{
    .pairs_max = 1,
    .transactions = {.open_max = 3, .open_partitions_max = 5, .ids_of_a_kind_max = 4, .epoch_max = 9}};

struct Client {
  std::string id;
  bool is_version_2 = false;
  Producer producer = {};
  std::string bearer = {};
  std::uint32_t checksum = 0;
};

class Transactions : public testing::Test {
 public:
  Table table{n1, 3, 0, small};
  // This state follows the bytes of the decided entries, and is encoded and decoded after each one.
  state::State follower{table.replica->decided_state(), {}};
  EntryPtr last_entry;
  std::uint64_t requests = 1'000;

  Transactions() {
    table.raises_to_floor = true;
    table.restart();
    lead();
    change({.action = ChangeTopicRequest::Action::make, .log = "orders", .parts = 3});
  }

  void lead() {
    table.make_leader({n2});
    decide();
  }

  void acknowledge(Index upto, bool confirms) {
    std::uint64_t read = 0;
    for (const auto& [to, accept] : table.sent<Accept>()) read = std::max(read, confirms ? accept.read : 0);
    table.hear(
        n2,
        Accepted{.ballot = table.replica->promised(), .durable_match = upto, .match = upto, .read = read});
  }

  void decide(bool confirms = true) {
    table.step([](Replica& replica) { replica.seal(); });
    table.sync();
    acknowledge(table.replica->last(), confirms);
    table.sync();
    for (const DecidedEntry& decided : table.decided()) {
      std::string bytes;
      for (const Bytes& piece : decided.entry->encoded) bytes += piece.text();
      last_entry = parse_entry(decided.index, Bytes::of(std::move(bytes))).value();
      ASSERT_EQ(last_entry->content, decided.entry->content);
      ASSERT_EQ(messages_of(*last_entry).text(), messages_of(*decided.entry).text());
      ASSERT_TRUE(follower.follow(decided.index, *last_entry));
      follower = state::decode_state(Bytes::of(state::encode(follower)).span(), small).value();
    }
    ASSERT_TRUE(state::encode(follower) ==
                state::encode({table.replica->tail_state(), table.replica->store()}));
  }

  RequestId send(const auto& call) {
    const RequestId request{++requests};
    table.step([&](Replica& replica) { call(replica, request); });
    return request;
  }

  Answer await(RequestId request) {
    decide();
    return table.answer_to(request).value();
  }

  void change(const ChangeTopicRequest& what) {
    await(send([&](Replica& replica, RequestId request) { replica.change_log(request, what); }));
  }

  txn::Request request_of(const Client& client, txn::Request::Action action,
                          std::vector<PartitionId> partitions = {}) const {
    return {action,
            client.id,
            client.producer,
            client.is_version_2,
            table.replica->decided(),
            timeout_ms,
            std::move(partitions)};
  }

  RequestId transact(const txn::Request& call) {
    return send([&](Replica& replica, RequestId request) { replica.transact(request, call); });
  }

  txn::Status status_of(const txn::Request& request) {
    return std::get<TransactionDone>(await(transact(request))).status;
  }

  txn::Status call(Client& client, txn::Request::Action action, std::vector<PartitionId> partitions = {}) {
    const auto done =
        std::get<TransactionDone>(await(transact(request_of(client, action, std::move(partitions)))));
    if (done.status == ok && (action == init || client.is_version_2)) client.producer = done.producer;
    return done.status;
  }

  Client start(std::string id, int version) {
    Client client{std::move(id), version == 2};
    EXPECT_EQ(call(client, init), ok);
    return client;
  }

  // A client without an id is only idempotent.
  Answer produce(const Client& client, PartitionId partition, std::uint32_t sequence = 0,
                 std::uint32_t count = 1) {
    const Destination to{.log = "orders", .part = number(partition) - 1};
    const Group group{.count = count,
                      .bytes = 4,
                      .is_record_batch = true,
                      .number = {client.producer.id, sequence, client.producer.epoch, !client.id.empty()},
                      .checksum = client.checksum};
    return await(send([&](Replica& replica, RequestId request) {
      replica.append(request, group, Bytes::copy_of("data"),
                     {.to = &to,
                      .adds_partition = client.is_version_2,
                      .transactional_id = client.id,
                      .bearer = client.bearer});
    }));
  }

  Offset write(const Client& client, PartitionId partition, std::uint32_t sequence = 0) {
    return std::get<AppendDone>(produce(client, partition, sequence)).offset.value();
  }

  txn::Status refusal_of_batch(const Client& client, PartitionId partition) {
    return std::get<TransactionDone>(produce(client, partition)).status;
  }

  txn::Request staging(const Client& client, Offset offset, command::GroupFence fence = {}) const {
    txn::Request request = request_of(client, stage);
    command::write(request.offsets, command::CommitOffsets{"billing", {{p2, offset, "text"}}, true, fence});
    return request;
  }

  bool stages(const txn::Request& request) {
    return read_outcomes(std::get<RunDone>(await(transact(request))).outcomes.span(), 1)
        ->front()
        .failures.empty();
  }

  void serve_for(Ticks time) {
    for (Ticks passed = 0; passed < time; passed += Options().heartbeat) {
      table.answer_heartbeats({n2}, true);
      table.end_round();
      decide();
    }
  }

  const state::Partition& partition(PartitionId id) const { return *follower.logs().find(id); }
  const state::ConsumerGroup* billing() const { return follower.store().readers().find("billing"); }
  std::size_t open_count() const { return follower.transactions().open_count(); }
};

TEST_F(Transactions, OneEntryEndsATransactionWithItsMarkersAndOffsets) {
  Client client = start("a", 1);
  call(client, add, {p0, p1, p2});
  write(client, p0);
  write(client, p1);
  ASSERT_TRUE(stages(staging(client, 90)));
  EXPECT_EQ(partition(p0).last_stable_offset(), 0U);
  EXPECT_EQ(billing()->find(p2), nullptr);
  EXPECT_EQ(billing()->staged_partitions(), std::vector{p2});

  const Index before = follower.applied();
  EXPECT_EQ(call(client, commit), ok);
  EXPECT_EQ(follower.applied(), before + 1);
  EXPECT_EQ(partition(p0).last_stable_offset(), 2U);
  EXPECT_EQ(partition(p1).committed_end(), 1U);
  EXPECT_EQ(partition(p2).next, 0U);
  EXPECT_EQ(billing()->find(p2)->next, 90U);
  EXPECT_EQ(billing()->staged_count(), 0U);
  const Bytes markers = messages_of(*last_entry);
  EXPECT_TRUE(records::check_batch(markers.span().first(markers.size() / 2)).value().is_control);
}

TEST_F(Transactions, AnAbortListsItsRangeAndDropsItsOffsets) {
  Client first = start("a", 2);
  Client second = start("b", 2);
  write(first, p0);
  write(second, p0);
  ASSERT_TRUE(stages(staging(first, 90)));
  const auto aborted_range = [&](Client& client) {
    call(client, abort);
    const auto& groups = std::get<Batch>(last_entry->content).groups;
    const auto range =
        records::read_aborted_range(messages_of(*last_entry).slice(groups[0].bytes, groups[1].bytes)).value();
    return std::vector{range.producer, range.first, range.stable, range.previous_end};
  };
  EXPECT_EQ(aborted_range(first), (std::vector<std::uint64_t>{1, 0, 1, 0}));
  EXPECT_EQ(partition(p0).last_stable_offset(), 1U);
  EXPECT_EQ(aborted_range(second), (std::vector<std::uint64_t>{2, 1, 4, 3}));
  EXPECT_EQ(partition(p0).committed_end(), 0U);
  EXPECT_EQ(billing(), nullptr);
}

TEST_F(Transactions, RetriesAndRefusalsWaitUntilTheirReasonIsDecided) {
  Client client = start("a", 2);
  write(client, p0);
  transact(request_of(client, commit));
  const RequestId retry = transact(request_of(client, commit));
  const RequestId refused = transact(request_of(client, abort));
  for (int round = 0; round < 2; ++round) acknowledge(table.replica->decided(), true);
  EXPECT_FALSE(table.answer_to(retry) || table.answer_to(refused));
  EXPECT_EQ(std::get<TransactionDone>(await(retry)).status, ok);
  EXPECT_EQ(std::get<TransactionDone>(await(refused)).status, fenced);
}

TEST_F(Transactions, ARefusalWaitsForAMajority) {
  const RequestId refused = transact(request_of({"unknown"}, commit));
  decide(false);
  EXPECT_FALSE(table.answer_to(refused));
}

TEST_F(Transactions, ASuccessorAbortsAndFences) {
  Client zombie = start("a", 2);
  write(zombie, p0);
  EXPECT_EQ(start("a", 2).producer, (Producer{1, 1}));
  EXPECT_EQ(partition(p0).aborts_end, 2U);
  EXPECT_EQ(refusal_of_batch(zombie, p1), fenced);
  for (const auto action : {add, stage, commit, abort, init}) EXPECT_EQ(call(zombie, action), fenced);
  EXPECT_EQ(status_of(request_of({"a"}, abort)), fenced);
}

TEST_F(Transactions, ThePreviousProducerMayRepeatItsInitAndItsCommit) {
  Client client = start("a", 1);
  call(client, add);
  call(client, commit);
  Client before = client;
  call(client, init);
  EXPECT_EQ(call(before, commit), ok);
  EXPECT_EQ(call(before, abort), fenced);
  EXPECT_EQ(call(before, init), ok);
  EXPECT_EQ(before.producer, client.producer);
}

TEST_F(Transactions, TheLastEpochIsFollowedByANewProducerId) {
  Client client = start("a", 2);
  for (int epoch = 0; epoch <= small.transactions.epoch_max; ++epoch) {
    write(client, p0);
    ASSERT_EQ(call(client, commit), ok);
  }
  EXPECT_EQ(client.producer, (Producer{2, 0}));
  EXPECT_EQ(follower.batch_numbers().size(), 0U);
}

TEST_F(Transactions, ABatchNeedsItsPartitionAndTheFirstSequenceNumber) {
  Client client = start("a", 1);
  EXPECT_EQ(status_of(staging(client, 1)), invalid_state);
  EXPECT_EQ(call(client, add, {p1, messages_part}), not_allowed);
  call(client, add, {p0, p0});
  EXPECT_EQ(refusal_of_batch(client, p1), invalid_state);
  EXPECT_EQ(refusal_of_batch({"b", false, client.producer}, p0), unknown_id);
  EXPECT_EQ(std::get<Refused>(produce(client, p0, 1)).code, ErrorCode::sequence_gap);
  EXPECT_EQ(write(client, p0), 0U);
}

TEST_F(Transactions, SequenceNumbersStayWhileTheTransactionIsOpen) {
  const Client client = start("a", 2);
  write(client, p0);
  for (const std::uint64_t other : {1U, 2U, 3U}) EXPECT_EQ(write({.id = "", .producer = {other}}, p0), other);
  EXPECT_EQ(write(client, p0), 0U);
}

// librdkafka reused the numbers of an aborted batch, and its next transactions committed without their records.
TEST_F(Transactions, ABatchIsNeverTheDuplicateOfOneInAnEndedTransaction) {
  Client client = start("a", 1);
  ASSERT_EQ(call(client, add, {p0}), ok);
  produce(client, p0, 0, 5);
  ASSERT_EQ(call(client, txn::Request::Action::abort), ok);
  ASSERT_EQ(call(client, add, {p0}), ok);
  const auto expect_refusals = [&] {
    for (const std::uint32_t count : {1U, 5U, 9U})
      EXPECT_EQ(std::get<TransactionDone>(produce(client, p0, 0, count)).status, reused_sequence);
  };
  expect_refusals();
  EXPECT_EQ(write(client, p0, 5), 6U);
  expect_refusals();
  EXPECT_EQ(write(client, p0, 5), 6U);
  EXPECT_EQ(std::get<Refused>(produce(client, p0, 7)).code, ErrorCode::sequence_gap);
}

TEST_F(Transactions, AnEndOfVersion2RaisesTheEpoch) {
  Client client = start("a", 2);
  EXPECT_EQ(call(client, commit), invalid_state);
  EXPECT_EQ(call(client, abort), ok);
  EXPECT_EQ(client.producer.epoch, 1);
  call(client, add);
  call(client, commit);
  EXPECT_EQ(client.producer.epoch, 2);
  write(client, p0);
  Client restarted{"a", false, client.producer};
  for (int attempt = 0; attempt < 2; ++attempt) EXPECT_EQ(call(restarted, commit), ok);
  EXPECT_EQ(refusal_of_batch(client, p0), fenced);
}

TEST_F(Transactions, LateRequestsDoNotReachTheNextTransaction) {
  Client client = start("a", 1);
  const txn::Request late_add = request_of(client, add, {p0});
  call(client, add, {p0});
  const txn::Request late_end = request_of(client, commit);
  call(client, commit);
  EXPECT_EQ(status_of(late_end), ok);
  EXPECT_EQ(call(client, abort), nothing_to_abort);
  EXPECT_EQ(status_of(late_add), late);
  call(client, add, {p0});
  EXPECT_EQ(status_of(late_end), late);
}

TEST_F(Transactions, LateOffsetsDoNotReplaceNewerOnes) {
  for (const int version : {1, 2}) {
    Client client = start("a", version);
    call(client, add);
    const txn::Request late_offsets = staging(client, 1);
    ASSERT_TRUE(stages(staging(client, 2)));
    EXPECT_EQ(status_of(late_offsets), late);
  }
}

TEST_F(Transactions, OnlyTheCurrentGenerationStagesOffsets) {
  Client client = start("a", 2);
  EXPECT_FALSE(stages(staging(client, 1, {.generation = 7})));
  EXPECT_EQ(call(client, commit), ok);
  EXPECT_EQ(billing(), nullptr);
}

TEST_F(Transactions, AGroupWithStagedOffsetsIsNeitherForgottenNorDeleted) {
  state::ConsumerGroups groups({.places_max = 1});
  ASSERT_FALSE(groups.stage(1, {"billing", {{p0, 5}}}));
  EXPECT_TRUE(groups.run(command::DeleteGroup{"billing"}));
  EXPECT_TRUE(groups.run(command::CommitOffsets{"other", {{p0, 1}}}));
  EXPECT_EQ(groups.run(command::CommitOffsets{"billing", {{p0, 1}}}).value().why,
            FailedOperation::Why::has_members);
  EXPECT_FALSE(groups.run(command::DeleteOffsets{"billing", {p0}, {.epoch = 1}}));
  groups.settle(1, true);
  EXPECT_EQ(groups.find("billing")->find(p0)->next, 5U);
}

TEST_F(Transactions, ATimeoutCountsServedTimeAcrossLeadersAndFences) {
  Client client = start("a", 1);
  serve_for(2 * Ticks{timeout_ms});
  call(client, add, {p0});
  write(client, p0);
  serve_for(timeout_ms - 1'000);
  table.restart();
  table.pass(100 * Ticks{timeout_ms});
  lead();
  serve_for(900);
  EXPECT_EQ(open_count(), 1U);
  serve_for(1'600);
  EXPECT_EQ(partition(p0).aborts_end, 2U);
  EXPECT_EQ(call(client, add, {p0}), fenced);
  EXPECT_EQ(call(client, commit), fenced);
  EXPECT_EQ(call(client, init), ok);
}

TEST_F(Transactions, OpenAndLastingIdsOutliveAFloodOfNewOnes) {
  write(start("open", 2), p0);
  Client lasting = start("lasting", 1);
  for (const auto action : {add, commit, add, commit}) call(lasting, action);
  for (int i = 0; i < 10; ++i) start("checkpoint-" + std::to_string(i), 2);
  EXPECT_EQ(follower.transactions().id_count(), 5U);
  for (const char* id : {"open", "lasting", "checkpoint-7"})
    EXPECT_NE(follower.transactions().find(id), nullptr) << id;
}

TEST_F(Transactions, OpenTransactionsAndPartitionsAreBounded) {
  std::vector clients{start("a", 1), start("b", 1), start("c", 1), start("d", 1)};
  EXPECT_EQ(call(clients[0], add, {p0, p1, p2}), ok);
  EXPECT_EQ(call(clients[1], add, {p0, p1, p2}), tables_full);
  EXPECT_EQ(call(clients[1], add, {p0, p1}), ok);
  EXPECT_EQ(call(clients[2], add), ok);
  EXPECT_EQ(call(clients[3], add), tables_full);
  EXPECT_EQ(status_of(request_of({"a"}, evict)), ok);
  EXPECT_EQ(call(clients[0], commit), fenced);
  EXPECT_EQ(call(clients[3], add), ok);
}

TEST_F(Transactions, AnEndSkipsDeletedTopics) {
  Client client = start("a", 2);
  write(client, p0);
  change({.action = ChangeTopicRequest::Action::remove, .log = "orders", .id = partition(p0).topic_id});
  EXPECT_EQ(call(client, commit), ok);
  EXPECT_EQ(follower.transactions().open_partition_count(), 0U);
}

TEST_F(Transactions, FullDisksTakeEndsAndNoOpenings) {
  Client client = start("a", 2);
  write(client, p0);
  table.replica->on_room(Room::low);
  EXPECT_EQ(call(client, abort), ok);
  EXPECT_FALSE(fills_disks(*last_entry));
  EXPECT_EQ(std::get<Refused>(produce(client, p0)).code, ErrorCode::disk_full);
  EXPECT_EQ(table.refusal_of(transact(request_of(client, add))), ErrorCode::disk_full);
  EXPECT_EQ(open_count(), 0U);
}

// Only the leader remembered the late batch's content, so its successor committed that batch instead of the new one.
TEST_F(Transactions, ALateBatchOfAnAbortedTransactionDoesNotStandInForANewOne) {
  Client client = start("a", 1);
  call(client, add, {p0});
  call(client, abort);
  call(client, add, {p0});
  client.checksum = 1;
  EXPECT_EQ(write(client, p0), 0U);
  table.restart();
  lead();
  EXPECT_EQ(write(client, p0), 0U);
  client.checksum = 2;
  EXPECT_EQ(refusal_of_batch(client, p0), reused_sequence);
}

// kafkajs retried a record in another partition, and its next record was acknowledged as a duplicate.
TEST_F(Transactions, OnlyTheSameRecordsAreARetryWithOrWithoutATransaction) {
  for (Client client : {start("a", 2), Client{.id = "", .producer = {7}}}) {
    const Offset first = partition(p0).next;
    for (std::uint32_t sequence = 0; sequence < state::batches_remembered; ++sequence) {
      client.checksum = sequence + 1;
      write(client, p0, sequence);
    }
    for (std::uint32_t sequence = 0; sequence < state::batches_remembered; ++sequence) {
      client.checksum = sequence + 2;
      EXPECT_EQ(std::get<TransactionDone>(produce(client, p0, sequence)).status, reused_sequence);
      client.checksum = sequence + 1;
      EXPECT_EQ(write(client, p0, sequence), first + sequence);
    }
  }
}

TEST_F(Transactions, ChecksumsOutlastTheirRecordsASnapshotAndARecovery) {
  write({.id = "", .producer = {7}, .checksum = 1}, p0);
  change({.action = ChangeTopicRequest::Action::trim,
          .log = "orders",
          .id = partition(p0).topic_id,
          .firsts = {1}});
  const Index index = follower.applied() + 1;
  follower.apply(index, *make_entry(index, ballot(9, n1), 0, ResetCluster{"d", "c", 1, n1, "t1", "a1:1"}));
  for (const std::uint32_t checksum : {1U, 2U}) {
    const Group batch{.count = 1, .part = p0, .number = {7}, .checksum = checksum};
    EXPECT_EQ(follower.batch_numbers().reuses_sequence(batch), checksum == 2);
  }
}

TEST_F(Transactions, APartOfABatchIsNoRetryEvenInTheFirstTransactionOfAnEpoch) {
  Client client = start("a", 1);
  call(client, add, {p0});
  produce(client, p0, 0, 5);
  EXPECT_EQ(refusal_of_batch(client, p0), reused_sequence);
  call(client, abort);
  call(client, init);
  call(client, add, {p0});
  EXPECT_EQ(std::get<Refused>(produce(client, p0, 1)).code, ErrorCode::sequence_gap);
}

// librdkafka aborts a transaction whose AddPartitionsToTxn was lost, and an invalid state was fatal for it.
TEST_F(Transactions, AnAbortOfNothingLeadsToANewEpochThatFencesTheLostRequest) {
  Client client = start("a", 1);
  const txn::Request lost = request_of(client, add, {p0});
  EXPECT_EQ(call(client, abort), nothing_to_abort);
  EXPECT_EQ(call(client, init), ok);
  EXPECT_EQ(status_of(lost), fenced);
}

TEST_F(Transactions, TheOffsetThatWasSentLastWinsInEitherOrderOfCommits) {
  Client slow = start("slow", 2);
  Client quick = start("quick", 2);
  for (const Offset later : {20U, 5U}) {
    EXPECT_TRUE(stages(staging(slow, 10)));
    EXPECT_TRUE(stages(staging(quick, later)));
    call(later == 20 ? quick : slow, commit);
    call(later == 20 ? slow : quick, commit);
    EXPECT_EQ(billing()->find(p2)->next, later);
  }
}

TEST_F(Transactions, TheyNoteTheirToken) {
  Client client = start("a", 2);
  client.bearer = "mark name";
  write(client, p0);
  EXPECT_TRUE(stages(staging(client, 1)));
  EXPECT_EQ(follower.transactions().find_open(client.producer.id)->bearer, "mark name");
}

TEST_F(Transactions, TheEmptyRangesOfTrimsJoinAndOutlastTheNextMessage) {
  Client client = start("a", 2);
  for (const auto end : {commit, abort, commit}) {
    write(client, p0);
    call(client, end);
  }
  for (const OffsetRange range : {OffsetRange{1, 3}, OffsetRange{3, 4}}) {
    change({.action = ChangeTopicRequest::Action::trim,
            .log = "orders",
            .id = partition(p0).topic_id,
            .firsts = {range.end},
            .empty_ranges = {range}});
    EXPECT_EQ(partition(p0).deleted_end(range.end), 1U);
  }
  EXPECT_EQ(partition(p0).deleted_end(5), 5U);
}

TEST_F(Transactions, ARecoveryFencesEveryProducer) {
  const Client client = start("a", 2);
  write(client, p0);
  const Index index = follower.applied() + 1;
  follower.apply(index, *make_entry(index, ballot(9, n1), 0, ResetCluster{"d", "c", 1, n1, "t1", "a1:1"}));
  const TransactionRules rules(follower, 0, 0);
  for (const auto action : {commit, add, init})
    EXPECT_EQ(rules.judge(request_of(client, action)).status, fenced);
  EXPECT_EQ(rules.next_expiry(0).operations,
            (std::vector<txn::Operation>{txn::End{1, txn::EndCause::recovery}}));
  EXPECT_EQ(rules.judge(request_of({"a"}, evict)).operations.size(), 1U);
  EXPECT_EQ(rules.judge(request_of({"a"}, init)).producer.id, state::producers_per_epoch + 1);
}

}  // namespace
}  // namespace bellwether::replication::transactions_test
