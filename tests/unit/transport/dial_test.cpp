// How a name with several addresses is reached. The look-ups are the test's own: no name server is asked. The addresses are
// those of this machine, 127.0.0.x, of which each has its own listener on one common port.
#include "transport/dial.hpp"

#include <asio/co_spawn.hpp>
#include <atomic>
#include <deque>
#include <future>
#include <optional>

#include "fixture.hpp"
#include "transport/coroutine.hpp"
#include "transport/look_up.hpp"

namespace bellwether::transport::dial_test {
namespace {

asio::ip::address host(int last_byte) {
  return asio::ip::make_address("127.0.0." + std::to_string(last_byte));
}

// Accepts on one address of this machine, if it does not play silent.
class Machine {
 public:
  Machine(asio::io_context& io, int last_byte, std::uint16_t port = 0) : io_(io), acceptor_(io) {
    acceptor_.open(tcp::v4());
    acceptor_.set_option(tcp::acceptor::reuse_address(true));
    acceptor_.bind({host(last_byte), port});
  }

  std::uint16_t port() const { return acceptor_.local_endpoint().port(); }
  void answer() { acceptor_.listen(); }

  // The system drops what comes to a listener whose queue is full, as if there were no machine at that address.
  void be_silent() {
    acceptor_.listen(0);
    for (bool is_full = false; !is_full;) {
      auto& filler = fillers_.emplace_back(io_);
      const auto is_connected = std::make_shared<bool>(false);
      filler.async_connect(acceptor_.local_endpoint(),
                           [is_connected](std::error_code error) { *is_connected = !error; });
      is_full = !run_until(
          io_, [&] { return *is_connected; }, milliseconds(50));
    }
  }

  bool is_called() {
    acceptor_.non_blocking(true);
    std::error_code error;
    tcp::socket caller(io_);
    acceptor_.accept(caller, error);
    return !error;
  }

 private:
  asio::io_context& io_;
  tcp::acceptor acceptor_;
  std::deque<tcp::socket> fillers_;
};

class DialTest : public testing::Test {
 protected:
  using Outcome = std::shared_ptr<std::optional<Dial::Outcome>>;

  // Asked once for each look-up, on a thread of its own.
  void know(std::vector<int> last_bytes) {
    LookUps::Answer answer;
    for (const int last_byte : last_bytes) answer.addresses.push_back(host(last_byte));
    look_ups().use([answer](const std::string&) { return answer; });
  }
  LookUps& look_ups() { return LookUps::of(io.get_executor()); }

  static asio::awaitable<void> keep(asio::awaitable<Dial::Outcome> connecting, Outcome outcome) {
    Dial::Outcome result = co_await std::move(connecting);
    *outcome = std::move(result);
  }
  Outcome connect(Dial& dial, const std::string& address) {
    auto outcome = std::make_shared<std::optional<Dial::Outcome>>();
    auto run = keep(dial.connect(address), outcome);
    asio::co_spawn(io, std::move(run), [](const std::exception_ptr& none) { EXPECT_FALSE(none); });
    return outcome;
  }
  // The address that was reached; none: an error.
  std::optional<asio::ip::address> reach(Dial& dial, const std::string& address) {
    const Outcome outcome = connect(dial, address);
    EXPECT_TRUE(run_until(io, [&] { return outcome->has_value(); }));
    if (!outcome->has_value() || !**outcome) return std::nullopt;
    return (**outcome)->remote_endpoint().address();
  }
  std::optional<asio::ip::address> reach(const std::string& address) {
    Dial dial(io.get_executor());
    return reach(dial, address);
  }
  std::string nodes(const Machine& one) { return "nodes:" + std::to_string(one.port()); }

  asio::io_context io{1};
};

TEST_F(DialTest, ANumberIsNeverLookedUp) {
  look_ups().use([](const std::string& name) -> LookUps::Answer {
    ADD_FAILURE() << name;
    return {asio::error::host_not_found, {}};
  });
  Machine machine(io, 2);
  machine.answer();
  EXPECT_EQ(reach("127.0.0.2:" + std::to_string(machine.port())), host(2));
}

TEST_F(DialTest, AnAddressThatRefusesIsFollowedByTheNext) {
  Machine second(io, 3);
  second.answer();
  know({2, 3});
  EXPECT_EQ(reach(nodes(second)), host(3));
}

// A name whose first address was silent was never reached: the time limit passed while that one was tried.
TEST_F(DialTest, ASilentFirstAddressCostsAQuarterOfASecond) {
  Machine silent(io, 2);
  silent.be_silent();
  Machine second(io, 3, silent.port());
  second.answer();
  know({2, 3});
  const auto start = Clock::now();
  EXPECT_EQ(reach(nodes(second)), host(3));
  EXPECT_GE(Clock::now() - start, Dial::next_address_after);
}

TEST_F(DialTest, TheLastAddressThatWorkedIsTriedFirst) {
  Machine second(io, 3);
  second.answer();
  know({2, 3, 4});
  ASSERT_EQ(reach(nodes(second)), host(3));
  Machine first(io, 2, second.port());
  first.answer();
  EXPECT_EQ(reach(nodes(second)), host(3));
}

TEST_F(DialTest, AnAddressThatWasOfNoUseIsTriedLastSoThatEachHasItsTurn) {
  Machine first(io, 2);
  Machine second(io, 3, first.port());
  Machine third(io, 4, first.port());
  for (Machine* machine : {&first, &second, &third}) machine->answer();
  know({2, 3, 4});
  for (const int last_byte : {2, 3, 4, 2}) {
    Dial dial(io.get_executor());
    EXPECT_EQ(reach(dial, nodes(first)), host(last_byte));
    dial.note_useless();
  }
}

TEST_F(DialTest, OfAddressesThatAllFailTheErrorOfTheLastIsTold) {
  Machine nobody(io, 2);
  know({2, 3});
  Dial dial(io.get_executor());
  const Outcome outcome = connect(dial, nodes(nobody));
  ASSERT_TRUE(run_until(io, [&] { return outcome->has_value(); }));
  EXPECT_EQ((*outcome)->error(), asio::error::connection_refused);
}

TEST_F(DialTest, TheLookUpsErrorIsTold) {
  look_ups().use([](const std::string&) -> LookUps::Answer { return {asio::error::host_not_found, {}}; });
  Dial dial(io.get_executor());
  const Outcome outcome = connect(dial, "nobody:1");
  ASSERT_TRUE(run_until(io, [&] { return outcome->has_value(); }));
  EXPECT_EQ((*outcome)->error(), asio::error::host_not_found);
}

// The name `slow` is answered only when the test says so. The resolver outlives the test if nobody waits for it, and so
// holds nothing of the test's.
class SlowLookUp : public DialTest {
 protected:
  void SetUp() override {
    look_ups().use(resolver());
    machine.answer();
  }
  LookUps::Resolver resolver() {
    return [asked = asked, until = released](const std::string& name) -> LookUps::Answer {
      *asked += 1;
      if (name == "slow") until.wait();
      return {{}, {host(2)}};
    };
  }
  std::string at(const std::string& name) { return name + ":" + std::to_string(machine.port()); }

