// The members are played, but the store that recognises repeated commands is the real one.
#include "client/command_sender.hpp"

#include <gtest/gtest.h>

#include <asio/co_spawn.hpp>
#include <optional>
#include <string>
#include <vector>

#include "client/attempts.hpp"
#include "fake_cluster.hpp"
#include "protocol/command.hpp"
#include "state/store.hpp"

namespace bellwether::client::command_sender_test {

using namespace std::chrono_literals;
using Kind = CommandFailure::Kind;

class CommandSenderTest : public testing::Test {
 protected:
  // What the leader does with the next command that is not empty.
  using Trick = std::function<std::optional<Packet>(const RunRequest&)>;

  CommandSenderTest() {
    members = Members({first.address()});
    for (FakeMember* member : {&first, &second}) {
      member->answer_to_run = [this](const RunRequest& run) -> std::optional<Packet> {
        seen.push_back(run);
        if (tricks.empty() || run.commands.text() == empty_run(0, 0).commands.text()) return store_runs(run);
        const Trick trick = std::move(tricks.front());
        tricks.erase(tricks.begin());
        return trick(run);
      };
    }
  }

  Packet store_runs(const RunRequest& run) {
    state::Store::Outcomes outcomes;
    const CommandGroup group{run.caller, run.sequence, 1, static_cast<std::uint32_t>(run.commands.size())};
    store.run(++index, {{group}}, run.commands.span(), &outcomes);
    return Ran{1, Bytes::of(write_outcomes(outcomes.front()))};
  }
  void forget_callers() {
    for (std::size_t i = 0; i < state::Callers::callers_max; ++i) store_runs(empty_run(2 * ++index, 1));
  }
  Trick runs_and_dies() {
    return [this](const RunRequest& run) {
      store_runs(run);
      first.die();
      cluster.elect(1);
      return std::nullopt;
    };
  }
  static Trick answers(ErrorCode code) {
    return [code](const RunRequest&) { return error_answer(code); };
  }

  CommandSender::Answer put(std::string_view value, std::optional<Revision> expected = {}) {
    std::string bytes;
    command::write(bytes, command::Transaction{{command::Put{
                              .key = "k", .value = value, .expected = expected, .always = true}}});
    std::optional<CommandSender::Answer> answer;
    cancellation = Cancellation();
    asio::co_spawn(
        io, sender->run(Bytes::of(bytes), {}, within, cancellation),
        [&](const std::exception_ptr&, CommandSender::Answer given) { answer = std::move(given); });
    EXPECT_TRUE(run_until(
        io, [&] { return answer.has_value(); }, 2min));
    return answer.value();
  }
  std::optional<Kind> failure_of_put(std::string_view value) {
    const auto answer = put(value);
    return answer ? std::nullopt : std::optional(answer.error().kind);
  }
  const KeyRecord& record() const { return *store.keys().present("k"); }

  // A search for the leader may outlast its call. It ends when the cluster is destroyed, and uses the members until then.
  Members members{std::vector<std::string>()};
  asio::io_context io{1};
  state::Store store;
  Index index = 0;
  std::vector<Trick> tricks;
  std::vector<RunRequest> seen;
  FakeCluster cluster{io};
  FakeMember& first = cluster.add();
  FakeMember& second = cluster.add();
  std::shared_ptr<CommandSender> sender = std::make_shared<CommandSender>(io.get_executor(), members);
  Cancellation cancellation;
  std::chrono::milliseconds within = 1min;
};

TEST_F(CommandSenderTest, AConditionalWriteWhoseAnswerWasLostIsToldThatItSucceeded) {
  tricks = {runs_and_dies()};
  EXPECT_EQ(put("a", 0).value().verdict, Outcome::Verdict::done);
  EXPECT_EQ(record().version, 1u);
  EXPECT_EQ(put("b", 0).value().verdict, Outcome::Verdict::failed);
}

TEST_F(CommandSenderTest, ACopyThatComesLateChangesNothing) {
  tricks = {answers(ErrorCode::unknown)};
  ASSERT_TRUE(put("a"));
  ASSERT_TRUE(put("b"));
  for (const RunRequest& copy : seen) store_runs(copy);
  EXPECT_EQ(record().value, "b");
  EXPECT_EQ(record().version, 2u);
}

TEST_F(CommandSenderTest, AWriteThatWasGivenUpDoesNotOvertakeTheNextOne) {
  tricks = {[this](const RunRequest&) { return cancellation.cancel(), std::nullopt; }};
  EXPECT_EQ(failure_of_put("given up"), Kind::unknown);
  const RunRequest late = seen.back();
  ASSERT_TRUE(put("next"));
  store_runs(late);
  EXPECT_EQ(record().value, "next");
}

TEST_F(CommandSenderTest, AWriteThatRanAndWasGivenUpDoesNotAnswerForTheNextOne) {
  tricks = {[this](const RunRequest& run) { return store_runs(run), cancellation.cancel(), std::nullopt; }};
  EXPECT_EQ(failure_of_put("given up"), Kind::unknown);
  ASSERT_TRUE(put("next"));
  EXPECT_EQ(record().value, "next");
}

TEST_F(CommandSenderTest, AForgottenCallerBeginsAnewUnlessItsWriteIsInDoubt) {
  tricks = {[this](const RunRequest& run) {
    return store_runs(run), forget_callers(), error_answer(ErrorCode::unknown);
  }};
  EXPECT_EQ(failure_of_put("a"), Kind::unknown);
  EXPECT_EQ(record().version, 1u);
  ASSERT_TRUE(put("b"));
  forget_callers();
  ASSERT_TRUE(put("c"));
  EXPECT_EQ(record().version, 3u);
}

TEST_F(CommandSenderTest, ARefusalLiftsNoEarlierDoubt) {
  tricks = {answers(ErrorCode::busy), answers(ErrorCode::store_full)};
  EXPECT_EQ(failure_of_put("a"), Kind::refused);
  tricks = {answers(ErrorCode::unknown), answers(ErrorCode::busy), answers(ErrorCode::store_full)};
  EXPECT_EQ(failure_of_put("a"), Kind::unknown);
}

TEST_F(CommandSenderTest, AWriteThatFindsNoLeaderInTimeIsNeverSent) {
  cluster.elect_nobody();
  within = 50ms;
  EXPECT_EQ(failure_of_put("a"), Kind::not_done);
  cluster.elect(0);
  within = 1min;
  ASSERT_TRUE(put("b"));
  EXPECT_EQ(record().version, 1u);
}

TEST_F(CommandSenderTest, ASilentLeaderIsLeft) {
  tricks = {[this](const RunRequest&) { return first.is_silent = true, cluster.elect(1), std::nullopt; }};
  EXPECT_TRUE(put("a"));
}

}  // namespace bellwether::client::command_sender_test
