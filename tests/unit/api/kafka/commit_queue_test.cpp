// Each commit once waited for the sync of the one before, until librdkafka's heartbeats timed out in that queue (KA1).
#include "api/kafka/groups/commit_queue.hpp"

#include <gtest/gtest.h>

#include "fixture.hpp"

namespace bellwether::kafka::commit_queue_test {
namespace {

struct FakeConnection : Connection {
  bool is_open() const override { return !is_closed; }
  std::size_t output_share() const override { return 0; }
  void complete(const RequestContext&, Chunks, Code outcome) override { outcomes.push_back(outcome); }
  void disconnect() override {}
  void close_after_responses() override {}
  void authenticate(transport::Standing) override {}
  PauseHandle pause_requests() override { return pauses; }
  void warn(std::string_view, const std::string&) override {}
  bool is_paused() const { return pauses.use_count() > 1; }

  bool is_closed = false;
  std::vector<Code> outcomes;
  PauseHandle pauses = std::make_shared<int>();
};

using Commits = std::vector<std::vector<std::int64_t>>;

class KafkaCommitQueue : public testing::Test {
 protected:
  void commit(std::int64_t offset, std::int32_t generation = 1, std::string_view group = "g") {
    OffsetCommitRequest request{group, generation, {"member"}, {}};
    request.topics.push_back({"orders", {{0, offset, ""}}});
    queue_->add(std::make_shared<RequestContext>(node_, io_.get_executor(), connection_, nullptr, 0, Bytes(),
                                                 RequestContext::Header()),
                std::move(request));
  }
  void finish(Code code = Code::none, TopicErrors checked = {}) {
    std::exchange(in_flight_, nullptr)->respond(std::move(checked), code);
    io_.restart();
    io_.poll();
  }
  void run(const ContextPtr&, const MergedCommitPtr& merged) {
    EXPECT_EQ(std::exchange(in_flight_, merged), nullptr);
    commits_.emplace_back();
    for (const auto& topic : merged->topics) commits_.back().push_back(topic.partitions[0].committed_offset);
  }

  asio::io_context io_;
  FakeNode node_;
  std::shared_ptr<FakeConnection> connection_ = std::make_shared<FakeConnection>();
  std::shared_ptr<CommitQueue> queue_ =
      std::make_shared<CommitQueue>(std::bind_front(&KafkaCommitQueue::run, this));
  MergedCommitPtr in_flight_;
  Commits commits_;
};

TEST_F(KafkaCommitQueue, RequestsShareACommitButKeepTheirOwnErrors) {
  for (const std::int64_t offset : {1, 2, 3, 4}) commit(offset);
  finish();
  EXPECT_EQ(commits_, (Commits{{1}, {2, 3, 4}}));
  EXPECT_EQ(connection_->outcomes.size(), 1U);
  TopicErrors checked = without_errors(in_flight_->topics);
  checked[1].partitions[0].error_code = Code::offset_metadata_too_large;
  finish(Code::none, checked);
  EXPECT_EQ(connection_->outcomes,
            (std::vector{Code::none, Code::none, Code::offset_metadata_too_large, Code::none}));
}

TEST_F(KafkaCommitQueue, ADeletionAnotherGenerationAndAnotherGroupAreNotMerged) {
  for (const std::int64_t offset : {1, 2, -1, 3}) commit(offset);
  commit(4, 2);
  commit(5, 2, "other");
  while (in_flight_) finish();
  EXPECT_EQ(commits_, (Commits{{1}, {2}, {-1}, {3}, {4}, {5}}));
}

TEST_F(KafkaCommitQueue, AStalePartitionFailsOnlyItsOwnRequest) {
  for (const std::int64_t offset : {1, 2, 3}) commit(offset);
  for (const Code code : {Code::none, Code::stale_member_epoch, Code::stale_member_epoch, Code::none})
    finish(code);
  EXPECT_EQ(commits_, (Commits{{1}, {2, 3}, {2}, {3}}));
  EXPECT_EQ(connection_->outcomes, (std::vector{Code::none, Code::stale_member_epoch, Code::none}));
}

TEST_F(KafkaCommitQueue, ALongQueuePausesItsConnection) {
  for (std::int64_t offset = 0; offset < 1'000; ++offset) commit(offset);
  EXPECT_TRUE(connection_->is_paused());
  while (in_flight_) finish();
  EXPECT_FALSE(connection_->is_paused());
  EXPECT_EQ(commits_.size(), 4U);
  EXPECT_EQ(connection_->outcomes.size(), 1'000U);
}

TEST_F(KafkaCommitQueue, TheQueueOfAClosedConnectionIsDropped) {
  for (const std::int64_t offset : {1, 2}) commit(offset);
  connection_->is_closed = true;
  finish();
  EXPECT_EQ(commits_.size(), 1U);
}

}  // namespace
}  // namespace bellwether::kafka::commit_queue_test