  std::promise<void> release;
  std::shared_future<void> released = release.get_future().share();
  std::shared_ptr<std::atomic<int>> asked = std::make_shared<std::atomic<int>>(0);
  Machine machine{io, 2};
};

// Three members were known by name, and the name of a dead one took 10 s: the others had no majority for 96 s.
TEST_F(SlowLookUp, HoldsUpNobodyElse) {
  Dial dial(io.get_executor());
  const Outcome slow = connect(dial, at("slow"));
  EXPECT_EQ(reach(at("quick")), host(2));
  EXPECT_EQ(reach(at("127.0.0.2")), host(2));
  EXPECT_FALSE(slow->has_value());
  release.set_value();
  ASSERT_TRUE(run_until(io, [&] { return slow->has_value(); }));
  EXPECT_TRUE(**slow);
}

TEST_F(SlowLookUp, OfOneNameIsSharedByAllWhoAsk) {
  std::deque<Dial> dials;
  std::vector<Outcome> outcomes;
  for (int i = 0; i < 10; ++i) outcomes.push_back(connect(dials.emplace_back(io.get_executor()), at("slow")));
  ASSERT_TRUE(run_until(io, [&] { return *asked == 1; }));
  release.set_value();
  for (const Outcome& outcome : outcomes) {
    ASSERT_TRUE(run_until(io, [&] { return outcome->has_value(); }));
    EXPECT_TRUE(**outcome);
  }
  EXPECT_EQ(*asked, 1);
}

// A limit that passed during the look-up was lost: it closed a socket that the connection then opened anew.
TEST_F(SlowLookUp, EndsWhenItsCallerGivesUpAndConnectsToNobodyAfterwards) {
  Dial dial(io.get_executor());
  const Outcome outcome = connect(dial, at("slow"));
  ASSERT_TRUE(run_until(io, [&] { return *asked == 1; }));
  dial.cancel();
  ASSERT_TRUE(run_until(io, [&] { return outcome->has_value(); }));
  EXPECT_EQ((*outcome)->error(), asio::error::operation_aborted);
  Dial another(io.get_executor());
  const Outcome later = connect(another, at("slow"));  // answered together with the first one
  release.set_value();
  ASSERT_TRUE(run_until(io, [&] { return later->has_value(); }));
  EXPECT_TRUE(machine.is_called());
  EXPECT_FALSE(machine.is_called());
}

// SIGTERM took as long as the look-up, which Asio's own resolver waits for.
TEST_F(SlowLookUp, IsNotWaitedForAtTheEnd) {
  auto waiting = std::make_shared<int>();
  const std::weak_ptr<int> is_waiting = waiting;
  {
    asio::io_context ending{1};
    LookUps& of_it = LookUps::of(ending.get_executor());
    of_it.use(resolver());
    of_it.start("slow", [waiting = std::move(waiting)](const LookUps::Answer&) { ADD_FAILURE(); });
    ASSERT_TRUE(run_until(io, [&] { return *asked == 1; }));
    EXPECT_FALSE(is_waiting.expired());
  }
  EXPECT_TRUE(is_waiting.expired());
  release.set_value();
}

TEST_F(DialTest, SilentNamesLeaveAThreadForANameThatHasWorked) {
  Machine machine(io, 2);
  machine.answer();
  know({2});
  ASSERT_EQ(reach(nodes(machine)), host(2));
  std::promise<void> test_ends;
  look_ups().use([ended = test_ends.get_future().share()](const std::string&) {
    ended.wait();
    return LookUps::Answer{asio::error::host_not_found_try_again, {}};
  });
  for (std::size_t i = 0; i < LookUps::names_at_once_max; ++i)
    look_ups().start("silent" + std::to_string(i), [](const LookUps::Answer&) {});
  know({2});
  EXPECT_EQ(reach(nodes(machine)), host(2));
  test_ends.set_value();
}

}  // namespace
}  // namespace bellwether::transport::dial_test
