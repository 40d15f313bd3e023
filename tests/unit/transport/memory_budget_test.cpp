#include "transport/memory_budget.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "fixture.hpp"

namespace bellwether::transport::memory_budget_test {
namespace {

constexpr std::size_t kib = 1024;

class MemoryBudgetTest : public testing::Test {
 protected:
  MemoryBudgetTest() {
    limits_.clients_bytes_max = 100;
    limits_.output_bytes_pause_min = 0;
  }

  std::unique_ptr<MemoryBudget::Part> part(const std::string& name) {
    return std::make_unique<MemoryBudget::Part>(budget(), [this, name] { gave_way_ += name; });
  }
  std::shared_ptr<MemoryBudget> budget() {
    if (!budget_) budget_ = std::make_shared<MemoryBudget>(limits_);
    return budget_;
  }

  ConnectionLimits limits_;
  std::shared_ptr<MemoryBudget> budget_;
  std::string gave_way_;
};

TEST_F(MemoryBudgetTest, NobodyGivesWayWhileThereIsRoom) {
  const auto a = part("a");
  const auto b = part("b");
  a->hold(60);
  b->hold(40);
  EXPECT_EQ(gave_way_, "");
  EXPECT_EQ(budget()->held_bytes(), 100U);
}

TEST_F(MemoryBudgetTest, ThatOnWhichNothingHasMovedForTheLongestTimeGivesWay) {
  const auto a = part("a");
  const auto b = part("b");
  const auto c = part("c");
  a->hold(40);
  b->hold(40);
  a->moved();
  c->hold(21);
  EXPECT_EQ(gave_way_, "b");
  EXPECT_EQ(budget()->held_bytes(), 61U);
}

TEST_F(MemoryBudgetTest, AsManyGiveWayAsItTakesAndPerhapsWhoeverWantsMore) {
  const auto a = part("a");
  const auto b = part("b");
  a->hold(50);
  b->hold(50);
  b->hold(101);
  EXPECT_EQ(gave_way_, "ab");
  EXPECT_EQ(budget()->held_bytes(), 0U);
}

TEST_F(MemoryBudgetTest, WhoHoldsNothingIsNotAsked) {
  const auto idle = part("i");
  const auto over = part("o");
  const auto a = part("a");
  idle->moved();
  over->hold(90);
  over->hold(0);
  a->hold(100);
  EXPECT_EQ(gave_way_, "");
}

TEST_F(MemoryBudgetTest, WhoHoldsLessThanOthersDoesNotGiveWayForThem) {
  const auto little = part("l");
  const auto a = part("a");
  const auto b = part("b");
  little->hold(10);
  a->hold(50);
  b->hold(50);
  EXPECT_EQ(gave_way_, "a");
}

TEST_F(MemoryBudgetTest, WhoHoldsLessThanTheLeastShareNeverGivesWay) {
  limits_.output_bytes_pause_min = 30;
  const auto a = part("a");
  const auto b = part("b");
  const auto c = part("c");
  const auto d = part("d");
  for (const auto* one : {&a, &b, &c, &d}) (*one)->hold(30);
  EXPECT_EQ(gave_way_, "");
  a->hold(31);
  EXPECT_EQ(gave_way_, "a");
}

TEST_F(MemoryBudgetTest, WhatIsDestroyedIsGivenBack) {
  auto a = part("a");
  a->hold(90);
  a.reset();
  const auto b = part("b");
  b->hold(90);
  EXPECT_EQ(gave_way_, "");
  EXPECT_EQ(budget()->held_bytes(), 90U);
}

TEST_F(MemoryBudgetTest, WhoGivesWayMaySaySomethingThatCounts) {
  std::unique_ptr<MemoryBudget::Part> a;
  a = std::make_unique<MemoryBudget::Part>(budget(), [&] { a->hold(10); });
  const auto b = part("b");
  a->hold(50);
  b->hold(60);
  EXPECT_EQ(gave_way_, "");
  EXPECT_EQ(budget()->held_bytes(), 70U);
}

TEST_F(MemoryBudgetTest, TheMoreHoldSomethingTheLessOutputMayWaitForEach) {
  limits_ = ConnectionLimits{};
  std::vector<std::unique_ptr<MemoryBudget::Part>> parts;
  const auto share_of = [&](std::size_t count) {
    for (; parts.size() < count; parts.back()->hold(20 * kib)) parts.push_back(part("x"));
    return budget()->output_share();
  };
  EXPECT_EQ(share_of(0), limits_.output_bytes_pause);
  EXPECT_EQ(share_of(32), limits_.output_bytes_pause);
  EXPECT_EQ(share_of(1'000), limits_.clients_bytes_max / 2 / 1'000);
  EXPECT_EQ(share_of(10'000), limits_.output_bytes_pause_min);
}

TEST_F(MemoryBudgetTest, SharesAreAtTheirLeastBeforeAnybodyHasToGiveWay) {
  limits_ = ConnectionLimits{};
  const auto early = part("e");
  early->hold(limits_.clients_bytes_max / 4 * 3);
  EXPECT_EQ(budget()->output_share(), limits_.output_bytes_pause_min);
}

// ---- connections

class SharedMemory : public TransportTest {
 protected:
  std::string announced() const { return "{\"type\":\"append\",\"id\":7,\"bytes\":8388608}\n"; }
};

TEST_F(SharedMemory, ABodyThatDoesNotComeOnIsAnsweredBusyAndEndedWhenAnotherNeedsItsRoom) {
  limits.clients_bytes_max = 300 * kib;
  listen();
  RawClient slow = connect();
  slow.send(announced() + std::string(200 * kib, 'x'));
  ASSERT_TRUE(run([&] { return listener->clients_bytes() > 199 * kib; }));
  EXPECT_EQ(slow.text, "");
  RawClient quick = connect();
  quick.send(announced() + std::string(200 * kib, 'x'));
  ASSERT_TRUE(slow.wait_for_end());
  EXPECT_NE(slow.text.find("\"busy\""), std::string::npos) << slow.text;
  EXPECT_NE(slow.text.find("\"id\":7"), std::string::npos) << slow.text;
  EXPECT_EQ(handler.refused, std::vector<ErrorCode>{ErrorCode::busy});
  EXPECT_TRUE(run([&] { return listener->clients_bytes() > 199 * kib; }));
  EXPECT_LT(listener->clients_bytes(), 201 * kib);
}

TEST_F(SharedMemory, AnswersOwedGoOutBeforeTheBusyOne) {
  limits.clients_bytes_max = 300 * kib;
  listen();
  RawClient slow = connect();
  slow.send("{\"type\":\"status\"}\n" + announced() + std::string(200 * kib, 'x'));
  ASSERT_TRUE(run([&] { return listener->clients_bytes() > 199 * kib; }));
  RawClient quick = connect();
  quick.send(announced() + std::string(200 * kib, 'x'));
  ASSERT_TRUE(run([&] { return !handler.refused.empty(); }));
  handler.received[0].connection->answer(0, Done{});
  ASSERT_TRUE(slow.wait_for_end());
  EXPECT_LT(slow.text.find("done"), slow.text.find("busy")) << slow.text;
}

TEST_F(SharedMemory, AHeaderThatDoesNotComeOnGivesWayToo) {
  limits.clients_bytes_max = 100 * kib;
  listen();
  RawClient slow = connect();
  slow.send("{\"type\":\"append\",\"message\":\"" + std::string(60'000, 'x'));
  ASSERT_TRUE(run([&] { return listener->clients_bytes() > 60'000; }));
  RawClient other = connect();
  other.send("{\"type\":\"append\",\"message\":\"" + std::string(60'000, 'x'));
  ASSERT_TRUE(slow.wait_for("\"busy\""));
  other.send("\"}\n");
  EXPECT_TRUE(run_until_received(1));
}

TEST_F(SharedMemory, AReaderThatTakesNothingIsClosedWhenAnotherNeedsItsRoom) {
  limits.clients_bytes_max = 24 * kib * kib;
  limits.output_bytes_pause = 64 * kib * kib;
  listen();
  const TextMessage part{0, std::string(16 * kib * kib, 'x')};
  handler.react = [&](const Received& request) { request.connection->answer_part(request.slot, part); };
  RawClient never = connect();
  never.send("{\"type\":\"tail\"}\n");
  ASSERT_TRUE(run([&] { return listener->clients_bytes() > 8 * kib * kib; }));
  RawClient reads = connect();
  reads.send("{\"type\":\"tail\"}\n");
  EXPECT_TRUE(run([&] { return reads.poll(), reads.text.size() > part.message.size(); }));
  EXPECT_TRUE(run([&] { return handler.closed == 1; }));
  EXPECT_TRUE(handler.received[1].connection->is_open());
}

TEST_F(SharedMemory, RequestsThatWaitForTheirAnswersCount) {
  limits.clients_bytes_max = kib * kib;
  listen();
  RawClient client = connect();
  std::string requests;
  for (int i = 0; i < 1'000; ++i) requests += "{\"type\":\"status\"}\n";
  client.send(requests);
  ASSERT_TRUE(run_until_received(1'000));
  EXPECT_GT(listener->clients_bytes(), 300 * kib);
  for (const Received& request : handler.received) request.connection->answer(request.slot, Done{});
  EXPECT_TRUE(run([&] { return client.poll(), listener->clients_bytes() == 0; }));
}

TEST_F(SharedMemory, AMemberDependsOnNoClient) {
  limits.clients_bytes_max = 100 * kib;
  listen();
  handler.react = [](const Received& request) { request.connection->become_peer(); };
  RawClient member = connect();
  member.send("{\"type\":\"status\"}\n");
  ASSERT_TRUE(run_until_received(1));
  member.send("{\"type\":\"status\",\"bytes\":12000000}\n" + std::string(1'000'000, 'x'));
  RawClient client = connect();
  client.send(announced() + std::string(90 * kib, 'x'));
  ASSERT_TRUE(run([&] { return listener->clients_bytes() > 89 * kib; }));
  EXPECT_LT(listener->clients_bytes(), 92 * kib);
  client.send(std::string(20 * kib, 'x'));
  EXPECT_TRUE(client.wait_for("\"busy\""));
  EXPECT_TRUE(handler.received[0].connection->is_open());
}

}  // namespace
}  // namespace bellwether::transport::memory_budget_test
