// A Lock call timed out, etcd's Go client retried it at its deadline, and neither call deleted their key. The
// client later owned the lock without knowing it. These tests interleave the steps of such calls at random.
#include <random>

#include "api/etcd/candidate.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::withdrawal_test {
namespace {

// Each request and each response is a step of its own, as if every call went to another member.
class DelayedStore : public service::FakeStore {
 public:
  enum class Loss { none, request, response };

  void run(const command::Command& command, OnOutcome done, const TraceParent&) override {
    std::string bytes;
    command::write(bytes, command);
    steps.emplace_back([this, bytes, done] {
      const Loss lost = std::exchange(loss, Loss::none);
      ErrorAnswer unknown;
      unknown.code = ErrorCode::unknown;
      std::expected<Outcome, ErrorAnswer> outcome = std::unexpected(unknown);
      if (lost != Loss::request) {
        FakeStore::run(command::read(std::as_bytes(std::span(bytes)), 1).value().front(), [&](auto known) {
          if (lost == Loss::none) outcome = std::move(known);
        });
      }
      steps.emplace_back([done, outcome] { done(outcome); });
    });
  }
  void read(Freshness freshness, OnStore done) override {
    if (freshness == Freshness::present) return done(store);
    steps.emplace_back([done, copy = store] { done(copy); });
  }
  void apply(const command::Operation& operation) {
    FakeStore::run(command::Transaction{.operations = {operation}}, [](const auto&) {});
  }

  std::vector<std::function<void()>> steps;
  // This part of the next command is lost.
  Loss loss = Loss::none;
};

class EtcdWithdrawal : public EtcdTest {
 protected:
  using Loss = DelayedStore::Loss;

  EtcdWithdrawal() {
    post("/lease/grant", R"({"TTL":60,"ID":2})");
    start_over();
  }
  void start_over() {
    keys.store = node.keys.store;
    keys.told = node.keys.told;
    keys.watches.clear();
    keys.apply(command::Put{"l/holder"});
    has_won = false;
  }
  std::shared_ptr<Reply> begin(std::optional<std::string_view> value = std::nullopt) {
    auto reply = std::make_shared<Reply>(connection);
    const auto on_won = [this](const auto&...) { has_won = true; };
    std::make_shared<Candidate>(keys, io.get_executor(), Asker{reply, nullptr}, "l", 2, on_won)->begin(value);
    return reply;
  }
  void settle(std::uint32_t seed = 0) {
    std::mt19937 random(seed);
    for (io.restart(), io.run(); !keys.steps.empty(); io.restart(), io.run()) {
      std::swap(keys.steps[random() % keys.steps.size()], keys.steps.back());
      const auto step = std::move(keys.steps.back());
      keys.steps.pop_back();
      step();
    }
  }
  void after(std::uint32_t delay, const std::function<void()>& step) {
    keys.steps.emplace_back([this, delay, step] { delay == 0 ? step() : after(delay - 1, step); });
  }
  void unlock() { keys.apply(command::Delete{one_key("l/holder")}); }
  bool has_key() const { return keys.store.keys().present("l/2") != nullptr; }

  DelayedStore keys;
  FakeCall connection{*service, "/v3lockpb.Lock/Lock"};
  bool has_won = false;
};

TEST_F(EtcdWithdrawal, TheKeyStaysIfAndOnlyIfACallHasWon) {
  constexpr std::uint32_t seeds = 2'000;
  std::uint32_t wins = 0;
  for (std::uint32_t seed = 0; seed < seeds; ++seed) {
    start_over();
    const auto value = seed % 2 == 0 ? std::nullopt : std::optional<std::string_view>("campaign");
    for (std::uint32_t call = 0; call < 2 + seed % 3; ++call)
      after(call, [=, this] { after(seed % 5, [reply = begin(value)] { reply->drop(); }); });
    after(seed % 11, [this] { unlock(); });
    settle(seed);
    ASSERT_EQ(has_key(), has_won) << "seed " << seed;
    wins += has_won ? 1 : 0;
  }
  EXPECT_GT(wins, seeds / 10);
  EXPECT_LT(wins, seeds * 9 / 10);
}

TEST_F(EtcdWithdrawal, ALostDeletionIsRetried) {
  const auto call = begin();
  settle();
  keys.loss = Loss::request;
  call->drop();
  settle();
  EXPECT_FALSE(has_key());
}

TEST_F(EtcdWithdrawal, APutWithAnUnknownOutcomeIsWithdrawn) {
  unlock();
  keys.loss = Loss::response;
  begin()->drop();
  settle();
  EXPECT_FALSE(has_key());
}

TEST_F(EtcdWithdrawal, NoLossTakesTheKeyFromAWinner) {
  unlock();
  const auto winner = begin();
  const auto retry = [this] {
    settle();
    begin()->drop();
  };
  retry();
  // The put runs, and the response to the count of its withdrawal is lost.
  std::exchange(keys.steps, {}).at(0)();
  keys.loss = Loss::response;
  retry();
  keys.loss = Loss::request;
  winner->drop();
  settle();
  EXPECT_TRUE(has_won);
  EXPECT_TRUE(has_key());
}

TEST_F(EtcdWithdrawal, TheKeyOfACallAtAnOlderReleaseGoesOnlyWhileItWaits) {
  for (const bool is_oldest : {false, true}) {
    if (is_oldest) unlock();
    keys.apply(command::Put{.key = "l/2", .lease = 2});
    begin()->drop();
    settle();
    EXPECT_EQ(has_key(), is_oldest);
  }
}

}  // namespace
}  // namespace bellwether::etcd::withdrawal_test
